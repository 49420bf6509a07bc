// Asks every listed master for what a host must learn even without a
// leader, or against the word of one:
//
// * new keys, without which a master's replicas could not help to elect a
// leader;
// * that `mesos recover` has begun a new generation of the log, so that the
//   masters of the old one no longer speak for the cluster.

#ifndef QUORATE_CORE_HOSTS_MASTER_SURVEY_H_
#define QUORATE_CORE_HOSTS_MASTER_SURVEY_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/hosts/key_plan.h"
#include "core/protocol/client/channel.h"

namespace quorate::hosts {

class MasterSurvey {
 public:
  // Both outlive the survey.
  MasterSurvey(io::Clock& clock, io::Network& network)
      : clock_(clock), network_(network) {}

  // Asks those of `masters` that owe no answer, and forgets all others.
  void Ask(const std::vector<io::Endpoint>& masters, const Enrollment& host,
           int64_t key_version);

  // Returns the masters that were asked. If they are of several generations,
  // it returns only those of the newest.
  std::vector<io::Endpoint> CurrentMasters() const;
  // Returns the first plan after `key_version` that a master has sent, or null.
  const KeyPlan* PlanAfter(int64_t key_version) const;

 private:
  struct Answer {
    static constexpr char kSubject[] = "the state of a master";
    int64_t generation = -1;  // Negative if it is unknown.
    KeyPlan keys;

    void Read(const client::Field& field);
  };
  struct Master {
    std::unique_ptr<client::Channel> channel;
    bool owes_answer = false;
    Answer answer;
  };

  io::Clock& clock_;
  io::Network& network_;
  std::map<io::Endpoint, Master> masters_;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_MASTER_SURVEY_H_
