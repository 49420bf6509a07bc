// The TLS settings of one process.

#ifndef QUORATE_PROD_PLATFORM_TLS_OPTIONS_H_
#define QUORATE_PROD_PLATFORM_TLS_OPTIONS_H_

#include <optional>
#include <string>

#include "io/network.h"

namespace quorate::prod {

// An empty path means that there is no such file. All files are read again when
// they change; connections that are open keep what they started with.
struct TlsOptions {
  // Whether ports and outgoing connections use TLS.
  bool enabled = false;
  // Ports also accept plain text, and outgoing connections fall back to it if
  // the server does not speak TLS. A bad certificate never causes a fallback.
  bool support_downgrade = false;

  // This process's certificate chain and key, in PEM. A server needs them.
  std::string cert_file;
  std::string key_file;
  // One file, in PEM or PKCS #12, that has both the certificate and the key.
  std::string keystore;
  // The password of an encrypted key or keystore.
  std::string password;

  // The authorities to trust. If both are empty, servers are verified against
  // the system's authorities.
  std::string ca_file;
  std::string ca_dir;
  int verify_depth = 4;
  bool verify_server_cert = true;
  bool require_client_cert = false;
  // Requires a certificate from agents and replicas, but not from HTTP clients.
  bool require_link_cert = false;

  bool tls_1_2 = true;
  bool tls_1_3 = true;
  // Lists in OpenSSL's syntax; empty for the defaults.
  std::string ciphers;
  std::string curves;

  // Agent: the file in which it keeps its current certificate for executors.
  // The file is absent while TLS is off. With this set, processes on this
  // machine need no client certificate for the executor API.
  std::string published_certificate;
  // Agent: they may also use the executor API in plain text.
  bool allow_plain_executors = false;
  // Executor: that file. While it exists, connections use TLS and accept only a
  // certificate that it holds. The other options do not apply.
  std::string pinned_certificate;

  // Marathon and Chronos: a further port that serves the same over TLS only,
  // even if `enabled` is false. Without an address, it has that of the first.
  std::optional<io::Endpoint> https_port;
  // Outgoing connections fall back to plain text, but ports do not accept it.
  bool dial_downgrade = false;
  // A server's certificate may have this name instead of the dialed address.
  std::string other_server_name = {};

  bool has_identity() const { return !cert_file.empty() || !keystore.empty(); }
  bool has_own_ca() const { return !ca_file.empty() || !ca_dir.empty(); }
};

// Gives an executor the path of TlsOptions::published_certificate.
inline constexpr char kAgentCertificateVariable[] = "QUORATE_AGENT_CERTIFICATE";

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_TLS_OPTIONS_H_
