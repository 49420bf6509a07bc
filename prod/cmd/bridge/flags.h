// The flags that marathon-haproxy and marathon-dns have in common. Each is a
// bridge: a program that follows Marathon and drives a server from Debian.

#ifndef QUORATE_PROD_CMD_BRIDGE_FLAGS_H_
#define QUORATE_PROD_CMD_BRIDGE_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/flags/flags.h"
#include "core/security/auth/config.h"

namespace quorate::prod {

struct MarathonUrl {
  bool https = false;
  std::string host;
  uint16_t port = 0;
};

namespace bridge {

// The accessors require that the flags have been loaded.
class Flags {
 public:
  void AddTo(flags::FlagSet* flags);
  // Instead of AddTo: only the flags of the connection, as --old_marathon and
  // so on. marathons() is empty unless that flag is given.
  void AddForOldCluster(flags::FlagSet* flags);

  bool is_old_cluster() const { return is_old_cluster_; }
  // "--marathon" or "--old_marathon". The other flags' names begin with it.
  std::string marathon_flag() const {
    return is_old_cluster_ ? "--old_marathon" : "--marathon";
  }

  std::vector<MarathonUrl> marathons() const;
  // The file that lists the Marathons, or empty if the flag itself lists them.
  std::string marathons_file() const;
  // Its `credential` is --marathon_credentials.
  absl::StatusOr<auth::Config> security() const;
  std::string ca_file() const { return ca_file_.value_or(""); }
  // IP:PORT, if there is one.
  const std::optional<std::string>& metrics_address() const {
    return metrics_address_;
  }
  // The public networks that may read the metrics and the statistics.
  std::vector<std::string> trusted_networks() const;

 private:
  bool is_old_cluster_ = false;
  std::string marathons_ = "http://127.0.0.1:8080";
  std::optional<std::string> old_marathons_;
  std::optional<std::string> credentials_;
  std::optional<std::string> ca_file_;
  std::optional<std::string> metrics_address_;
  std::optional<std::string> trusted_networks_;
};

// At least one URL.
absl::StatusOr<std::vector<MarathonUrl>> ParseMarathonUrls(
    absl::string_view list);
// Splits the value of a flag at commas, blanks and line ends.
std::vector<std::string> Items(absl::string_view list);
// InvalidArgument with `message` unless `condition` holds.
absl::Status Require(bool condition, absl::string_view message);
absl::Status CheckAddress(const std::string& address);

}  // namespace bridge
}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_BRIDGE_FLAGS_H_
