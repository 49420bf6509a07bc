// Each test sets up one obstacle, and checks both that the allocator respects
// it and that /why names it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <bit>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "core/master/offers/fewest.h"
#include "core/master/testing/requests.h"
#include "io/random.h"

namespace quorate::master::testing {
namespace {

using mesos::v1::scheduler::OfferConstraints;
using ::testing::HasSubstr;
using Call = TestFramework::Call;
using Capability = mesos::v1::FrameworkInfo::Capability;

json::Value Report(Harness& master, const TestFramework& framework) {
  const http::Response response =
      master.Get("/why?framework=" + framework.id());
  EXPECT_EQ(response.status, 200) << response.body;
  return json::Parse(response.body).value();
}

// "filtered 2, offered 1", of the first role.
std::string Why(Harness& master, const TestFramework& framework) {
  const json::Value report = Report(master, framework);
  std::vector<std::string> parts;
  for (const json::Value& reason :
       report["roles"].items().at(0)["reasons"].items()) {
    parts.push_back(absl::StrCat(reason["reason"].AsString(), " ",
                                 reason["agents"].AsUint()));
  }
  return absl::StrJoin(parts, ", ");
}

void Decline(TestFramework& framework, double seconds) {
  Call call;
  call.set_type(Call::DECLINE);
  for (const auto& offer : framework.TakeOffers()) {
    *call.mutable_decline()->add_offer_ids() = offer.id();
  }
  call.mutable_decline()->mutable_filters()->set_refuse_seconds(seconds);
  framework.Send(call);
}

void SetQuota(Harness& master, const std::string& config) {
  ASSERT_EQ(
      Outcome(master.Send(OperatorCall(
          "UPDATE_QUOTA", absl::StrCat(R"("quota_configs":[)", config, "]")))),
      "200 ");
}

void SetRegion(TestAgent& agent, const std::string& region) {
  auto& domain = *agent.info.mutable_domain()->mutable_fault_domain();
  domain.mutable_region()->set_name(region);
  domain.mutable_zone()->set_name(region + "-1");
}

class WhyTest : public ::testing::Test {
 protected:
  std::string Why() { return testing::Why(master_, framework_); }

