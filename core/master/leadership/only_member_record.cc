#include "core/master/leadership/only_member_record.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/coordination/election/ensemble_session.h"

namespace quorate::master {
namespace {

constexpr io::Duration kOnlyMemberInterval = std::chrono::seconds(5);

}  // namespace

void OnlyMemberRecord::Watch() {
  known_.reset();
  Check();
}

std::optional<std::string> OnlyMemberRecord::Wanted() const {
  if (log_.progress().state != log::LogStatus::State::kLeading)
    return std::nullopt;
  const log::LogStatus status = log_.status();
  if (status.members.size() > 1 || status.declared_quorum != 1) return "";
  return absl::StrCat(absl::BytesToHexString(status.cluster_id), " ",
                      status.generation, " ", me_.ToString());
}

void OnlyMemberRecord::Check() {
  session_.reset();
  const log::LogStatus::State state = log_.progress().state;
  const bool is_forming = state == log::LogStatus::State::kForming;
  const std::optional<std::string> wanted = Wanted();
  const bool is_outdated = wanted && wanted != known_;
  // An only member is watched, because an operator may add another.
  if (!is_forming && !is_outdated && wanted.value_or("").empty() &&
      state != log::LogStatus::State::kOpening) {
    return;
  }
  timer_ =
      environment_.clock().RunAfter(kOnlyMemberInterval, [this] { Check(); });
  if (!is_forming && !is_outdated) return;
  auto session = election::OpenSession(environment_,
                                       {.url = group_.url,
                                        .timeout = group_.session_timeout,
                                        .anchor = group_.anchor},
                                       this);
  // The election reports what is wrong with ZooKeeper.
  if (session.ok()) session_ = *std::move(session);
}

void OnlyMemberRecord::OnConnected(int64_t) {
  session_->Get(Path(), nullptr, [this](absl::StatusOr<io::Znode> znode) {
    if (znode.ok()) OnRead(*znode);
  });
}

void OnlyMemberRecord::OnRead(const io::Znode& znode) {
  known_ = znode.data;
  if (const auto wanted = Wanted()) {
    if (wanted == known_) return;
    return session_->Set(
        Path(), *wanted, znode.version, [this, wanted](const auto& status) {
          if (status.ok()) known_ = wanted;
          LOG_IF_EVERY_N(WARNING, !status.ok(), 100)
              << "cannot write ZooKeeper's znode " << Path() << ": " << status;
        });
  }
  const std::vector<std::string> words = absl::StrSplit(znode.data, ' ');
  uint32_t generation = 0;
  if (words.size() != 3 || words[2] != me_.ToString() ||
      !absl::SimpleAtoi(words[1], &generation)) {
    return;
  }
  // As after `mesos reinitialize`, the time outranks earlier generations.
  const int64_t next =
      std::max<int64_t>(int64_t{generation} + 1,
                        environment_.clock().WallNow().time_since_epoch() /
                            std::chrono::seconds(1));
  if (next > std::numeric_limits<uint32_t>::max()) return;
  log_.SucceedOnlyMember(absl::HexStringToBytes(words[0]),
                         static_cast<uint32_t>(next));
}

}  // namespace quorate::master
