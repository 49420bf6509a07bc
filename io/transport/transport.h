// Capabilities that only some networks have: TLS, and a limited supply of file
// descriptors. The functions here accept any network or connection, and treat
// one without the capability as plain TCP.
//
// With TLS configured, Environment::network() encrypts every connection. Peers
// that are not part of the cluster, such as the tasks that a health check
// probes, are reached through WithoutTls(environment.network()).

#ifndef QUORATE_IO_TRANSPORT_TRANSPORT_H_
#define QUORATE_IO_TRANSPORT_TRANSPORT_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "io/network.h"

namespace quorate::io {

// How a port that requires TLS begins its answer to plain text.
inline constexpr absl::string_view kTlsRequiredStatusLine =
    "HTTP/1.1 400 TLS Required\r\n";
// The first byte of a TLS handshake.
inline constexpr char kTlsHandshakeByte = 0x16;

// What protects one connection. Final once its first byte has been delivered.
struct ConnectionSecurity {
  bool tls = false;
  // The subject of the peer's verified certificate (RFC 2253), or empty.
  std::string peer_identity;
  // A value that only the two ends of this TLS session share (RFC 9266).
  std::string channel_binding;

  // Both are empty if the connection meets the port's policy. Otherwise they
  // say what it lacks.
  //
  // The connection was let in only because it may come from an executor.
  std::string executor_only;
  // The connection may carry HTTP, but no link of an agent or a replica.
  std::string http_only;
};

class SecureConnection : public Connection {
 public:
  virtual const ConnectionSecurity& security() const = 0;
};

inline const ConnectionSecurity& SecurityOf(const Connection& connection) {
  static const auto& none = *new ConnectionSecurity;
  const auto* secure = dynamic_cast<const SecureConnection*>(&connection);
  return secure == nullptr ? none : secure->security();
}

// The end of a certificate, after which new connections fail.
struct CertificateExpiry {
  WallTime time;
  std::string certificate;  // For messages: "the certificate CN=a in FILE".
  WallTime begin = {};
};

class SecureNetwork : public Network {
 public:
  // The network that carries the encrypted bytes.
  virtual Network& plain() = 0;
  // False if TLS is only offered to clients that ask for it.
  virtual bool prefers_tls() const = 0;
  // The first to end of this process's certificate and the authorities above
  // it, as the files are now.
  virtual std::optional<CertificateExpiry> FirstExpiry() {
    return std::nullopt;
  }
};

inline std::optional<CertificateExpiry> FirstExpiryOf(Network& network) {
  auto* secure = dynamic_cast<SecureNetwork*>(&network);
  return secure == nullptr ? std::nullopt : secure->FirstExpiry();
}

inline Network& WithoutTls(Network& network) {
  auto* secure = dynamic_cast<SecureNetwork*>(&network);
  return secure == nullptr ? network : secure->plain();
}

// "https://" or "http://", for URLs of the cluster's own ports.
inline const char* UrlPrefix(Network& network) {
  const auto* secure = dynamic_cast<const SecureNetwork*>(&network);
  return secure != nullptr && secure->prefers_tls() ? "https://" : "http://";
}

// An acceptor that stops accepting while the process is short of descriptors.
class LimitedAcceptor : public Acceptor {
 public:
  // `callback` runs repeatedly while connections wait for that reason. It
  // should close connections that are not needed.
  virtual void OnShortage(std::function<void()> callback) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_TRANSPORT_TRANSPORT_H_
