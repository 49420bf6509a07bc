#include "core/coordination/store/owner_record.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/election/ensemble_session.h"
#include "core/coordination/election/group.h"
#include "io/urgent_session.h"

namespace quorate::store {
namespace {

constexpr io::Duration kOwnerRetryDelay = std::chrono::seconds(10);

}  // namespace

OwnerRecord::OwnerRecord(io::Environment& environment,
                         const StoreOptions& options, OnVerdict on_verdict)
    : environment_(environment),
      options_(options),
      on_verdict_(std::move(on_verdict)),
      path_(options.zookeeper->path + "/masters") {
  Open();
}

void OwnerRecord::Open() {
  retry_.Cancel();
  auto session =
      election::OpenSession(environment_,
                            {.url = *options_.zookeeper,
                             .timeout = options_.zk_session_timeout,
                             .anchor = options_.zookeeper->path + "/store"},
                            this);
  if (!session.ok()) return on_verdict_(session.status());
  session_ = *std::move(session);
  io::Prioritize(*session_);
}

void OwnerRecord::OnAuthenticationFailed() {
  on_verdict_(absl::PermissionDeniedError(
      "ZooKeeper refused the credentials of the zk:// URL"));
}

void OwnerRecord::Read() {
  const uint64_t read = ++reads_;
  session_->Get(
      path_,
      [this, read] {
        if (read == reads_) Read();
      },
      [this, read](const absl::StatusOr<io::Znode>& record) {
        if (read == reads_) OnRead(record);
      });
}

void OwnerRecord::OnRead(const absl::StatusOr<io::Znode>& record) {
  const std::string& own = options_.masters_path;
  if (absl::IsNotFound(record.status())) {
    return session_->Create(path_, own, {}, [this](const auto& created) {
      OnWritten(created.status(), /*moves=*/false);
    });
  }
  if (!record.ok()) return GoOnWithout(record.status());
  if (record->data == own) return Confirm();
  // A running instance never takes the store back from its new cluster.
  if (record->data == options_.former_masters_path && !is_confirmed_) {
    return session_->Set(
        path_, own, record->version,
        [this](const auto& status) { OnWritten(status, /*moves=*/true); });
  }
  const std::string owner = absl::CHexEscape(record->data);
  on_verdict_(absl::FailedPreconditionError(absl::StrCat(
      "it belongs to the masters at ", owner, ", and --master names ", own,
      ". Give this cluster's state a path of its own with --zk (for Chronos, "
      "--zk_path); if the masters have moved, add --former_masters_path=",
      owner)));
}

void OwnerRecord::OnWritten(const absl::Status& status, bool moves) {
  if (status.ok() || absl::IsAlreadyExists(status) ||
      absl::IsFailedPrecondition(status))
    return Read();
  if (moves && !absl::IsUnavailable(status) && !absl::IsAborted(status)) {
    return on_verdict_(absl::FailedPreconditionError(absl::StrCat(
        "cannot record the move: ", election::DescribeRefusal(status))));
  }
  GoOnWithout(status);
}

// A store whose permissions or quota allow no record must keep working.
void OwnerRecord::GoOnWithout(const absl::Status& error) {
  // The next connection reads the record again.
  if (absl::IsUnavailable(error) || absl::IsAborted(error)) return;
  LOG_IF(WARNING, !is_confirmed_)
      << "cannot record which cluster the state belongs to: "
      << election::DescribeRefusal(error);
  retry_ = environment_.clock().RunAfter(kOwnerRetryDelay, [this] { Read(); });
  Confirm();
}

void OwnerRecord::Confirm() {
  if (!std::exchange(is_confirmed_, true)) on_verdict_(absl::OkStatus());
}

}  // namespace quorate::store
