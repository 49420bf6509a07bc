// Brings a running HAProxy to the configuration that Marathon's apps call for.
//
// Servers are added and removed through the runtime API, which takes
// milliseconds and also reaches requests that are being retried. Only a change
// of ports or labels needs a reload.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_UPDATER_H_
#define QUORATE_CORE_NETWORK_HAPROXY_UPDATER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/network/discovery/service.h"
#include "core/network/discovery/services.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/haproxy.h"
#include "core/network/haproxy/https_port.h"
#include "core/network/haproxy/settings.h"
#include "core/network/haproxy/template_checks.h"
#include "io/clock.h"

namespace quorate::haproxy {

class Updater {
 public:
  // Each reload leaves a worker process behind until its connections end.
  static constexpr io::Duration kReloadPause = std::chrono::milliseconds(500);
  // After a failed reload, and while a port is left out.
  static constexpr io::Duration kRetryPause = std::chrono::seconds(5);
  static constexpr io::Duration kSaveDelay = std::chrono::seconds(1);
  // A reload drops the retired servers when there are more than this.
  static constexpr size_t kMaxRetired = 2000;

  // Leaves `haproxy` as it is until the first Update. `haproxy` must not call
  // back after the updater is destroyed.
  Updater(io::Clock& clock, Haproxy& haproxy, Settings settings);

  // Lets the apps that `saved_config` served keep their ports and host names.
  // Call it before the first Update.
  void RestoreHolders(absl::string_view saved_config);

  // Called after the first Update, and whenever the problems change.
  std::function<void(const discovery::Services&, const Problems&)> on_problems;
  // The causes of those problems.
  const Causes& causes() const { return causes_; }

  // Called whenever HAProxy is found to have all of the latest Update.
  std::function<void(const discovery::Services&)> on_settled;

  // If set, returns comment lines that are saved with the configuration. They
  // may change only before an Update.
  std::function<std::string()> comments;

  // `services` must stay valid; call this again after each change to it.
  void Update(const discovery::Services& services);

  // Takes what a CertificateCopy reports, also before the first Update.
  void SetCertificates(const PublicCertificates& certificates,
                       const std::string& error);

  // Becoming crowded causes a reload; see crowding.h. The way back waits for a
  // reload that is needed anyway, since each one leaves a worker behind.
  void SetCrowded(bool crowded);

  struct Counters {
    int64_t reloads = 0;
    int64_t failed_reloads = 0;
  };
  const Counters& counters() const { return counters_; }
  // The configuration that HAProxy has. Call it only from `on_settled`.
  const Config& running() const { return *running_; }
  // True if the latest reload failed.
  bool reload_failed() const { return reload_failed_; }
  // True if it serves HTTPS, or stands behind proxies that may.
  bool has_https() const {
    return settings_.serves_https() || clients.has_proxies();
  }
  size_t apps_with_problems() const {
    return problems_ ? problems_->size() : 0;
  }

  // Must be set before the first call of Update.
  ClientSettings clients;

 private:
  void Step();
  BuiltConfig Build();
  void Report(Problems problems);
  void SaveLater();
  std::string TextOf(const Config& config) const;
  void Execute(std::vector<std::string> commands);
  void Reload(Config wanted);

  io::Clock& clock_;
  Haproxy& haproxy_;
  Settings settings_;
  HttpsPort https_;
  // True if the certificates have changed since the last successful reload.
  bool certificates_changed_ = false;
  const discovery::Services* services_ = nullptr;
  std::optional<Config> running_;  // No value while it is not known.
  TemplateChecks templates_;
  Holders holders_;
  std::optional<Problems> problems_;
  Causes causes_;
  Counters counters_;
  bool loaded_as_crowded_ = false;
  bool reload_failed_ = false;
  bool busy_ = false;
  bool reload_paused_ = false;
  std::optional<io::Instant> save_at_;  // Set while the file is out of date.
  io::Timer reload_pause_;
  io::Timer save_;
  io::Timer retry_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_UPDATER_H_
