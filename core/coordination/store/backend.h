// An election, and the journal that its winner may append to.

#ifndef QUORATE_CORE_COORDINATION_STORE_BACKEND_H_
#define QUORATE_CORE_COORDINATION_STORE_BACKEND_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/store/instance.h"
#include "core/coordination/store/journal.h"
#include "core/coordination/store/options.h"
#include "io/environment.h"

namespace quorate::log {
class LogNode;
}

namespace quorate::store {

class Backend {
 public:
  // No callback may destroy the backend or call Resign.
  class Listener {
   public:
    virtual ~Listener() = default;
    // `journal` has all records of earlier terms, and refuses their leaders
    // from now on. It is valid until OnDeposed returns or Resign is called.
    virtual void OnElected(uint64_t epoch, Journal& journal) = 0;
    // Only after OnElected. The backend campaigns again by itself.
    virtual void OnDeposed(const absl::Status& reason) = 0;
    // leader() may have changed.
    virtual void OnLeaderChanged() = 0;
    // The stored data cannot be used, and retrying will not help.
    virtual void OnFailed(const absl::Status& status) = 0;
  };

  virtual ~Backend() = default;

  virtual void Start() = 0;
  // Ends the term without OnDeposed and lets another instance go first.
  virtual void Resign() = 0;
  // Whether another instance is known that could take over from this leader.
  virtual bool HasStandby() const { return false; }

  // The winner of the election, which may be this instance, if it is known.
  virtual std::optional<Instance> leader() const = 0;
  // Why no leader is known, for the operator. May be empty.
  virtual std::string problem() const = 0;
  // Why ZooKeeper refuses this leader's writes, or empty. A change is announced
  // with OnLeaderChanged.
  virtual std::string write_refusal() const { return ""; }
  // The replica of the log; null with ZooKeeper.
  virtual log::LogNode* log() { return nullptr; }
};

// `environment` and `listener` outlive the backend.
std::unique_ptr<Backend> NewLogBackend(io::Environment& environment,
                                       const StoreOptions& options,
                                       Instance self,
                                       Backend::Listener* listener);
std::unique_ptr<Backend> NewZooKeeperBackend(io::Environment& environment,
                                             const StoreOptions& options,
                                             Instance self,
                                             Backend::Listener* listener);

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_BACKEND_H_
