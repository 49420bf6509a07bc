// Follows the changes that Marathon has made durable, in their order. Each
// becomes the model's next state (changes.h), so the model never has to guess
// whether a request has arrived.

#ifndef QUORATE_SIM_USER_MODEL_COMMITS_H_
#define QUORATE_SIM_USER_MODEL_COMMITS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/coordination/store/store.h"
#include "sim/user/model/project.h"

namespace quorate::sim::stack::model {

class Model;

class Commits {
 public:
  explicit Commits(Model& model);

  // Between these calls, a leader may have the records of an earlier moment,
  // because the user has restored or reverted them.
  void AllowReturn() { may_return_ = true; }
  void ForbidReturn() { may_return_ = false; }

 private:
  void Watch();
  void Resume(const store::State& records);
  void Take(const std::string& key, const std::string& record);

  Model& m_;
  // The projects' states after each change, by the key of its record.
  std::map<std::string, std::vector<State>> states_;
  std::string last_key_;
  uint64_t epoch_ = 0;  // That of the leader which is being followed.
  bool may_return_ = false;
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>();
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_COMMITS_H_
