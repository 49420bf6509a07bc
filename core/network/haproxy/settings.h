// What the operator decides about HAProxy's configuration.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_SETTINGS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_SETTINGS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace quorate::haproxy {

inline constexpr char kChallengePath[] = "/.well-known/acme-challenge/";
// Followed by "PROJECT/SECRET"; see hook_port.h.
inline constexpr char kPublicHooksPath[] = "/_quorate/hooks/";

// The certificates that Marathon obtains for the label ACME.
struct PublicCertificates {
  std::string digest;      // Changes with any certificate or other member.
  std::string thumbprint;  // Identifies the cluster's ACME account.
  std::set<std::string> challenged;  // The names that Marathon orders for.
  std::set<std::string> issued;      // The names that have a certificate.
  std::string directory;             // See CertificateCopy.
};

// Addresses are valid IPv4 addresses. A port of 0 is turned off.
struct Settings {
  // The values of HAPROXY_GROUP to serve. "*" serves every app.
  std::vector<std::string> groups = {"external"};
  std::string bind_address = "0.0.0.0";
  uint16_t http_port = 80;
  uint16_t https_port = 443;  // Used only with certificates.
  // Absolute paths of PEM files, without a single quote or a control character.
  std::vector<std::string> certificates;
  std::string stats_address = "127.0.0.1";
  uint16_t stats_port = 9090;
  uint32_t max_connections = 10000;
  // A file that lists `certificates`, one on each line. Without it they go into
  // the configuration, where HAProxy accepts at most 30.
  std::string certificate_list;
  bool allow_templates = false;
  // The target of HAProxy's `log` directive, or empty for no request log.
  std::string request_log = "stdout";
  PublicCertificates public_certificates = {};
  // Keeps idle HTTP connections through a reload. HAProxy then creates sockets
  // in its working directory.
  bool hands_over = false;
  // If set, the statistics move here while an app has `stats_port`.
  uint16_t spare_stats_port = 0;
  // The public networks that may read the statistics.
  std::vector<std::string> trusted_networks = {};

  bool serves_https() const {
    return https_port != 0 &&
           !(certificates.empty() && public_certificates.issued.empty());
  }
  bool is_virtual_host_port(uint16_t port) const {
    return port != 0 &&
           (port == http_port || (port == https_port && serves_https()));
  }
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_SETTINGS_H_
