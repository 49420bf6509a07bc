// The work of the `backup` and `restore` subcommands: copying a framework's
// whole state out of a store and into one.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_TRANSFER_H_
#define QUORATE_CORE_FRAMEWORK_HOST_TRANSFER_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/coordination/store/store.h"
#include "core/framework/host/framework_host.h"
#include "io/environment.h"

namespace quorate::framework_host {

// A copy in progress; destroying it abandons the copy. Its callback runs at
// most once, from the event loop, and must not destroy it.
class Transfer {
 public:
  virtual ~Transfer() = default;
};

using OnState = std::function<void(absl::StatusOr<store::State>)>;

// Reads the state from the store itself. ZooKeeper may be read while instances
// run. A log must belong to a single instance, which is stopped.
std::unique_ptr<Transfer> ReadStore(io::Environment& environment,
                                    const FrameworkHostOptions& options,
                                    OnState done);

// Fetches the state from the leader, through the instance at `endpoint`.
std::unique_ptr<Transfer> FetchState(io::Environment& environment,
                                     const FrameworkHostOptions& options,
                                     const io::Endpoint& endpoint,
                                     OnState done);

// Replaces the stored state in one transaction. No instance may be running. A
// log is created with this replica as its only member, and grows when the
// instances start with --peers. Unless `overwrite`, the store must be empty.
std::unique_ptr<Transfer> WriteStore(
    io::Environment& environment, const FrameworkHostOptions& options,
    store::State state, bool overwrite,
    std::function<void(const absl::Status&)> done);

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_TRANSFER_H_
