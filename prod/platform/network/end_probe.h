// What a real socket can tell ahead of the bytes that have been read.

#ifndef QUORATE_PROD_PLATFORM_NETWORK_END_PROBE_H_
#define QUORATE_PROD_PLATFORM_NETWORK_END_PROBE_H_

#include "io/network.h"

namespace quorate::prod {

class EndProbe {
 public:
  // Whether the peer has finished sending, or has reset the connection.
  virtual bool HasPeerEnded() const = 0;

 protected:
  ~EndProbe() = default;
};

// False if `connection` cannot tell.
inline bool HasPeerEnded(const io::Connection& connection) {
  const auto* probe = dynamic_cast<const EndProbe*>(&connection);
  return probe != nullptr && probe->HasPeerEnded();
}

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_NETWORK_END_PROBE_H_
