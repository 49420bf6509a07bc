// The hosts and networks that the leading master trusts, as an agent or a
// framework learns them. The masters' --trusted_networks therefore apply to the
// whole cluster.
//
// The master is asked only when a public peer connects, so a private cluster
// pays nothing. While no master answers, its last answer holds.

#ifndef QUORATE_CORE_SECURITY_AUTH_PERIMETER_LEADER_HOSTS_H_
#define QUORATE_CORE_SECURITY_AUTH_PERIMETER_LEADER_HOSTS_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "core/coordination/election/election.h"
#include "core/security/auth/perimeter/perimeter.h"
#include "core/security/auth/security.h"
#include "io/environment.h"

namespace quorate::auth {

// The master's route, which answers {"networks": ["203.0.113.7", ...]}.
inline constexpr char kTrustedNetworksPath[] = "/trusted-networks";

// The masters that `location` names, followed by `others`.
std::vector<election::NamedMaster> ConfiguredHosts(
    const election::MasterLocation& location,
    const std::vector<io::Endpoint>& others = {},
    const std::vector<election::NamedMaster>& named_others = {});

class LeaderHosts final : public OwnHosts {
 public:
  // The master is asked at most once in this time.
  static constexpr io::Duration kLifetime = std::chrono::seconds(10);

  // All arguments outlive the object.
  LeaderHosts(io::Environment& environment, const Security& security,
              const election::MasterLocation& master)
      : environment_(environment), security_(security), master_(master) {}

  std::vector<std::string> Networks() override {
    return networks_.value_or(std::vector<std::string>());
  }
  bool IsComplete() override { return networks_.has_value(); }
  bool Refresh(const std::function<void()>& done) override;

 private:
  using OnJson = std::function<void(const json::Value&)>;

  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader);
  void Ask();
  void AskOlderMaster();
  // Ends the attempt unless the status is 200, or 404 with an `on_missing`.
  void Get(const char* path, OnJson on_json,
           std::function<void()> on_missing = nullptr);
  void Finish(absl::StatusOr<std::vector<std::string>> networks);

  io::Environment& environment_;
  const Security& security_;
  const election::MasterLocation& master_;
  std::optional<std::vector<std::string>> networks_;
  std::optional<io::Instant> next_attempt_;
  std::function<void()> done_;  // Set during an attempt.
  io::Timer deadline_;
  std::optional<io::Endpoint> leader_;
  std::optional<http::ClientConnection> connection_;
  std::unique_ptr<election::Detector> detector_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_PERIMETER_LEADER_HOSTS_H_
