// How soon a coordination session leaves a server that has fallen silent.
//
// ZooKeeper's client waits two thirds of the session timeout. A session with
// several servers waits only kServerSilence while it is being opened, and
// afterwards too if it is prioritized.

#ifndef QUORATE_IO_URGENT_SESSION_H_
#define QUORATE_IO_URGENT_SESSION_H_

#include <chrono>

#include "io/clock.h"
#include "io/coordination.h"

namespace quorate::io {

inline constexpr Duration kServerSilence = std::chrono::milliseconds(600);
// A prioritized session that is idle checks its server at this interval.
inline constexpr Duration kServerCheck = std::chrono::milliseconds(300);

// A capability of a CoordinationSession.
class UrgentSession {
 public:
  virtual ~UrgentSession() = default;
  virtual void Prioritize() = 0;
};

// The checks load the servers, so use this for leaders and their standbys, and
// not for every agent. Leaving a server fails pending operations as any lost
// connection does.
inline void Prioritize(CoordinationSession& session) {
  if (auto* urgent = dynamic_cast<UrgentSession*>(&session))
    urgent->Prioritize();
}

}  // namespace quorate::io

#endif  // QUORATE_IO_URGENT_SESSION_H_
