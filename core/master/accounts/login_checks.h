// Asks agents whether a registry accepts a login. Only they have the routes to
// the registries, and the certificates and settings with which they pull.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_LOGIN_CHECKS_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_LOGIN_CHECKS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/master/state/context.h"

namespace quorate::master {

class Agents;

class LoginChecks {
 public:
  // A registry may lock an account after a few wrong passwords. The next agent
  // is therefore asked only if the last is slow, or cannot reach the registry.
  static constexpr size_t kMaxAgents = 4;
  static constexpr io::Duration kHeadStart = std::chrono::seconds(3);
  static constexpr io::Duration kTimeout = std::chrono::seconds(15);
  static constexpr size_t kMaxChecks = 16;

  // Both arguments outlive this object.
  LoginChecks(Context& context, Agents& agents);

  // `login` has "username" and "password". `done` gets OK, or an error with the
  // agent's reason. It may run at once.
  void Check(const std::string& registry, const json::Value& login,
             std::function<void(const absl::Status&)> done);

 private:
  struct Inquiry {
    std::string question;  // A serialized volumes::Question.
    std::function<void(const absl::Status&)> done;
    io::Instant began;
    io::Instant last_began;            // When the last agent was first asked.
    std::vector<std::string> unasked;  // These two hold the ids of agents.
    std::vector<std::string> pending;
    absl::Status failure;  // The result, if no better answer comes.
    io::Timer timer;
  };

  void Poll(const std::string& id);
  void OnAnswer(const Agent& agent, const std::string& data);
  void Finish(const std::string& id, const absl::Status& status);

  Context& context_;
  std::map<std::string, Inquiry> inquiries_;  // By the id of the question.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_LOGIN_CHECKS_H_
