#include "core/coordination/election/cluster_record.h"

#include <glog/logging.h>

#include <cstdint>
#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/election/ensemble_session.h"
#include "core/coordination/election/znode_path.h"
#include "io/urgent_session.h"

namespace quorate::election {
namespace {

constexpr io::Duration kLookupRetryDelay = std::chrono::seconds(1);
constexpr size_t kIdBytes = 16;
// A version that no znode has.
constexpr int32_t kNoVersion = std::numeric_limits<int32_t>::max();

}  // namespace

std::string ClusterRecordPath(const ZooKeeperUrl& url) {
  return absl::StrCat(url.path, "/log_replicas/cluster_id");
}

absl::StatusOr<std::string> ParseClusterRecord(
    const ZooKeeperUrl& url, const std::optional<std::string>& content) {
  if (!content) return std::string();
  std::string id = absl::HexStringToBytes(*content);
  if (id.size() == kIdBytes && absl::BytesToHexString(id) == *content) {
    return id;
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "ZooKeeper's znode ", ClusterRecordPath(url),
      content->empty()
          ? std::string(" is empty")
          : absl::StrCat(" holds '", absl::CHexEscape(*content), "'"),
      ", which is not a cluster id"));
}

ClusterRecord::ClusterRecord(io::Environment& environment, GroupOptions group,
                             std::string claim, OnFound found,
                             OnProblem problem)
    : environment_(environment),
      group_(std::move(group)),
      path_(ClusterRecordPath(group_.url)),
      former_path_(absl::StrCat(group_.url.path, "/cluster_id")),
      claim_(std::move(claim)),
      found_(std::move(found)),
      problem_(std::move(problem)) {
  WaitForAnswer();
  Connect();
}

ClusterRecord::~ClusterRecord() = default;

void ClusterRecord::WaitForAnswer() {
  unanswered_ = environment_.clock().RunAfter(
      group_.session_timeout, [this] { problem_(DoesNotAnswer(group_.url)); });
}

void ClusterRecord::Connect() {
  auto session = OpenSession(environment_,
                             {.url = group_.url,
                              .timeout = group_.session_timeout,
                              .anchor = path_,
                              .on_doubt =
                                  [this](const std::string& doubt) {
                                    unanswered_.Cancel();
                                    problem_(doubt);
                                  }},
                             this);
  if (session.ok()) {
    session_ = *std::move(session);
    return io::Prioritize(*session_);
  }
  environment_.Exit(io::kExitFailure, absl::StrCat("cannot use ZooKeeper: ",
                                                   session.status().message()));
}

void ClusterRecord::OnConnected(int64_t) {
  connected_ = true;
  unanswered_.Cancel();
  Look();
}

void ClusterRecord::OnDisconnected() {
  connected_ = false;
  WaitForAnswer();
}

void ClusterRecord::OnExpired() {
  session_.reset();
  connected_ = false;
  timer_ =
      environment_.clock().RunAfter(kLookupRetryDelay, [this] { Connect(); });
}

void ClusterRecord::OnAuthenticationFailed() {
  session_.reset();
  environment_.Exit(io::kExitFailure,
                    "ZooKeeper refused the credentials of the zk:// URL");
}

// A read from a lagging server could miss the znode. A write cannot, so this
// sends one that never changes anything.
void ClusterRecord::Probe(const std::string& path,
                          io::CoordinationSession::OnStatus done) {
  session_->Set(path, "", kNoVersion,
                [done = std::move(done)](const absl::Status& status) {
                  const bool is_there = absl::IsFailedPrecondition(status) ||
                                        absl::IsPermissionDenied(status);
                  done(is_there ? absl::OkStatus() : status);
                });
}

// A move creates before it deletes, so this order cannot miss both znodes.
void ClusterRecord::Look() {
  former_.reset();
  Probe(former_path_, [this](const absl::Status& status) {
    if (!status.ok()) return OnFormerRecord(status);
    session_->Get(former_path_, nullptr,
                  [this](auto former) { OnFormerRecord(std::move(former)); });
  });
}

void ClusterRecord::OnFormerRecord(absl::StatusOr<io::Znode> former) {
  if (former.ok()) {
    former_ = std::string(absl::StripAsciiWhitespace(former->data));
  } else if (!absl::IsNotFound(former.status())) {
    return Retry(former.status());
  }
  if (former_ || !claim_.empty()) return Create();
  Probe(path_, [this](const absl::Status& status) {
    if (absl::IsNotFound(status)) return Found(std::nullopt);
    status.ok() ? Get(status) : Retry(status);
  });
}

void ClusterRecord::Get(const absl::Status& created) {
  session_->Get(
      path_, nullptr, [this, created](absl::StatusOr<io::Znode> znode) {
        if (absl::IsNotFound(znode.status()) && !created.ok() &&
            !absl::IsAlreadyExists(created)) {
          if (!former_) return Retry(created);
          LOG(WARNING) << "cannot move ZooKeeper's znode " << former_path_
                       << " to " << path_ << ": " << created.message();
          return Found(former_);
        }
        if (!znode.ok()) return Retry(znode.status());
        std::string content(absl::StripAsciiWhitespace(znode->data));
        former_ ? OnCopied(content) : Found(std::move(content));
      });
}

void ClusterRecord::OnCopied(const std::string& content) {
  if (content != *former_) {
    return Report(absl::StrCat(
        "ZooKeeper's znodes ", former_path_, " and ", path_,
        " name different clusters, '", absl::CHexEscape(*former_), "' and '",
        absl::CHexEscape(content),
        "'; stop the masters that do not belong here and delete their znode"));
  }
  session_->Delete(former_path_, -1, [this](const absl::Status& status) {
    if (status.ok()) {
      LOG(INFO) << "moved ZooKeeper's znode " << former_path_ << " to "
                << path_;
    } else if (absl::IsUnavailable(status) || absl::IsAborted(status)) {
      return Retry(status);
    } else if (!absl::IsNotFound(status)) {
      LOG(WARNING) << "cannot delete ZooKeeper's znode " << former_path_
                   << ", which some clients take for the leader's: "
                   << status.message();
    }
    Found(former_);
  });
}

// The record is read even after its creation, because another master may have
// been first.
void ClusterRecord::Create() {
  CreateWithAncestors(*session_, path_, former_.value_or(claim_),
                      [this](const absl::Status& status) {
                        const bool may_exist = status.ok() ||
                                               absl::IsAlreadyExists(status) ||
                                               absl::IsPermissionDenied(status);
                        may_exist ? Get(status) : Retry(status);
                      });
}

void ClusterRecord::Retry(const absl::Status& status) {
  // A broken connection is repaired by OnConnected.
  if (absl::IsUnavailable(status) || absl::IsAborted(status)) return;
  Report(absl::StrCat("ZooKeeper's znode ", path_, " cannot be ",
                      claim_.empty() ? "read" : "written", ": ",
                      DescribeRefusal(status)));
}

void ClusterRecord::Report(const std::string& problem) {
  LOG(WARNING) << problem;
  problem_(problem);
  timer_ = environment_.clock().RunAfter(kLookupRetryDelay, [this] {
    if (connected_) Look();
  });
}

// Reports from a timer, because the session is destroyed and may be on the
// stack.
void ClusterRecord::Found(std::optional<std::string> content) {
  timer_ = environment_.clock().RunAfter(io::Duration::zero(),
                                         [this, content = std::move(content)] {
                                           const OnFound found = found_;
                                           found(content);
                                         });
}

}  // namespace quorate::election
