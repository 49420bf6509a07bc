#include "prod/platform/security/trust.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/tls/network.h"

namespace quorate::prod {
namespace {

// TLS reads its authorities from a file, which is only in memory here.
class TrustingNetwork final : public io::Network {
 public:
  TrustingNetwork(UniqueFd file, std::unique_ptr<io::Network> tls)
      : file_(std::move(file)), tls_(std::move(tls)) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override {
    return tls_->Listen(at, std::move(on_accepted));
  }
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override {
    return tls_->Connect(to, timeout, std::move(on_connected));
  }
  std::unique_ptr<io::Connector> Resolve(
      const std::string& host, const OnResolved& on_resolved) override {
    return tls_->Resolve(host, on_resolved);
  }

 private:
  const UniqueFd file_;
  const std::unique_ptr<io::Network> tls_;
};

}  // namespace

hosts::Trust TlsTrust(io::Clock& clock, io::Network& plain,
                      const std::string& other_server_name) {
  return [&clock, &plain, other_server_name](const std::string& authority)
             -> absl::StatusOr<std::unique_ptr<io::Network>> {
    if (authority.empty()) {
      return NewTlsNetwork(clock, plain,
                           {.enabled = true, .verify_server_cert = false});
    }
    UniqueFd file(memfd_create("authority", MFD_CLOEXEC));
    if (!file || write(file.get(), authority.data(), authority.size()) !=
                     static_cast<ssize_t>(authority.size())) {
      return ErrnoStatus(errno, "cannot keep the authority's certificate");
    }
    ASSIGN_OR_RETURN(
        auto tls,
        NewTlsNetwork(clock, plain,
                      {.enabled = true,
                       .ca_file = absl::StrCat("/proc/self/fd/", file.get()),
                       .other_server_name = other_server_name}));
    return std::make_unique<TrustingNetwork>(std::move(file), std::move(tls));
  };
}

}  // namespace quorate::prod