  Harness master_;
  TestAgent agent_{master_, "10.0.0.2"};
  TestFramework framework_{master_};
};

TEST(FewestCoveringTest, AgreesWithAnExhaustiveSearch) {
  io::SeededRandom random(1);
  const auto draw = [&](uint64_t below) {
    RoomSize size = {};
    for (int64_t& amount : size) amount = random.Below(below);
    return size;
  };
  for (int round = 0; round < 200; ++round) {
    std::vector<RoomSize> sizes(random.Below(10));
    for (RoomSize& size : sizes) size = draw(8);
    const RoomSize shortage = draw(20) - draw(4);
    const auto covers = [&](unsigned subset) {
      RoomSize left = shortage;
      for (size_t i = 0; i < sizes.size(); ++i) {
        if (subset >> i & 1) left -= sizes[i];
      }
      return !left.HasPositive();
    };
    std::set<size_t> counts;
    for (unsigned subset = 0; subset < 1U << sizes.size(); ++subset) {
      if (covers(subset)) counts.insert(std::popcount(subset));
    }
    const auto chosen = FewestCovering(sizes, shortage);
    ASSERT_EQ(chosen.has_value(), !counts.empty());
    if (!chosen) continue;
    unsigned subset = 0;
    for (const size_t i : *chosen) subset |= 1U << i;
    EXPECT_TRUE(covers(subset));
    EXPECT_EQ(chosen->size(), *counts.begin());
  }
}

TEST_F(WhyTest, TheStateOfTheFrameworkComesFirst) {
  framework_.info.set_failover_timeout(60);
  framework_.Subscribe();
  EXPECT_EQ(Why(), "no_agents 0");
  agent_.Register("cpus:1;mem:64");
  EXPECT_EQ(Why(), "offered 1");
  framework_.suppressed_roles = {"*"};
  framework_.Subscribe();
  EXPECT_EQ(Why(), "suppressed 0");
  framework_.Disconnect();
  EXPECT_EQ(Why(), "disconnected 0");
}

TEST_F(WhyTest, FiltersWithTheirEndAndOffersWithTheirHolder) {
  agent_.Register("cpus:1;mem:64");
  framework_.Subscribe();
  Decline(framework_, 20);
  TestFramework holder(master_);
  holder.info.set_name("holder");
  holder.Subscribe();
  EXPECT_EQ(Why(), "filtered 1");
  const json::Value filtered = Report(master_, framework_);
  EXPECT_NEAR(
      filtered["roles"].items()[0]["reasons"].items()[0]["until"].AsDouble(),
      io::ToUnixSeconds(master_.context().clock().WallNow()) + 20, 0.1);
  EXPECT_THAT(std::string(filtered["summary"].AsString()),
              HasSubstr("in 20 s"));
  EXPECT_EQ(master_.context().metrics.Snapshot().at(
                "allocator/mesos/offer_filters/roles/*/active"),
            1);
  master_.Run(std::chrono::seconds(21));
  EXPECT_EQ(Why(), "held_by_others 1");
  EXPECT_THAT(master_.Get("/why?framework=test").body,
              HasSubstr(R"("name":"holder","agents":1)"));
}

TEST_F(WhyTest, QuotaLimitsAndTheGuaranteesOfOthers) {
  agent_.Register("cpus:2;mem:128");
  SetQuota(master_, R"({"role":"eng","limits":{"cpus":{"value":1}}})");
  framework_.info.set_roles(0, "eng/ci");
  framework_.Subscribe();
  framework_.Launch(framework_.TakeOffers(), {"t"}, "cpus:1;mem:32");
  EXPECT_EQ(Why(), "quota_limit 1");
  EXPECT_THAT(std::string(Report(master_, framework_)["summary"].AsString()),
              HasSubstr("Role 'eng' has 1 of 1 cpus."));
  SetQuota(master_, R"({"role":"eng"},
                       {"role":"ops","guarantees":{"cpus":{"value":1}}})");
  EXPECT_EQ(Why(), "quota_headroom 1");
}

TEST_F(WhyTest, WhatTheAgentsHave) {
  std::vector<std::unique_ptr<TestAgent>> agents;
  for (const char* resources : {"cpus(ops):1", "cpus(ops):2", "cpus:1;gpus:1",
                                "mem:16", "disk:10", "cpus:1", "cpus:1"}) {
    agents.push_back(std::make_unique<TestAgent>(
        master_, absl::StrCat("10.0.1.", agents.size())));
    agents.back()->Register(resources);
  }
  master_.Send(AgentCall("DEACTIVATE_AGENT", agents[5]->id()));
  agents[6]->Break();
  framework_.Subscribe();
  EXPECT_EQ(Why(),
            "reserved_for_others 2, below_minimum 1, nothing_free 1, gpus 1, "
            "deactivated 1, agent_disconnected 1");
}

TEST_F(WhyTest, TheFrameworkMustBeNamedUniquely) {
  framework_.Subscribe();
  TestFramework twin(master_);
  twin.Subscribe();
  EXPECT_EQ(master_.Get("/why").status, 400);
  EXPECT_EQ(master_.Get("/why?framework=nobody").status, 404);
  EXPECT_THAT(Outcome(master_.Get("/why?framework=test")),
              HasSubstr("400 Several frameworks"));
  EXPECT_EQ(master_.Get("/why?role=x&framework=" + twin.id()).status, 400);
}

TEST(MinimumTest, TheFlagAndTheFrameworksOwnFilter) {
  MasterOptions options;
  options.min_allocatable_resources = {{{"cpus", 2000}, {"mem", 64000}},
                                       {{"disk", 100000}}};
  Harness master(options);
  TestAgent small(master, "10.0.0.2"), disk(master, "10.0.0.3");
  small.Register("cpus:1;mem:1024");
  disk.Register("disk:100");
  TestFramework plain(master), modest(master), greedy(master);
  const auto set_minimum = [](TestFramework& framework, double cpus) {
    auto& minimum = *(*framework.info.mutable_offer_filters())["*"]
                         .mutable_min_allocatable_resources();
    (*minimum.add_quantities()->mutable_quantities())["cpus"].set_value(cpus);
  };
  set_minimum(greedy, 1e300);
  set_minimum(modest, 0.5);
  plain.Subscribe();
  greedy.Subscribe();
  EXPECT_EQ(Why(master, plain), "offered 1, below_minimum 1");
  EXPECT_THAT(greedy.TakeOffers(), ::testing::IsEmpty());
  modest.Subscribe();
  EXPECT_EQ(modest.TakeOffers().at(0).agent_id().value(), small.id());
}

TEST(DomainTest, RemoteAgentsGoToRegionAwareFrameworksOnly) {
  MasterOptions options;
  options.region = "eu";
  Harness master(options);
  TestAgent plain(master, "10.0.0.2"), local(master, "10.0.0.3"),
      remote(master, "10.0.0.4");
  SetRegion(local, "eu");
  SetRegion(remote, "us");
  for (TestAgent* agent : {&plain, &local, &remote}) agent->Register("cpus:1");
  TestFramework unaware(master), aware(master);
  unaware.Subscribe();
  EXPECT_EQ(Why(master, unaware), "offered 2, remote_region 1");
  AddCapability(aware, Capability::REGION_AWARE);
  aware.Subscribe();
  EXPECT_EQ(aware.TakeOffers().at(0).domain().fault_domain().zone().name(),
            "us-1");
}

TEST(DomainTest, AMismatchRefusesNewAgentsAndSparesTheTasksOfKnownOnes) {
  Harness master;
  TestAgent agent(master, "10.0.0.2");
  SetRegion(agent, "eu");
  agent.Register("cpus:1");
  EXPECT_THAT(agent.Take().at(0).shutdown_agent().message(),
              HasSubstr("start all masters with --domain"));
  agent.Break();
  agent.info.mutable_id()->set_value("S1");
  agent.Reregister();
  EXPECT_THAT(agent.Take(), ::testing::IsEmpty());

  MasterOptions options;
  options.region = "eu";
  options.require_agent_domain = true;
  Harness strict(options);
  TestAgent plain(strict, "10.0.0.2");
  plain.Register("cpus:1");
  EXPECT_THAT(plain.Take().at(0).shutdown_agent().message(),
              HasSubstr("--require_agent_domain"));
}

// Agents with the attribute "rack" as text a1, as text b1, as a number, and
// without it.
class ConstraintsTest : public ::testing::Test {
 protected:
  ConstraintsTest() {
    for (const std::string value :
         {R"("type":"TEXT","text":{"value":"a1"})",
          R"("type":"TEXT","text":{"value":"b1"})",
          R"("type":"SCALAR","scalar":{"value":1})", ""}) {
      auto& agent = agents_.emplace_back(std::make_unique<TestAgent>(
          master_, absl::StrCat("10.0.0.", agents_.size())));
      if (!value.empty()) {
        *agent->info.add_attributes() = FromJson<mesos::v1::Attribute>(
            absl::StrCat(R"({"name":"rack",)", value, "}"));
      }
      agent->Register("cpus:1");
    }
  }

