// The one way in which Marathon asks an agent something.
//
//   Inquiry inquiry(inquiries, agent_id, question,
//                   {.pause = 500ms, .timeout = 45s, .on_answer = ...});
//   if (!inquiry.Poll()) return Fail("the agent does not answer");
//
// Any message may be lost, so a question is repeated for as long as it is
// polled. All repetitions have one id, by which the agent starts a command or a
// pull only once. Nothing is stored: a new leader asks again, with other ids.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_INQUIRY_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_INQUIRY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/protocol/volumes/inquiry.pb.h"

namespace quorate::marathon {

class CallQueue;
class Inquiry;

// Gives each inquiry its id, and each answer to its inquiry. It outlives them.
class Inquiries {
 public:
  Inquiries(Context& context, CallQueue& calls);

  // While this is false, all questions are dropped.
  bool can_ask() const;
  // Whether the agent has answered any question of this leader. One of Apache
  // Mesos never does.
  bool HasAnswered(const std::string& agent_id) const {
    return answering_.contains(agent_id);
  }

  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);

 private:
  friend class Inquiry;

  io::Clock& clock_;
  CallQueue& calls_;
  const std::string id_prefix_;
  uint64_t next_number_ = 0;
  std::map<std::string, Inquiry*> open_;  // By id.
  std::set<std::string> answering_;
};

class Inquiry {
 public:
  struct Options {
    io::Duration pause = {};  // The least time between two repetitions.
    // The longest time without an answer that has no error.
    io::Duration timeout = io::Duration::max();
    // Gets each answer, also one with an error. It may destroy the inquiry.
    std::function<void(const volumes::Answer&)> on_answer = nullptr;
  };

  // Asks nothing yet. After the destructor, answers are dropped.
  Inquiry(Inquiries& all, std::string agent_id, volumes::Question question,
          Options options);
  Inquiry(const Inquiry&) = delete;
  Inquiry& operator=(const Inquiry&) = delete;
  ~Inquiry();

  // Asks if the pause is over. Returns false instead after the timeout.
  bool Poll() { return Poll(options_.pause); }
  bool Poll(io::Duration pause);
  // Asks at once, even after the timeout.
  void Ask();
  // Adds `changes` to the question, forgets the answer, and asks at once.
  void Amend(const volumes::Question& changes);
  // Starts a new timeout of this length.
  void RenewTimeout(io::Duration timeout);

  // The latest answer without an error, or null.
  const volumes::Answer* answer() const {
    return answer_ ? &*answer_ : nullptr;
  }
  // The error of the latest answer, which may be empty.
  const std::string& refusal() const { return refusal_; }
  bool refused() const { return !refusal_.empty(); }
  bool awaits_answer() const { return is_round_open_; }
  // The time since the timeout has last started.
  io::Duration silence() const { return all_.clock_.Now() - heard_at_; }
  bool has_timed_out() const { return silence() >= options_.timeout; }
  // The repetitions that an answer has followed. An agent that was stalled
  // answers many at once, which counts as one.
  int answered_rounds() const { return answered_rounds_; }
  std::optional<io::Instant> asked_at() const { return asked_at_; }
  volumes::Question& question() { return question_; }
  const volumes::Question& question() const { return question_; }

 private:
  friend class Inquiries;

  void Take(const volumes::Answer& answer);

  Inquiries& all_;
  const std::string id_;
  const std::string agent_id_;
  volumes::Question question_;
  Options options_;
  std::optional<volumes::Answer> answer_;
  std::string refusal_;
  io::Instant heard_at_;
  std::optional<io::Instant> asked_at_;
  bool is_round_open_ = false;
  int answered_rounds_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_INQUIRY_H_
