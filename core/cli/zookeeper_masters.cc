#include "core/cli/zookeeper_masters.h"

#include <limits>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/coordination/election/cluster_record.h"
#include "core/coordination/election/ensemble_session.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/status_macros.h"
#include "io/urgent_session.h"

namespace quorate::cli {
namespace {

constexpr absl::string_view kLabel = "json.info_";

absl::StatusOr<io::Endpoint> AddressOf(const std::string& content) {
  absl::string_view replica = content;
  if (absl::ConsumePrefix(&replica, "log-replica(1)@")) {
    return io::ParseEndpoint(replica);
  }
  mesos::v1::MasterInfo info;
  RETURN_IF_ERROR(api::JsonToMessage(content, &info));
  // "master@10.0.0.1:5050"
  absl::string_view address = info.pid();
  absl::ConsumePrefix(&address, "master@");
  return io::ParseEndpoint(address);
}

}  // namespace

ZooKeeperMasters::ZooKeeperMasters(io::Environment& environment,
                                   election::ZooKeeperUrl url,
                                   io::Duration timeout, OnFound found)
    : environment_(environment),
      url_(std::move(url)),
      found_(std::move(found)) {
  deadline_ = environment_.clock().RunAfter(timeout, [this] {
    Finish(absl::UnavailableError(
        doubt_.empty() ? absl::StrCat("ZooKeeper does not answer at ",
                                      absl::StrJoin(url_.servers, ", "))
                       : doubt_));
  });
  auto session = election::OpenSession(
      environment_,
      {.url = url_,
       .anchor = election::ClusterRecordPath(url_),
       .on_doubt = [this](const std::string& doubt) { doubt_ = doubt; }},
      this);
  if (session.ok()) {
    session_ = *std::move(session);
    io::Prioritize(*session_);
  } else {
    Finish(session.status());
  }
}

ZooKeeperMasters::~ZooKeeperMasters() = default;

void ZooKeeperMasters::OnConnected(int64_t) {
  // A master without a vote does not campaign, but does list its replica.
  missing_ = 2;
  lost_ = false;
  for (const std::string& path : {url_.path, url_.path + "/log_replicas"}) {
    session_->GetChildren(path, nullptr, [this, path](const auto& names) {
      OnNames(path, names);
    });
  }
}

void ZooKeeperMasters::OnExpired() {
  Finish(absl::UnavailableError("ZooKeeper has ended the session"));
}

void ZooKeeperMasters::OnAuthenticationFailed() {
  Finish(absl::PermissionDeniedError(
      "ZooKeeper refused the credentials of the zk:// URL"));
}

void ZooKeeperMasters::OnNames(
    const std::string& path,
    const absl::StatusOr<std::vector<std::string>>& names) {
  if (absl::IsUnavailable(names.status())) return;  // Will reconnect.
  const bool has_candidates = path == url_.path;
  if (has_candidates && !names.ok() && !absl::IsNotFound(names.status())) {
    return Finish(absl::Status(names.status().code(),
                               absl::StrCat("ZooKeeper, at ", url_.path, ": ",
                                            names.status().message())));
  }
  if (names.ok()) {
    for (const std::string& name : *names) {
      if (has_candidates && !absl::StartsWith(name, kLabel)) continue;
      ++missing_;
      session_->Get(absl::StrCat(path, "/", name), nullptr,
                    [this](const auto& znode) { OnMaster(znode); });
    }
  }
  OnMaster(absl::NotFoundError(""));
}

void ZooKeeperMasters::OnMaster(const absl::StatusOr<io::Znode>& znode) {
  // A znode without a session was copied, perhaps from another cluster.
  if (znode.ok() && znode->ephemeral_owner != 0) {
    if (auto address = AddressOf(znode->data); address.ok()) {
      masters_.insert(*address);
    }
  }
  lost_ = lost_ || absl::IsUnavailable(znode.status());
  if (--missing_ > 0 || lost_) return;
  if (!masters_.empty()) {
    return Finish(std::vector<io::Endpoint>(masters_.begin(), masters_.end()));
  }
  ExplainAbsence();
}

// A write at a version that no znode has changes nothing, but shows whether the
// masters could register with these credentials.
void ZooKeeperMasters::ExplainAbsence() {
  const std::string path = url_.path + "/log_replicas";
  session_->Set(
      path, "", std::numeric_limits<int32_t>::max(),
      [this, path](const absl::Status& status) {
        std::string hint =
            "is the path right, and does a master run with this --zk?";
        if (absl::IsPermissionDenied(status)) {
          hint = absl::StrCat(
              "ZooKeeper refuses writes to ", path,
              url_.credentials.empty() ? " without a password"
                                       : " with this user and password",
              "; check those in the masters' --zk, and that the masters run");
        }
        Finish(absl::NotFoundError(absl::StrCat(
            "no master is announced in ZooKeeper at ", url_.path, ": ", hint)));
      });
}

void ZooKeeperMasters::Finish(
    absl::StatusOr<std::vector<io::Endpoint>> outcome) {
  if (std::exchange(finished_, true)) return;
  finish_ = environment_.clock().RunAfter(io::Duration::zero(),
                                          [this, outcome = std::move(outcome)] {
                                            const OnFound found = found_;
                                            found(outcome);
                                          });
}

}  // namespace quorate::cli
