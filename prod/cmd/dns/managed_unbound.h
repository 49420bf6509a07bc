// Runs Unbound, with its files in one directory:
//
//   unbound.conf   the configuration of the running process
//   DOMAIN.zone    the last zone
//   unbound.pid    the process
//   control.sock   for unbound-control

#ifndef QUORATE_PROD_CMD_DNS_MANAGED_UNBOUND_H_
#define QUORATE_PROD_CMD_DNS_MANAGED_UNBOUND_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/network/dns/publisher.h"
#include "core/network/dns/settings.h"
#include "io/environment.h"
#include "io/job.h"
#include "prod/cmd/haproxy/master_process.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// Ends the program through `environment` when Unbound exits, so that the
// service manager restarts both.
class ManagedUnbound final : public dns::NameServer {
 public:
  struct Paths {
    std::string unbound;
    std::string unbound_control;
    std::string work_dir;
  };

  ManagedUnbound(EventLoop* loop, io::Environment& environment, Paths paths,
                 const dns::Settings& settings);

  // Adopts the Unbound of an earlier run if that has the same settings, and
  // otherwise starts one. Calls `on_ready` when it serves the saved zone.
  void Start(std::function<void()> on_ready);
  // Ends Unbound, and then the program.
  void Stop();

  void Load(std::string zone, Done done) override;
  void SetAgentAccess(const std::string& text) override { access_ = text; }

 private:
  enum class State { kReplacing, kStarting, kServing, kStopping };

  absl::Status AdoptOrSpawn();
  absl::Status Spawn();
  void Terminate();
  void AwaitReady(io::Instant deadline);
  void ReloadZone(const Done& done);
  void Control(std::vector<std::string> arguments, const Done& done);
  void OnExit();
  void FailUnless(const absl::Status& status);

  EventLoop* const loop_;
  io::Environment& environment_;
  const Paths paths_;
  const std::string domain_;
  const std::string config_;
  const std::string config_path_;
  const std::string zone_path_;
  const std::string pid_path_;
  ToolRunner tools_;

  // The end of unbound.conf as it should be, and as Unbound is known to have
  // it.
  std::string access_;
  std::optional<std::string> loaded_access_;
  State state_ = State::kStarting;
  std::function<void()> on_ready_;
  std::unique_ptr<MasterProcess> process_;
  std::unique_ptr<io::Job> control_;
  io::Timer control_timeout_;
  io::Timer poll_;
  io::Timer kill_;
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_DNS_MANAGED_UNBOUND_H_
