// Learns from the agents which uploaded files the instances have changed. Such
// a change ends with its instance. Nothing is stored.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_WRITTEN_FILES_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_WRITTEN_FILES_H_

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "core/marathon/engine/context.h"

namespace quorate::volumes {
class Answer;
}

namespace quorate::marathon {

class CallQueue;

class WrittenFiles {
 public:
  static constexpr io::Duration kPause = std::chrono::seconds(5);
  static constexpr size_t kMaxInstances = 16;  // That are asked about at once.

  WrittenFiles(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  // Returns the changed paths of the last answers, and asks again if the pause
  // is over.
  std::set<std::string> Poll(const Workload& workload);
  // Ignores an answer to any other question.
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);

 private:
  struct Finding {
    std::string agent_id;
    std::set<std::string> paths;
    io::Instant next_question = io::Instant::min();
    io::Timer expiry;
  };

  Context& context_;
  CallQueue& calls_;
  std::map<std::string, Finding> findings_;  // By the id of the question.
};

// Says how to keep the change of `path` in the app `id`.
std::string AdviceForWrittenFile(const std::string& id,
                                 const std::string& path);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_WRITTEN_FILES_H_
