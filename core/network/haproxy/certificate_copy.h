// Keeps a copy of Marathon's public certificates in a directory, from which
// HAProxy also starts while Marathon is unreachable.
//
//   NAME.pem      a chain and its key
//   crt-list      the names of those files
//   bundle.json   Marathon's last answer, which is written last

#ifndef QUORATE_CORE_NETWORK_HAPROXY_CERTIFICATE_COPY_H_
#define QUORATE_CORE_NETWORK_HAPROXY_CERTIFICATE_COPY_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/network/discovery/watcher.h"
#include "core/network/haproxy/settings.h"
#include "io/environment.h"

namespace quorate::haproxy {

class CertificateCopy {
 public:
  static constexpr io::Duration kRetryPause = std::chrono::seconds(6);

  // `error` says why the certificates are out of date, or is empty.
  using OnChange =
      std::function<void(const PublicCertificates&, const std::string& error)>;

  // Reads the copy of an earlier run, if any, and calls `on_change` with it.
  // `directory` must be closed to other users.
  CertificateCopy(io::Environment& environment, std::string directory,
                  OnChange on_change);

  // Call it after each change that `watcher` reports.
  void Update(discovery::Watcher& watcher);

 private:
  void Store(discovery::Watcher& watcher, std::string bundle);
  void UpdateAfter(io::Duration pause, discovery::Watcher& watcher);
  void Report(const absl::StatusOr<PublicCertificates>& result);

  io::Environment& environment_;
  const std::string directory_;
  const OnChange on_change_;
  PublicCertificates current_;
  absl::Status error_;
  bool busy_ = false;
  io::Timer retry_;
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_CERTIFICATE_COPY_H_
