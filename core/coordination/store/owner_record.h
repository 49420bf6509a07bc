// Ties a store in ZooKeeper to one cluster. The znode <path>/masters holds the
// ZooKeeper path of that cluster's masters. The first instance writes it, and
// every instance keeps watching it, because an operator may move the store.

#ifndef QUORATE_CORE_COORDINATION_STORE_OWNER_RECORD_H_
#define QUORATE_CORE_COORDINATION_STORE_OWNER_RECORD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/store/options.h"
#include "io/environment.h"

namespace quorate::store {

class OwnerRecord final : private io::CoordinationSession::Listener {
 public:
  // Receives OK once, when the instance may use the store, and an error
  // whenever it must not. It must not destroy the record.
  using OnVerdict = std::function<void(const absl::Status&)>;

  // The store's path must exist. `environment` and `options` outlive this.
  OwnerRecord(io::Environment& environment, const StoreOptions& options,
              OnVerdict on_verdict);

 private:
  void OnConnected(int64_t) override { Read(); }
  void OnDisconnected() override {}
  void OnExpired() override { Open(); }
  void OnAuthenticationFailed() override;

  void Open();
  void Read();
  void OnRead(const absl::StatusOr<io::Znode>& record);
  void OnWritten(const absl::Status& status, bool moves);
  void GoOnWithout(const absl::Status& error);
  void Confirm();

  io::Environment& environment_;
  const StoreOptions& options_;
  const OnVerdict on_verdict_;
  const std::string path_;
  bool is_confirmed_ = false;
  uint64_t reads_ = 0;  // Only the latest one counts.
  io::Timer retry_;
  std::unique_ptr<io::CoordinationSession> session_;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_OWNER_RECORD_H_
