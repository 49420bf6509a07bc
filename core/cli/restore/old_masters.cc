#include "core/cli/restore/old_masters.h"

#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "core/hosts/files.h"

namespace quorate::cli {
namespace {

// Every real restore waits this long for the hosts that are lost.
constexpr io::Duration kOldMasterTimeout = std::chrono::milliseconds(2500);

std::vector<client::Origin> OldMastersOf(const registry::RegistryState& state,
                                         const std::set<std::string>& own) {
  std::vector<client::Origin> masters;
  for (const auto& [name, host] : state.hosts()) {
    if (host.master() && !host.has_removed() && !own.contains(host.ip()))
      masters.push_back({true, host.ip(), hosts::kMasterPort});
  }
  if (const auto& leader = state.master();
      state.hosts().empty() && leader && !leader->address().ip().empty()) {
    masters.push_back({false, leader->address().ip(),
                       static_cast<uint16_t>(leader->address().port())});
  }
  return masters;
}

}  // namespace

OldMasterSurvey::OldMasterSurvey(io::Clock& clock, io::Network& network,
                                 const backup::RegistryBackup& backup,
                                 const Options& options,
                                 std::function<void(const Findings&)> done)
    : cluster_id_(absl::BytesToHexString(backup.cluster_id)),
      has_certificates_(!backup.state.hosts().empty()),
      done_(std::move(done)) {
  std::vector<client::Origin> masters;
  if (options.kind != RestoreKind::kTrial)
    masters = OldMastersOf(backup.state, options.own_addresses);
  pending_ = masters.size();
  if (masters.empty())
    finish_ = clock.RunAfter(io::Duration::zero(), [this] { Finish(); });
  for (const client::Origin& master : masters) {
    channels_
        .emplace_back(
            client::TransportOver(clock, network, kOldMasterTimeout),
            client::Channel::Options{
                .origins = {master},
                .authorization = has_certificates_ ? "" : options.authorization,
                .connect_timeout = kOldMasterTimeout})
        .Send({.target = has_certificates_ ? "/health" : "/quorum"},
              client::Channel::Retry::kNever,
              [this](const client::Origin& from, const auto& response) {
                if (response.ok()) OnAnswer(from, *response);
                if (--pending_ == 0) Finish();
              });
  }
}

// A certificate is proof enough, whatever the answer.
void OldMasterSurvey::OnAnswer(const client::Origin& from,
                               const http::Response& answer) {
  const json::Value report = json::Parse(answer.body).value_or(json::Value());
  if (has_certificates_ || report["cluster_id"].AsString() == cluster_id_) {
    running_.insert(from.Address());
  } else if (report["cluster_id"].is_null()) {
    warnings_.push_back(absl::StrCat(
        "warning: the server at ", from.Address(), " does not name its cluster",
        answer.status == 401 ? " without --credential" : "",
        "; if it is an old master, stop it before you start the restored one"));
  }
}

void OldMasterSurvey::Finish() {
  if (running_.empty()) return done_({absl::OkStatus(), warnings_});
  done_({absl::FailedPreconditionError(absl::StrCat(
      "this cluster still has a master at ", absl::StrJoin(running_, ", "),
      ", and a restore beside it would split the cluster in two. Nothing was "
      "changed.\nTo try the backup out, use --trial in place of --agents. ",
      has_certificates_
          ? "If the other masters are lost, 'mesos recover' on that host loses "
            "less than a restore. To replace the cluster, stop its masters, "
            "Marathon and Chronos, and repeat this command."
          : "To replace the cluster, stop all its masters and repeat this "
            "command."))});
}

}  // namespace quorate::cli
