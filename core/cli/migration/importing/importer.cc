#include "core/cli/migration/importing/importer.h"

#include "absl/strings/str_cat.h"
#include "core/base/version.h"
#include "core/cli/migration/file/records.h"
#include "core/protocol/client/cluster.h"

namespace quorate::migration {
namespace {

constexpr io::Duration kRestartDelay = std::chrono::seconds(1);

absl::Status CheckIsUsable(const Export& cluster) {
  if (client::As<client::MasterState>(cluster.cluster).build_user !=
      kBuildUser) {
    return absl::FailedPreconditionError(
        absl::StrCat(client::As<Source>(cluster.cluster).address,
                     " is not Quorate; name the new cluster with --master"));
  }
  if (cluster.omissions.empty()) return absl::OkStatus();
  // What cannot be seen could be overwritten.
  const auto first = client::As<Omission>(cluster.omissions.front());
  return absl::UnavailableError(
      absl::StrCat("cannot read ", first.object, ": ", first.error));
}

}  // namespace

Importer::Importer(const Export& file, Options options, Done done)
    : file_(file), options_(std::move(options)), done_(std::move(done)) {
  ReadCluster();
}

void Importer::ReadCluster() {
  reader_ = std::make_unique<Exporter>(
      Exporter::Options{.transport = options_.transport,
                        .cluster = options_.cluster,
                        .master_flags = false,
                        .agent_flags = false},
      [this](const absl::StatusOr<Export>& cluster) { OnCluster(cluster); });
}

void Importer::OnCluster(const absl::StatusOr<Export>& cluster) {
  const absl::Status usable =
      cluster.ok() ? CheckIsUsable(*cluster) : cluster.status();
  if (!usable.ok()) return StartAgain(usable);
  absl::StatusOr<std::vector<ImportStep>> plan =
      PlanImport(file_, *cluster, options_.phase);
  if (!plan.ok() || options_.dry_run) return Finish(std::move(plan));
  if (!last_progress_) last_progress_ = options_.transport.clock->Now();
  // Writes go to the services that were read, beginning with the instance that
  // has answered.
  clients_.clear();
  const auto open = [this](ImportStep::Server server, const json::Value& record,
                           const Service& given) {
    if (record.is_null()) return;
    clients_.try_emplace(
        server, options_.transport,
        Service{ParseOrigins(client::As<Source>(record).address, {}).value(),
                given.authorization});
  };
  const ClusterAddress& given = options_.cluster;
  open(ImportStep::Server::kMaster, cluster->cluster, given.masters);
  open(ImportStep::Server::kMarathon, cluster->marathon, given.marathon);
  open(ImportStep::Server::kChronos, cluster->chronos, given.chronos);
  steps_ = *std::move(plan);
  next_ = 0;
  SendNext();
}

void Importer::SendNext() {
  for (; next_ < steps_.size(); ++next_) {
    ImportStep& step = steps_[next_];
    if (!step.request.body.empty()) {
      options_.on_progress(next_, steps_.size());
      sent_.emplace(step.kind, step.name);
      return clients_.at(step.server)
          .Send(step.request, [this](const absl::StatusOr<std::string>& body) {
            OnAnswer(body.status());
          });
    }
    if (step.outcome == ImportStep::Outcome::kKept &&
        sent_.contains({step.kind, step.name})) {
      step.outcome = ImportStep::Outcome::kCreated;
    }
  }
  Finish(std::move(steps_));
}

void Importer::OnAnswer(const absl::Status& status) {
  ImportStep& step = steps_[next_];
  if (absl::IsUnavailable(status) || absl::IsUnauthenticated(status)) {
    return StartAgain(status);
  }
  // An earlier request without an answer may have taken effect after the read.
  if (absl::IsAborted(status) &&
      conflicted_.emplace(step.kind, step.name).second) {
    return ReadCluster();
  }
  step.outcome = status.ok() ? ImportStep::Outcome::kCreated
                             : ImportStep::Outcome::kRefused;
  step.detail = std::string(status.message());
  if (++next_ > furthest_) {
    furthest_ = next_;
    last_progress_ = options_.transport.clock->Now();
  }
  SendNext();
}

void Importer::StartAgain(const absl::Status& cause) {
  io::Clock& clock = *options_.transport.clock;
  if (!absl::IsUnavailable(cause) || !last_progress_ ||
      clock.Now() - *last_progress_ > kMaxOutage) {
    return Finish(cause);
  }
  retry_ = clock.RunAfter(kRestartDelay, [this] { ReadCluster(); });
}

void Importer::Finish(absl::StatusOr<std::vector<ImportStep>> result) {
  const Done done = done_;
  done(std::move(result));
}

}  // namespace quorate::migration
