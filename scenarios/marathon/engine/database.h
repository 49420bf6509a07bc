// An app whose instance keeps rows in a volume, and the rows that it must find.

#ifndef QUORATE_SCENARIOS_MARATHON_ENGINE_DATABASE_H_
#define QUORATE_SCENARIOS_MARATHON_ENGINE_DATABASE_H_

#include <string>

#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {

// The rows in the volume that `task` has at `path`. Writing is durable.
std::string ReadRows(User& user, const Task& task,
                     const std::string& path = "data");
void WriteRows(User& user, const Task& task, const std::string& rows,
               const std::string& path = "data");

class Database {
 public:
  enum class Kind { kPersistent, kPersistentPod, kNamed };

  // Deploys the app, and writes the first rows.
  Database(User& user, Kind volume);

  bool is_named() const { return kind == Kind::kNamed; }
  // Marathon's entries for the volumes of the group.
  json::Value Listed() const;
  sim::AgentNode& Host() const { return u_.AnyTask(app).agent(); }

  // Waits for the instance, which must have the rows, and writes new ones.
  void Verify();

  const Kind kind;
  App app{"db"};
  std::string rows;

 private:
  User& u_;
  int writes_ = 0;
};

}  // namespace quorate::scenarios::engine

#endif  // QUORATE_SCENARIOS_MARATHON_ENGINE_DATABASE_H_