  static std::string Rack(const std::string& predicate) {
    return absl::StrCat(
        R"({"selector":{"attribute_name":"rack"},"predicate":{)", predicate,
        "}}");
  }

  static OfferConstraints Groups(const std::vector<std::string>& groups,
                                 const std::string& role = "*") {
    const auto wrap = [](std::string* out, const std::string& group) {
      absl::StrAppend(out, R"({"attribute_constraints":[)", group, "]}");
    };
    return FromJson<OfferConstraints>(
        absl::StrCat(R"({"role_constraints":{")", role, R"(":{"groups":[)",
                     absl::StrJoin(groups, ",", wrap), "]}}}"));
  }

  // The numbers of the agents that are offered next, or the error.
  std::string Offered() {
    std::string numbers;
    for (const auto& event : framework_.Take()) {
      if (event.has_error()) return event.error().message();
      for (const auto& offer : event.offers().offers()) {
        numbers += offer.hostname().back();
      }
    }
    return numbers;
  }

  std::string Offered(const OfferConstraints& constraints) {
    framework_.offer_constraints = constraints;
    framework_.Subscribe();
    return Offered();
  }

  Harness master_;
  std::vector<std::unique_ptr<TestAgent>> agents_;
  TestFramework framework_{master_};
};

TEST_F(ConstraintsTest, EachPredicate) {
  const auto offered = [this](const std::string& predicate) {
    return Offered(Groups({Rack(predicate)}));
  };
  EXPECT_EQ(offered(R"("exists":{})"), "012");
  EXPECT_EQ(offered(R"("not_exists":{})"), "3");
  EXPECT_EQ(Why(master_, framework_), "constraints 3, offered 1");
  EXPECT_EQ(offered(R"("text_equals":{"value":"a1"})"), "02");
  EXPECT_EQ(offered(R"("text_not_equals":{"value":"a1"})"), "123");
  EXPECT_EQ(offered(R"("text_matches":{"regex":"b.|a"})"), "12");
  EXPECT_EQ(offered(R"("text_not_matches":{"regex":"b."})"), "023");
  EXPECT_EQ(Offered({}), "0123");
}

TEST_F(ConstraintsTest, AllOfOneGroupMustHold) {
  const std::string host = R"({"selector":{"pseudoattribute_type":"HOSTNAME"},
      "predicate":{"text_matches":{"regex":".*[13]"}}})";
  const std::string region = R"({"selector":{"pseudoattribute_type":"REGION"},
      "predicate":{"exists":{}}})";
  EXPECT_EQ(Offered(Groups({Rack(R"("exists":{})") + "," + host, region,
                            Rack(R"("not_exists":{})")})),
            "13");
}

