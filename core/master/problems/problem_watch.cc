#include "core/master/problems/problem_watch.h"

#include <glog/logging.h>

#include <chrono>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/records.h"
#include "core/master/problems/cluster_backups.h"
#include "core/protocol/problems/report.h"

namespace quorate::master {
namespace {

constexpr char kProblemPrefix[] = "problem/";
constexpr io::Duration kRoundInterval = std::chrono::seconds(2);
// This applies while there is neither a problem nor a webhook.
constexpr io::Duration kQuietRoundInterval = std::chrono::seconds(10);
constexpr io::Duration kRefreshDelay = std::chrono::milliseconds(100);
constexpr io::Duration kAnswerWait = std::chrono::seconds(2);

}  // namespace

ProblemWatch::ProblemWatch(Context& context,
                           std::function<void(ProblemList&)> more)
    : context_(context), more_(std::move(more)) {
  context_.metrics.AddFamily(
      "master/problems/{severity}/{kind}/{subject}", metrics::Kind::kGauge,
      "The problems that `mesos status` lists.",
      [this](const metrics::Metrics::Emit& emit) {
        std::map<std::tuple<std::string, std::string, std::string>, int> counts;
        for (const problems::Entry& each : Listed())
          ++counts[{problems::SeverityOf(each), each.kind(), each.subject()}];
        for (const auto& [labels, count] : counts) {
          const auto& [severity, kind, subject] = labels;
          emit({severity, kind, subject}, count);
        }
      });
  context_.metrics.AddGauge(
      "master/problems_unknown",
      "Parts of the cluster whose problems the leader does not know.",
      [this] { return started_ ? static_cast<double>(unknown_.size()) : 0; });
}

void ProblemWatch::Start() {
  started_ = true;
  for (const auto& [id, entry] : registry::ReadRecords<problems::Entry>(
           context_.registry->state(), kProblemPrefix))
    tracker_.Restore(entry, context_.clock().Now());
  BeginRoundAfter(kRefreshDelay);
}

void ProblemWatch::Refresh(std::function<void()> done) {
  if (!in_round_ && after_next_round_.empty()) BeginRoundAfter(kRefreshDelay);
  after_next_round_.push_back(std::move(done));
}

void ProblemWatch::FindUsers(
    const std::string& secret,
    std::function<void(const problems::SecretSearch&)> done) {
  secrets_of_next_round_.insert(secret);
  Refresh([this, secret, done = std::move(done)] {
    problems::SecretSearch found = reports_.UsersOf(secret);
    if (ClusterBackupsNeed(context_.registry->state(), secret))
      found.users.insert("the backups of the cluster");
    done(found);
  });
}

void ProblemWatch::BeginRoundAfter(io::Duration delay) {
  timer_ = context_.clock().RunAfter(delay, [this] { BeginRound(); });
}

void ProblemWatch::BeginRound() {
  in_round_ = true;
  after_this_round_ = std::exchange(after_next_round_, {});
  reports_.Ask(std::exchange(secrets_of_next_round_, {}));
  if (reports_.AllAnswered()) return EndRound();
  timer_ = context_.clock().RunAfter(kAnswerWait, [this] { EndRound(); });
}

bool ProblemWatch::OnReport(const Framework& framework,
                            const std::string& data) {
  if (!reports_.OnReport(framework, data)) return false;
  if (in_round_ && reports_.AllAnswered()) EndRound();
  return true;
}

void ProblemWatch::EndRound() {
  ProblemList own;
  AddHostProblems(context_, tracker_.Listed(), own);
  more_(own);
  webhooks_.AddProblems(own);
  FrameworkReports::Survey survey = reports_.Collect();
  std::vector<problems::Entry> found;
  for (const problems::Problem& each : own)
    problems::Sanitize(found.emplace_back(problems::EntryOf(each)));
  for (problems::Entry& each : survey.found) found.push_back(std::move(each));
  tracker_.Update(std::move(found), survey.silent, context_.clock().Now(),
                  UnixSecondsOf(context_));
  unknown_ = std::move(survey.unknown);
  original_ = survey.original;
  if (const size_t missing = context_.cluster.recovered_agents().size())
    unknown_.push_back(absl::StrCat(
        missing,
        " of the agents did not report to the new leading master yet"));
  if (tracker_.full()) unknown_.push_back("the list of problems is full");
  Announce();
  webhooks_.Deliver();

  in_round_ = false;
  const bool quiet = tracker_.empty() && webhooks_.receivers().empty();
  BeginRoundAfter(!after_next_round_.empty() ? kRefreshDelay
                  : quiet                    ? kQuietRoundInterval
                                             : kRoundInterval);
  for (const auto& done : std::exchange(after_this_round_, {})) done();
}

void ProblemWatch::Announce() {
  if (storing_ || webhooks_.changing()) return;
  const problems::Tracker::Changes changes =
      tracker_.Due(context_.clock().Now());
  if (changes.began.empty() && changes.ended.empty()) return;
  registry::Operation write;
  for (const problems::Entry& each : changes.began)
    registry::PutRecord(kProblemPrefix + each.id(), each, write);
  for (const problems::Entry& each : changes.ended)
    registry::EraseRecord(kProblemPrefix + each.id(), write);
  webhooks_.Enqueue(changes, write);
  storing_ = true;
  context_.registry->Apply(
      std::move(write), [this, changes](const absl::Status& outcome) {
        storing_ = false;
        if (!RegistryWriter::IsDurable(outcome)) {
          LOG(WARNING) << "failed to store the problems; trying again: "
                       << outcome;
          return;
        }
        tracker_.Commit(changes, context_.clock().Now());
        webhooks_.Deliver();
      });
}

}  // namespace quorate::master
