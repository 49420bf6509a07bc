// Keeps the operations on hosts in the registry's table of opaque values, which
// they share with the cluster network.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_OPERATION_STORE_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_OPERATION_STORE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/master/host_operations/host_operation.pb.h"
#include "core/master/state/context.h"

namespace quorate::master {

// Such as "drain-7".
std::string IdOf(const HostOperation& operation);
bool HasEnded(const HostOperation& operation);
// Returns false if `list` has the item already, or has `limit` items.
bool AddOnce(const std::string& item,
             google::protobuf::RepeatedPtrField<std::string>& list,
             int limit = 1000);
// By number, and so oldest first.
std::map<uint64_t, HostOperation> ReadOperations(
    const registry::RegistryState& state);

class OperationStore {
 public:
  using ByNumber = std::map<uint64_t, HostOperation>;

  // So many operations that have ended are kept.
  static constexpr size_t kMaxEnded = 100;

  explicit OperationStore(Context& context) : context_(context) {}

  void Load();

  // The first includes the changes that are not yet durable.
  const ByNumber& latest() const { return latest_; }
  const ByNumber& durable() const { return durable_; }
  bool idle() const { return changed_.empty() && !writing_; }

  // Adds the operation if it is new. Commit must follow.
  HostOperation& Edit(uint64_t number);
  // Writes all edits as one entry. Calls `done` when they are durable, which
  // may be at once.
  void Commit(std::function<void()> done);

 private:
  void Write();
  void ForgetOldest();

  Context& context_;
  ByNumber latest_;
  ByNumber durable_;
  std::set<uint64_t> changed_;
  bool writing_ = false;
  std::vector<std::function<void()>> waiters_;
  io::Timer retry_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_OPERATION_STORE_H_
