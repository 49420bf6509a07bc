// A bridge's connection to Marathon: TLS, the password, and the watcher.

#ifndef QUORATE_PROD_CMD_BRIDGE_MARATHON_LINK_H_
#define QUORATE_PROD_CMD_BRIDGE_MARATHON_LINK_H_

#include <memory>
#include <optional>
#include <string>

#include "core/hosts/file_watch.h"
#include "core/network/discovery/watcher.h"
#include "core/security/auth/config.h"
#include "core/security/auth/settings.h"
#include "io/environment.h"
#include "prod/cmd/bridge/flags.h"

namespace quorate::prod::bridge {

// Ends the program `name` with a message if the flags cannot be used.
class MarathonLink {
 public:
  // Only checks the flags. `environment` outlives the link.
  MarathonLink(const char* name, io::Environment& environment,
               const Flags& flags);

  // False for the flags of an old cluster, if there is none.
  bool has_marathon() const { return !options_.marathons.empty(); }

  // Connects; call it once. A changed password file takes effect by itself.
  discovery::Watcher& Follow(discovery::Watcher::OnChange on_change,
                             bool with_instances = false);

  // Null before Follow.
  const discovery::Watcher* watcher() const {
    return watcher_ ? &*watcher_ : nullptr;
  }

 private:
  void Authorize();
  absl::Status OnList(const std::string& text);

  const char* const name_;
  io::Environment& environment_;
  std::unique_ptr<io::Network> tls_;
  discovery::WatcherOptions options_;
  const auth::Config config_;
  auth::Settings security_;
  std::optional<discovery::Watcher> watcher_;
  const std::string list_file_;
  std::optional<hosts::FileWatch> list_;
};

}  // namespace quorate::prod::bridge

#endif  // QUORATE_PROD_CMD_BRIDGE_MARATHON_LINK_H_
