#include "core/cli/migration/jobs/job_switch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/base/text/text.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/wire/names.h"

namespace quorate::migration {
namespace {

JobsByName IndexByName(const json::Value& list) {
  JobsByName jobs;
  for (const json::Value& job : list.items()) {
    const std::string name = client::As<client::Job>(job).name;
    // The job of a project moves with its service.
    if (wire::ServiceOfJob(name).empty()) jobs.emplace(name, job);
  }
  return jobs;
}

}  // namespace

JobSwitch::JobSwitch(io::Clock& clock, Server source, Server target,
                     Options options, Callbacks callbacks)
    : clock_(clock),
      source_(std::move(source)),
      target_(std::move(target)),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      give_up_at_(clock.Now() + options_.wait) {
  TakeSnapshot();
}

void JobSwitch::Read(const Server& server, const std::string& path,
                     OnValue done) {
  http::Request request{.target = server.api + path};
  const bool is_text = path.ends_with("/csv");
  if (is_text) request.headers.Set("Accept", "text/plain");
  server.client.Read(
      std::move(request),
      [this, is_text, done = std::move(done)](const auto& answer) {
        const absl::Status error =
            is_text ? answer.status()
                    : client::Decode<client::JobList>(answer).status();
        if (error.ok()) return done(*answer);
        // A wrong address should not take the whole wait to show.
        has_read_&& absl::IsUnavailable(error) ? RetryOrEnd(error)
                                               : callbacks_.on_done(error);
      });
}

void JobSwitch::TakeSnapshot() {
  snapshot_.time = clock_.WallNow();
  Read(target_, "/jobs", [this](const json::Value& target) {
    snapshot_.target = IndexByName(target);
    Read(source_, "/jobs", [this](const json::Value& source) {
      snapshot_.source = IndexByName(source);
      Read(source_, "/graph/csv", [this](const json::Value& csv) {
        snapshot_.busy = BusyJobs(csv.AsString());
        OnSnapshot();
      });
    });
  });
}

void JobSwitch::OnSnapshot() {
  for (const std::string& name : options_.jobs) {
    if (snapshot_.source.contains(name) || snapshot_.target.contains(name)) {
      continue;
    }
    return callbacks_.on_done(absl::NotFoundError(
        absl::StrCat("neither Chronos has a job '", text::Escaped(name), "'")));
  }
  has_read_ = true;
  has_written_ = false;
  snapshot_expires_ = clock_.Now() + kSnapshotLife;
  outcome_.remaining = refused_;
  graphs_ = JobGraphsOf(snapshot_);
  std::erase_if(graphs_, [this](const JobGraph& graph) {
    const auto is_named = [this](const std::string& name) {
      return options_.jobs.empty() || options_.jobs.contains(name);
    };
    return refused_.contains(graph.front()) ||
           std::ranges::none_of(graph, is_named);
  });
  std::ranges::reverse(graphs_);
  NextGraph();
}

void JobSwitch::NextGraph() {
  if (clock_.Now() > snapshot_expires_) return TakeSnapshot();
  for (; !graphs_.empty(); graphs_.pop_back()) {
    plan_ =
        PlanSwitch(snapshot_, graphs_.back(), options_.rules, clock_.WallNow());
    written_ = 0;
    if (!plan_.writes.empty()) return NextWrite();
    if (!plan_.waits_for.empty()) NoteRemaining(plan_.waits_for);
  }
  // Only a snapshot that needs no write proves that the work is done.
  if (has_written_) return TakeSnapshot();
  outcome_.remaining.size() > refused_.size() ? RetryOrEnd(outcome_)
                                              : callbacks_.on_done(outcome_);
}

void JobSwitch::NextWrite() {
  if (clock_.WallNow() > plan_.deadline) return TakeSnapshot();
  has_written_ = true;
  const JobWrite& write = plan_.writes[written_];
  const Server& server = write.to_target ? target_ : source_;
  server.client.Write(
      {.method = "POST",
       .target = server.api + client::As<client::Job>(write.job).Route(),
       .body = json::ToText(write.job)},
      [this](const auto& answer) { OnWritten(answer.status()); });
}

void JobSwitch::OnWritten(const absl::Status& status) {
  if (absl::IsUnavailable(status)) return RetryOrEnd(status);
  const JobGraph& graph = graphs_.back();
  if (!status.ok()) {
    const JobWrite& write = plan_.writes[written_];
    NoteRemaining(refused_[graph.front()] = absl::StrCat(
                      "the ", write.to_target ? "receiving" : "sending",
                      " Chronos refuses ",
                      text::Escaped(client::As<client::Job>(write.job).name),
                      ": ", status.message()));
  } else if (++written_ < plan_.writes.size()) {
    return NextWrite();
  } else if (outcome_.switched.contains(graph.front())) {
    NoteRemaining(refused_[graph.front()] = absl::StrCat(
                      text::Escaped(graph.front()),
                      " was changed during the switch; repeat the command"));
  } else {
    outcome_.switched.insert(graph.begin(), graph.end());
    callbacks_.on_progress(
        text::Escaped(absl::StrCat("switched ", absl::StrJoin(graph, ", "))));
  }
  graphs_.pop_back();
  NextGraph();
}

void JobSwitch::NoteRemaining(const std::string& reason) {
  outcome_.remaining[graphs_.back().front()] = reason;
  if (shown_.insert(reason).second) callbacks_.on_progress(reason);
}

void JobSwitch::RetryOrEnd(const absl::StatusOr<Outcome>& result) {
  if (clock_.Now() >= give_up_at_) return callbacks_.on_done(result);
  timer_ = clock_.RunAfter(kPollInterval, [this] { TakeSnapshot(); });
}

}  // namespace quorate::migration
