#include "core/marathon/engine/rules/verdict.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::marathon {
namespace {

using std::chrono_literals::operator""s;
using enum ServiceCause;
using Seen = InstanceObservation;
using Balancer = BalancerObservation;

CauseClocks After(io::Duration time, ServiceCause cause,
                  CauseClocks more = {}) {
  more.Add(cause, time);
  return more;
}

// "starting no_port 300": the state, the cause and the seconds that are left.
std::string Judged(const ServiceObservations& observations) {
  const ServiceVerdict verdict = JudgeService(observations);
  std::string text(CodeOf(verdict.state));
  if (verdict.cause != kNone)
    absl::StrAppend(&text, " ", CodeOf(verdict.cause));
  if (verdict.time_left) absl::StrAppend(&text, " ", *verdict.time_left / 1s);
  for (const ServiceCause each : verdict.waived)
    absl::StrAppend(&text, " without ", CodeOf(each));
  return text;
}

struct Row {
  const char* verdict;
  ServiceObservations observations;
};

void ExpectVerdicts(const std::vector<Row>& rows) {
  for (size_t i = 0; i < rows.size(); ++i)
    EXPECT_EQ(Judged(rows[i].observations), rows[i].verdict) << "row " << i;
}

TEST(Verdict, Processes) {
  const Seen sick{.health = Seen::kFailing, .waited = After(300s, kUnhealthy)};
  ExpectVerdicts({
      {"serving", {{Seen()}}},
      {"serving", {.is_wanted = false}},
      {"starting launching", {}},
      {"failed crashing", {.is_suspended = true}},
      {"starting min_uptime", {{{Seen::kYoung}}}},
      {"starting hook_running 300", {{{Seen::kInHook}}}},
      {"starting check_pending", {{{.health = Seen::kPending}}}},
      {"starting crashing 300", {{{Seen::kDown}}}},
      {"failed crashing",
       {.instances = {{Seen::kDown}}, .is_deploying = false}},
      {"failed unhealthy", {{Seen(), sick}}},
      {"starting unhealthy 100", {.instances = {sick}, .deadline = 400s}},
      {"starting unhealthy", {.instances = {sick}, .may_copy_data = true}},
  });
}

TEST(Verdict, SilenceIsNeitherSuccessNorFailure) {
  const CauseClocks ages = After(9999s, kHostSilent);
  ExpectVerdicts({
      {"unknown host_silent", {{{.process = Seen::kSilent, .waited = ages}}}},
      {"unknown host_silent",
       {{{.sockets = Seen::kUnanswered, .waited = ages}}}},
      {"serving", {{{Seen::kSilent}, Seen()}}},
      {"unknown balancers_silent 0",
       {{Seen()}, {Balancer()}, {}, After(9999s, kBalancersSilent)}},
      {"unknown balancers_loading 200",
       {{Seen()}, {{Balancer::kLoading}}, {}, After(100s, kBalancersLoading)}},
      {"failed no_port",
       {.instances = {{Seen::kSilent}},
        .is_deploying = false,
        .stored_failure = kNoPort}},
      {"serving",
       {.instances = {Seen()},
        .is_deploying = false,
        .stored_failure = kNoPort}},
  });
}

TEST(Verdict, PortsOfASuccessor) {
  const PortDemand site{.required = {80}, .one_published = {80, 9100}};
  const PortDemand backend{.awaited = {80}, .needs_a_port = true};
  const auto next = [](Seen::Health health, PortSet open, CauseClocks waited) {
    return Seen{.health = health,
                .open = std::move(open),
                .replaces = true,
                .waited = waited};
  };
  for (const Seen::Health health : {Seen::kUnchecked, Seen::kPassed}) {
    ExpectVerdicts({
        {"serving", {{next(health, {80}, {})}, {}, site}},
        {"starting port_closed 1",
         {{next(health, {9100}, After(299s, kPortClosed))}, {}, site}},
        {"failed port_closed",
         {{next(health, {9100}, After(300s, kPortClosed))}, {}, site}},
        {"failed no_port",
         {{next(health, {}, After(300s, kNoPort))}, {}, backend}},
        {"starting port_awaited 30", {{next(health, {81}, {})}, {}, backend}},
        {"serving without port_awaited",
         {{next(health, {81}, After(30s, kPortAwaited))}, {}, backend}},
    });
  }
  ExpectVerdicts(
      {{"starting no_port",
        {.instances = {next(Seen::kUnchecked, {}, After(999s, kNoPort))},
         .ports = site,
         .may_convert_data = true}}});
}

TEST(Verdict, PublishedPorts) {
  const PortDemand site{.one_published = {80, 81}, .named = {80}};
  const Seen other{.open = {9300}};
  const Seen checked{.health = Seen::kPassed, .open = {9300}};
  ExpectVerdicts({
      {"starting port_closed 150",
       {{other}, {}, site, After(150s, kPortClosed)}},
      {"failed port_closed", {{checked}, {}, site, After(30s, kPortClosed)}},
      {"starting port_closed 29",
       {{checked}, {}, site, After(1s, kPortClosed, After(99s, kNoPort))}},
      {"serving", {{other, {.open = {80}}}, {}, site}},
      {"serving without ports_hidden",
       {{{.sockets = Seen::kHidden}}, {}, site}},
      {"serving", {{{.open = {81}}}, {}, site}},
      {"failed name_unserved",
       {.instances = {{.open = {81}}},
        .ports = site,
        .waited = After(30s, kNameUnserved),
        .is_deploying = false}},
  });
}

TEST(Verdict, LoadBalancers) {
  const Balancer good{Balancer::kConnected}, cut{Balancer::kCannotConnect};
  ExpectVerdicts({
      {"serving", {{Seen()}, {good, Balancer()}}},
      {"serving", {.instances = {Seen()}, .taken_port = "80"}},
      {"starting port_taken 15",
       {.instances = {Seen()}, .is_deploying = false, .taken_port = "80"}},
      {"starting balancers_probing 5", {{Seen()}, {good, cut}}},
      {"serving", {{Seen()}, {good, cut}, {}, After(5s, kBalancersProbing)}},
      {"starting unreachable 30", {{Seen()}, {{Balancer::kLoaded}, cut}}},
      {"failed unreachable", {{Seen()}, {cut}, {}, After(30s, kUnreachable)}},
      {"failed route_refused",
       {{Seen()}, {good, {Balancer::kLoaded, "b", "No."}}}},
      {"unknown balancers_loading 300",
       {{Seen()}, {{Balancer::kLoading, "b", "No."}}}},
  });
}

TEST(Verdict, WaitingNeverStandsForAConnection) {
  const Balancer probing{Balancer::kProbing}, unable{Balancer::kUnable};
  ExpectVerdicts({
      {"unknown balancers_probing 60", {{Seen()}, {probing}}},
      {"unknown balancers_probing 0",
       {{Seen()}, {probing, unable}, {}, After(999s, kBalancersProbing)}},
      {"serving without connection_untried", {{Seen()}, {unable}}},
      {"serving", {{Seen()}, {unable, {Balancer::kConnected}}}},
  });
  EXPECT_EQ(ServiceVerdict().state, ServiceVerdict::kUnknown);
}

TEST(Verdict, Primaries) {
  using enum ServiceObservations::Primary;
  const auto after = [](io::Duration time, ServiceObservations::Primary state) {
    return ServiceObservations{.instances = {Seen()},
                               .waited = After(time, kNoPrimary),
                               .primary = state};
  };
  ExpectVerdicts({
      {"serving", after(0s, kElected)},
      {"unknown host_silent", after(9999s, kAway)},
      {"starting no_primary 290", after(10s, kLost)},
      {"failed no_primary", after(300s, kLost)},
      {"starting no_primary 10", after(0s, kNeverElected)},
      {"serving without no_primary", after(10s, kNeverElected)},
  });
  EXPECT_TRUE(HoldsOldInstances(after(9s, kLost)));
  EXPECT_FALSE(HoldsOldInstances(after(10s, kLost)));
}

TEST(Verdict, Succession) {
  using enum Succession;
  const Seen checked{.health = Seen::kPassed, .replaces = true};
  const ServiceVerdict open{ServiceVerdict::kServing};
  const ServiceVerdict closed{ServiceVerdict::kStarting};
  const ServiceVerdict failed{ServiceVerdict::kFailed};
  const struct {
    SuccessionObservations facts;
    ServiceVerdict ports;
    Succession expected;
  } rows[] = {
      {{}, open, kProceeds},
      {{}, closed, kWaits},
      {{}, failed, kWaits},
      {{.replaces_instances = false}, closed, kIgnoresPorts},
      {{.is_in_step = true}, failed, kProceeds},
      {{.is_in_step = true, .decides_deployment = true}, failed, kWaits},
      {{.has_predecessor = false}, failed, kProceeds},
      {{.has_predecessor = false, .is_unproven = true}, failed, kWaits},
  };
  for (const auto& row : rows)
    EXPECT_EQ(
        JudgeSuccession({.ports = {.required = {80}}, .succession = row.facts},
                        checked, row.ports, /*is_current=*/true),
        row.expected)
        << "row " << &row - rows;
}

TEST(Verdict, Jobs) {
  using Job = JobObservation;
  ExpectVerdicts({
      {"starting job_unverified 30",
       {.is_wanted = false, .job = {Job::kUnverified}}},
      {"unknown job_unconfirmed 0",
       {.is_wanted = false, .job = {Job::kUnconfirmed, "", 999s}}},
      {"starting job_refused 30", {.is_wanted = false, .job = {Job::kRefused}}},
      {"failed job_refused",
       {.is_wanted = false, .job = {Job::kRefused, "", 30s}}},
  });
}

TEST(Verdict, ARepeatedDeploymentWaitsForATakenPortAgain) {
  ServiceObservations service{.instances = {Seen()},
                              .is_deploying = false,
                              .taken_port = "80",
                              .stored_failure = kPortTaken};
  ExpectVerdicts({{"failed port_taken", service}});
  service.retries_port = true;
  ExpectVerdicts({{"starting port_taken 15", service}});
  service.waited = After(15s, kPortTaken);
  ExpectVerdicts({{"failed port_taken", service}});
}

TEST(PortDemand, FollowsARouteThatHasAnswered) {
  const PortRecord before{.open = {80, 81, 9100},
                          .steady = {80, 9100},
                          .declared = {80, 81},
                          .routes = {{":8201", 80}, {":8202", 81}}};
  const PortDemand demand =
      DemandOfNew({.declared = {81, 8000, 9229},
                   .published = {81, 8000, 9229},
                   .routes = {{":8201", 8000}, {":8202", 81}, {":9229", 9229}},
                   .has_udp = true},
                  before);
  EXPECT_EQ(demand.required, PortSet{8000});
  EXPECT_EQ(demand.awaited, (PortSet{81, 9100}));
}

TEST(PortDemand, AVersionThatHasWorkedOwesOnlyWhatItDid) {
  const AskedPorts asked{.declared = {9229}, .published = {9229}};
  const PortRecord open{.open = {9229}, .steady = {9229}}, closed;
  for (const PortRecord* own :
       {&closed, static_cast<const PortRecord*>(nullptr)}) {
    EXPECT_EQ(DemandOfWorked(asked, open, own).required, PortSet());
    EXPECT_EQ(DemandOfWorked(asked, open, own).one_published, PortSet());
  }
  EXPECT_EQ(DemandOfWorked(asked, closed, &open).required, PortSet{9229});
}

}  // namespace
}  // namespace quorate::marathon
