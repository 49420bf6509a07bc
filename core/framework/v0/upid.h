// The addresses of libprocess actors, and the rule that decides where a server
// may call a driver back.

#ifndef QUORATE_CORE_FRAMEWORK_V0_UPID_H_
#define QUORATE_CORE_FRAMEWORK_V0_UPID_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/framework/v0/options.h"
#include "io/network.h"

namespace quorate::v0 {

inline constexpr char kMasterId[] = "master";
inline constexpr char kAgentId[] = "slave(1)";

// Names an actor: "scheduler(1)@10.0.0.7:41234".
struct Upid {
  std::string id;
  io::Endpoint address;

  std::string ToString() const { return id + "@" + address.ToString(); }
  friend bool operator==(const Upid&, const Upid&) = default;
};

// A driver as a server knows it. A UPID is only a claim, so the same UPID from
// another host is another sender.
struct Sender {
  Upid upid;  // Where replies go.
  std::string peer_ip;

  // "scheduler(1)@10.0.0.7:41234 from 10.0.0.7"
  std::string ToString() const { return upid.ToString() + " from " + peer_ip; }
  friend bool operator==(const Sender&, const Sender&) = default;
};

// Returns InvalidArgument unless `text` is ID@HOST:PORT, with an id that is
// safe in a request line. HOST is not resolved or checked.
absl::StatusOr<Upid> ParseUpid(absl::string_view text);

// Parses a list such as "10.0.0.0/8,192.168.1.7".
absl::StatusOr<std::vector<Subnet>> ParseSubnets(absl::string_view text);

// Keeps a sender from making the server connect to a third host.
struct CallbackPolicy {
  std::string own_ip;
  std::vector<Subnet> allowed;

  // Returns the sender that claims `upid` on a connection from `peer_ip`. A
  // host name, 0.0.0.0 and the loopback address of another machine all stand
  // for `peer_ip`. Returns PermissionDenied, with the remedy, for the address
  // of another host that is not in `allowed`.
  absl::StatusOr<Sender> Identify(absl::string_view upid,
                                  const std::string& peer_ip) const;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_UPID_H_
