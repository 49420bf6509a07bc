// Carries the messages between the replicas of a LogCluster one by one, in
// place of the simulated TCP. A message flows, is held back, or is lost, by the
// rule of its link. Held messages can arrive in any order, and delivered ones
// again. No message reaches a later process than the one it was sent to.

#ifndef QUORATE_FUZZ_REPLICA_MAILBOX_H_
#define QUORATE_FUZZ_REPLICA_MAILBOX_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "sim/log_cluster.h"

namespace quorate::fuzz {

class Mailbox {
 public:
  static constexpr int kMaxReplicas = 7;
  // Bit k selects the messages whose kind has the field number k in LogMessage.
  using Kinds = uint32_t;
  static constexpr Kinds kAllKinds = ~Kinds{0};
  struct Rule {
    Kinds held = 0;
    Kinds lost = 0;
  };

  // Links the replicas whenever they have opened their disks. The run of
  // `world` ends with the mailbox, and `log` outlives it.
  Mailbox(sim::World& world, sim::LogCluster& log);
  ~Mailbox();

  // Also applies the rule to the link's held messages.
  void SetRule(int from, int to, Rule rule);

  // Each of these picks a message by `choice`, and returns its description. It
  // returns "" if there is none.
  std::string DeliverHeld(size_t choice);
  std::string DropHeld(size_t choice);
  std::string Duplicate(size_t choice);
  // As Duplicate, for a request of any age.
  std::string RepeatRequest(size_t choice);
  // Repeats all of them, except for requests for promises from that round on.
  void RepeatRequestsBelow(uint64_t round);

  // Whether writes lose the fields that only save other messages.
  bool omits_optional_fields = false;

  uint64_t delivered() const { return delivered_; }
  std::string DescribeRules() const;

 private:
  class End;
  struct Message {
    int from;
    int to;
    const sim::Process* recipient;
    std::string payload;
    Kinds kind;  // Exactly one.
  };
  struct Pair {
    End* end = nullptr;  // Owned by the sender's LogNode.
    const sim::Process* recipient = nullptr;
    Rule rule;
  };

  void LinkNewProcesses();
  void Link(int from, int to);
  void Post(Message message);
  void Route(Message message);
  void Deliver(const Message& message);
  Message TakeHeld(size_t choice);
  static std::string Describe(const Message& message);

  sim::World& world_;
  sim::LogCluster& log_;
  std::array<std::array<Pair, kMaxReplicas>, kMaxReplicas> pairs_;
  std::array<const sim::Process*, kMaxReplicas> linked_ = {};
  std::deque<Message> held_;
  std::deque<Message> recent_;    // The latest delivered messages.
  std::deque<Message> requests_;  // Delivered ones, oldest first.
  uint64_t delivered_ = 0;
};

// The set of those kinds of LogMessage.
template <int... kinds>
constexpr Mailbox::Kinds kKinds = ((Mailbox::Kinds{1} << kinds) | ...);

}  // namespace quorate::fuzz

#endif  // QUORATE_FUZZ_REPLICA_MAILBOX_H_
