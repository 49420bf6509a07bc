// C2: each acknowledged append stays readable from the disk of every later
// leader, unchanged and at its position, until a requested truncation removes
// it.
//
//   Durability durability(world, agreement);
//   durability.Acknowledged(position, payload);
//   durability.Read("replica1", from, range.next, range.entries);

#ifndef QUORATE_SIM_CHECKERS_LOG_DURABILITY_H_
#define QUORATE_SIM_CHECKERS_LOG_DURABILITY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/log/log_node.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Durability {
 public:
  // Both outlive the checker; a violation fails the run of `world`.
  Durability(World& world, const LogAgreement& agreement)
      : world_(world), agreement_(agreement) {}

  // A client's append was acknowledged at `position`. Payloads are unique.
  void Acknowledged(uint64_t position, const std::string& payload);
  // A truncation to `to` was requested, whatever its outcome.
  void MayTruncate(uint64_t to);

  // Checks that the replica's first position is not above the highest requested
  // truncation.
  void BeginsAt(const std::string& subject, uint64_t base);
  // Checks that `entries` are all the client entries in [from, to).
  void Read(const std::string& subject, uint64_t from, uint64_t to,
            const std::vector<log::LogNode::Committed>& entries);
  // Checks that every append acknowledged so far lies below `end`.
  void EndsAt(const std::string& subject, uint64_t end);

  uint64_t acknowledged() const { return positions_.size(); }
  // The highest position of an acknowledged append; 0: none.
  uint64_t highest() const {
    return payloads_.empty() ? 0 : payloads_.rbegin()->first;
  }
  // Entries below this position may have been truncated.
  uint64_t may_be_truncated() const { return may_be_truncated_; }

 private:
  World& world_;
  const LogAgreement& agreement_;
  std::map<std::string, uint64_t> positions_;      // by payload
  std::multimap<uint64_t, std::string> payloads_;  // by position
  uint64_t may_be_truncated_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_DURABILITY_H_
