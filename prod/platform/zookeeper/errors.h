// What each result code of ZooKeeper's C client means for a session.

#ifndef QUORATE_PROD_PLATFORM_ZOOKEEPER_ERRORS_H_
#define QUORATE_PROD_PLATFORM_ZOOKEEPER_ERRORS_H_

#include "absl/status/status.h"

namespace quorate::prod {

struct ZooKeeperError {
  // What the session does besides reporting the status.
  enum Reaction {
    kNone,
    kReconnect,  // The status promises a new connection, which may not come.
    kGiveUp,     // The servers will never accept this client.
  };

  int code;
  // Besides those of io::CoordinationSession, there are codes for a request
  // that was refused as such. Callers repeat it, and start no election.
  absl::StatusCode status;
  const char* message;
  Reaction reaction = kNone;
};

// Returns null for a code that is newer than this program.
const ZooKeeperError* FindZooKeeperError(int code);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_ZOOKEEPER_ERRORS_H_
