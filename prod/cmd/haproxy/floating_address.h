// Passes the cluster's floating address to floating_address.sh, which has the
// privileges that keepalived needs, and reports that script's state to
// Marathon.
//
// The file `floating-address` in the work directory has one line, "PORT ADDRESS
// SELF PEER...". It is named `floating-address.stopped` while the load balancer
// is stopped, so that the next start needs no Marathon.

#ifndef QUORATE_PROD_CMD_HAPROXY_FLOATING_ADDRESS_H_
#define QUORATE_PROD_CMD_HAPROXY_FLOATING_ADDRESS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/network/discovery/watcher.h"
#include "core/network/haproxy/reporter.h"
#include "core/network/haproxy/settings.h"
#include "io/environment.h"

namespace quorate::prod {

// Whether such a load balancer serves the public apps on any address.
bool CanFloat(const haproxy::Settings& settings);

class FloatingAddress {
 public:
  // The references outlive this object. `port` has the health URL.
  FloatingAddress(io::Environment& environment, const std::string& work_dir,
                  uint16_t port, const discovery::Watcher& watcher,
                  haproxy::Reporter& reporter);

  // Call this whenever the watcher reports a change.
  void Poll();

  // Leaves the address to the other load balancers.
  void Stop();

 private:
  absl::Status Update();
  void Rename(const std::string& from, const std::string& to);

  io::Environment& environment_;
  const std::string path_;
  const uint16_t port_;
  const discovery::Watcher& watcher_;
  haproxy::Reporter& reporter_;
  std::string self_;
  std::vector<std::string> words_;  // The content of the file.
  bool stopped_ = false;
  io::Timer poll_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_FLOATING_ADDRESS_H_
