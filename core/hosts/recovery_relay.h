// Passes the notice of a recovery on to former masters, which may not reach the
// new ones; see core/master/hosts/recovery_notice.h.
//
// A host tells only masters that it has once followed. A cluster that was
// restored from a backup as a trial therefore leaves the original alone.

#ifndef QUORATE_CORE_HOSTS_RECOVERY_RELAY_H_
#define QUORATE_CORE_HOSTS_RECOVERY_RELAY_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/protocol/client/channel.h"

namespace quorate::hosts {

// Has the masters to tell on one line, and then the notice. It is mostly empty.
inline constexpr char kRecoveryFile[] = "host/recovery";

// Returns the next text of kRecoveryFile. `followed` is the host's own list of
// masters. The leader has sent `former` and `notice`, which may be empty.
std::string NextRecoveryFile(const std::string& stored,
                             const std::string& followed,
                             const std::string& former,
                             const std::string& notice);

class RecoveryRelay {
 public:
  // Both outlive the relay. `network` should accept any server: a notice is no
  // secret, and the former masters' authority may have been replaced.
  RecoveryRelay(io::Clock& clock, io::Network& network)
      : clock_(clock), network_(network) {}

  // Tells those masters in this text of kRecoveryFile that owe no answer.
  void Tell(const std::string& file);

 private:
  struct Master {
    std::unique_ptr<client::Channel> channel;
    bool owes_answer = false;
  };

  io::Clock& clock_;
  io::Network& network_;
  std::map<io::Endpoint, Master> masters_;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_RECOVERY_RELAY_H_
