// Sends Marathon the problems that only this load balancer can know, so that
// users see them beside their apps; the stopping tasks that it has dropped, so
// that they need not wait for it; the new versions that it has loaded; and the
// new instances that it can reach.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_REPORTER_H_
#define QUORATE_CORE_NETWORK_HAPROXY_REPORTER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/network/discovery/service.h"
#include "core/network/discovery/watcher.h"
#include "core/network/haproxy/problems.h"
#include "io/clock.h"
#include "io/transport/transport.h"

namespace quorate::haproxy {

class Reporter {
 public:
  // Marathon forgets a report after 60 s.
  static constexpr io::Duration kRepeatInterval = std::chrono::seconds(20);
  // Joins a burst of changes into one report.
  static constexpr io::Duration kDelay = std::chrono::milliseconds(200);
  static constexpr size_t kMaxProblems = 1000;
  static constexpr size_t kMaxDropped = 1000;
  static constexpr size_t kMaxHookCalls = 1000;

  // `watcher` outlives the reporter. Nothing is sent until the first Update.
  Reporter(io::Clock& clock, discovery::Watcher& watcher,
           const std::string& name);

  // Leaves out the problems that Marathon finds in `services` by itself.
  // An app for which a reload has failed no longer counts as loaded.
  void Update(const discovery::Services& services, const Problems& problems,
              const Causes& causes);

  // HAProxy has exactly the servers of `services`.
  void OnSettled(const discovery::Services& services);

  // `probes` is the Prober's JSON object, or empty. A deployment fails only on
  // current reports, so one that `holds_deployment` is repeated every second.
  void SetProbes(std::string probes, bool holds_deployment);

  // Takes Updater::has_https().
  void SetHttps(bool has_https);

  // Takes Crowding::State::full.
  void SetFull(bool is_full);

  // Offers this balancer, which has the IP address `address`, for the floating
  // address. `state` is answers::Balancer::floating.
  void SetFloating(const std::string& address, const std::string& state);

  // Says in each report that this balancer serves nothing.
  void SetDown() { down_ = true; }

  // Repeats "PROJECT/SECRET" in each report until Marathon has accepted one.
  // Returns false if kMaxHookCalls others are waiting.
  bool AddHookCall(const std::string& call);

  // Tells Marathon not to miss the name that this balancer had before, if any.
  // Calls `on_told` when the first report has been accepted.
  void SetFormerName(std::string name, std::function<void()> on_told);

  // Those of --ssl_certs. The first that is near its end is reported.
  std::vector<io::CertificateExpiry> certificates;

 private:
  void SendSoon(io::Duration delay = kDelay);
  void Send();
  void OnAccepted(uint64_t last_hook_call);

  io::Clock& clock_;
  discovery::Watcher& watcher_;
  const std::string target_;
  std::optional<std::string> body_;  // The problems, as a JSON array.
  std::string address_;
  std::string floating_;
  std::set<std::string> dropped_;  // Task ids.
  bool changed_ = false;  // True if anything has changed since the last report.
  int last_status_ = 200;
  io::Timer next_;
  bool down_ = false;
  std::map<std::string, std::string> loaded_;  // Versions, by app id.
  bool has_https_ = true;
  bool is_full_ = false;
  std::string probes_;
  bool holds_deployment_ = false;
  // The calls are numbered, since one may recur while its report is under way.
  std::map<std::string, uint64_t> hook_calls_;
  uint64_t last_hook_call_ = 0;
  std::string former_name_;
  std::function<void()> on_name_told_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_REPORTER_H_
