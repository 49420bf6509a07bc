#include "sim/checkers/store/commit_history.h"

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

uint64_t HashOf(const store::State& state) {
  uint64_t hash = 0;
  for (const auto& [key, value] : state) {
    hash = (hash * 31 + StableHash(key)) * 31 + StableHash(value);
  }
  return hash;
}

}  // namespace

CommitHistory::CommitHistory(World& world)
    : world_(world), versions_{{HashOf({}), 0}} {}

size_t CommitHistory::OnElected(uint64_t epoch, const store::State& state) {
  // A leader that was paused may learn of its election after its successor.
  const bool newest = epoch > newest_epoch();
  if (!epochs_.insert(epoch).second) {
    world_.Fail(absl::StrCat("two terms have epoch ", epoch));
  }
  const auto found = versions_.find(HashOf(state));
  if (found == versions_.end()) {
    world_.Fail(absl::StrCat("the leader of epoch ", epoch,
                             " loaded a state that no transaction produced"));
    return 0;
  }
  if (newest && !Includes(found->second, durable_)) {
    world_.Fail(absl::StrCat("the leader of epoch ", epoch, " loaded version ",
                             found->second, " without the durable version ",
                             durable_));
  }
  OnDurable(found->second);
  return found->second;
}

size_t CommitHistory::OnCommit(size_t parent, const store::State& state) {
  parents_.push_back(parent);
  return versions_[HashOf(state)] = parents_.size() - 1;
}

void CommitHistory::OnDurable(size_t version) {
  if (Includes(version, durable_)) {
    durable_ = version;
  } else if (!Includes(durable_, version)) {
    world_.Fail(absl::StrCat("versions ", version, " and ", durable_,
                             " are both durable, but neither includes the "
                             "other"));
  }
}

void CommitHistory::OnBarrier(uint64_t epoch,
                              uint64_t newest_epoch_at_request) {
  if (epoch >= newest_epoch_at_request) return;
  world_.Fail(absl::StrCat("a barrier of epoch ", epoch,
                           " completed although epoch ",
                           newest_epoch_at_request, " had begun before it"));
}

void CommitHistory::OnRestored(const store::State& state) {
  const auto found = versions_.find(HashOf(state));
  if (found == versions_.end()) {
    return world_.Fail("a backup holds a state that no transaction produced");
  }
  durable_ = found->second;
  epochs_.clear();
}

bool CommitHistory::Includes(size_t version, size_t ancestor) const {
  while (version > ancestor) version = parents_[version];
  return version == ancestor;
}

}  // namespace quorate::sim
