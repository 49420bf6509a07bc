#include "core/master/host_operations/operation_store.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/state/events.h"

namespace quorate::master {
namespace {

constexpr char kKeyPrefix[] = "operation/";
constexpr io::Duration kWriteRetry = std::chrono::milliseconds(250);

}  // namespace

std::string IdOf(const HostOperation& operation) {
  return absl::StrCat(operation.request().has_host() ? "leave-" : "drain-",
                      operation.number());
}

bool HasEnded(const HostOperation& operation) {
  return operation.state() > HostOperation::CANCELLING;
}

bool AddOnce(const std::string& item,
             google::protobuf::RepeatedPtrField<std::string>& list, int limit) {
  if (list.size() >= limit || std::ranges::count(list, item) > 0) return false;
  *list.Add() = item;
  return true;
}

std::map<uint64_t, HostOperation> ReadOperations(
    const registry::RegistryState& state) {
  const auto& table = state.network();
  std::map<uint64_t, HostOperation> all;
  for (auto at = table.lower_bound(kKeyPrefix);
       at != table.end() && at->first.starts_with(kKeyPrefix); ++at) {
    HostOperationEntry entry;
    CHECK(entry.ParseFromString(at->second)) << at->first;
    all[entry.operation().number()] = entry.operation();
  }
  return all;
}

void OperationStore::Load() {
  durable_ = ReadOperations(context_.registry->state());
  if (changed_.empty()) latest_ = durable_;
}

HostOperation& OperationStore::Edit(uint64_t number) {
  changed_.insert(number);
  return latest_[number];
}

void OperationStore::Commit(std::function<void()> done) {
  waiters_.push_back(std::move(done));
  Write();
}

void OperationStore::Write() {
  if (writing_) return;
  if (changed_.empty()) {
    for (const auto& done : std::exchange(waiters_, {})) done();
    return;
  }
  ForgetOldest();
  registry::Operation write;
  for (const uint64_t number : changed_) {
    auto& entry = *write.mutable_update_network()->add_entries();
    entry.set_key(absl::StrCat(kKeyPrefix, number));
    if (!latest_.contains(number)) continue;
    latest_.at(number).set_written_ns(
        MakeTime(context_.clock().WallNow()).nanoseconds());
    HostOperationEntry value;
    *value.mutable_operation() = latest_.at(number);
    entry.set_value(value.SerializeAsString());
  }
  writing_ = true;
  context_.registry->Apply(
      std::move(write), [this, written = std::exchange(changed_, {})](
                            const absl::Status& outcome) {
        writing_ = false;
        if (outcome.ok()) {
          Load();
          return Write();
        }
        LOG(WARNING) << "cannot store an operation yet: " << outcome.message();
        changed_.insert(written.begin(), written.end());
        retry_ = context_.clock().RunAfter(kWriteRetry, [this] { Write(); });
      });
}

// A long operation has a low number when it ends, and its command has yet to
// read the result.
void OperationStore::ForgetOldest() {
  std::set<std::pair<int64_t, uint64_t>> ended;
  for (const auto& [number, operation] : latest_) {
    // The next number follows from the last one.
    if (HasEnded(operation) && number != latest_.rbegin()->first)
      ended.emplace(operation.ended_ns(), number);
  }
  for (; ended.size() >= kMaxEnded; ended.erase(ended.begin())) {
    latest_.erase(ended.begin()->second);
    changed_.insert(ended.begin()->second);
  }
}

}  // namespace quorate::master
