// Remembers the agents of other clusters that have lately tried to connect, for
// /quorum. They are refused before they authenticate, so the list is bounded
// and is only ever shown.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_FOREIGN_AGENTS_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_FOREIGN_AGENTS_H_

#include <map>
#include <string>

#include "core/master/leadership/quorum_report.h"
#include "io/clock.h"

namespace quorate::master {

class ForeignAgents {
 public:
  void Note(io::Instant now, const std::string& ip,
            const std::string& cluster_id);
  // Adds a warning for each of their clusters.
  void AddProblems(io::Instant now, QuorumReport& report) const;

 private:
  struct Attempt {
    std::string cluster_id;
    io::Instant expiry;
  };
  std::map<std::string, Attempt> by_ip_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_FOREIGN_AGENTS_H_