TEST_F(ConstraintsTest, AnUpdateReplacesThem) {
  EXPECT_EQ(Offered(Groups({Rack(R"("not_exists":{})")})), "3");
  Call call;
  call.set_type(Call::UPDATE_FRAMEWORK);
  auto& update = *call.mutable_update_framework();
  *update.mutable_framework_info() = framework_.info;
  *update.mutable_offer_constraints() = Groups({""});
  EXPECT_EQ(framework_.Send(call).status, 400);
  EXPECT_EQ(Offered(), "");
  update.clear_offer_constraints();
  EXPECT_EQ(framework_.Send(call).status, 200);
  EXPECT_EQ(Offered(), "012");
}

TEST_F(ConstraintsTest, InvalidOnesRefuseTheSubscription) {
  const std::string exists = Rack(R"("exists":{})");
  EXPECT_THAT(Offered(Groups({})), HasSubstr("no groups"));
  EXPECT_THAT(Offered(Groups({exists}, "eng")), HasSubstr("role 'eng'"));
  EXPECT_THAT(Offered(Groups({Rack("")})), HasSubstr("exactly one"));
  EXPECT_THAT(Offered(Groups({R"({"selector":{},"predicate":{"exists":{}}})"})),
              HasSubstr("a selector needs"));
  for (const char* regex : {"(", "(\\\\pL{30}){30}"}) {
    EXPECT_THAT(Offered(Groups({Rack(absl::StrCat(
                    R"("text_matches":{"regex":")", regex, R"("})"))})),
                HasSubstr("not a usable RE2 expression"));
  }
}

// Each pattern is small once it is compiled, but slow to parse.
TEST_F(ConstraintsTest, PatternsShareOneBudget) {
  std::string regex;
  for (int i = 0; i < 200; ++i) regex += "\\\\pL{0}";
  EXPECT_THAT(Offered(Groups({Rack(absl::StrCat(R"("text_matches":{"regex":")",
                                                regex, R"("})"))})),
              HasSubstr("too large"));
}

}  // namespace
}  // namespace quorate::master::testing
