// Reads the addresses that the masters have published in ZooKeeper. It writes
// nothing, so a missing path is not created.

#ifndef QUORATE_CORE_CLI_ZOOKEEPER_MASTERS_H_
#define QUORATE_CORE_CLI_ZOOKEEPER_MASTERS_H_

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/coordination/election/master_url.h"
#include "io/coordination.h"
#include "io/environment.h"

namespace quorate::cli {

class ZooKeeperMasters final : public io::CoordinationSession::Listener {
 public:
  // Receives at least one address, or NotFound if no master is registered,
  // Unavailable if ZooKeeper does not respond, or PermissionDenied.
  using OnFound =
      std::function<void(absl::StatusOr<std::vector<io::Endpoint>>)>;

  // `environment` outlives this object, which `found` may destroy.
  ZooKeeperMasters(io::Environment& environment, election::ZooKeeperUrl url,
                   io::Duration timeout, OnFound found);
  ~ZooKeeperMasters() override;

  void OnConnected(int64_t session_id) override;
  void OnDisconnected() override {}
  void OnExpired() override;
  void OnAuthenticationFailed() override;

 private:
  void OnNames(const std::string& path,
               const absl::StatusOr<std::vector<std::string>>& names);
  void OnMaster(const absl::StatusOr<io::Znode>& znode);
  void ExplainAbsence();
  // Calls `found_` once, at the next turn of the event loop.
  void Finish(absl::StatusOr<std::vector<io::Endpoint>> outcome);

  io::Environment& environment_;
  const election::ZooKeeperUrl url_;
  const OnFound found_;
  std::set<io::Endpoint> masters_;
  size_t missing_ = 0;
  bool lost_ = false;  // The connection broke; the next one starts over.
  bool finished_ = false;
  std::string doubt_;  // See election::SessionOptions::on_doubt.
  io::Timer deadline_;
  io::Timer finish_;
  std::unique_ptr<io::CoordinationSession> session_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_ZOOKEEPER_MASTERS_H_
