// An app whose instances keep rows in volumes, and the rows that they must
// find.

#ifndef QUORATE_SCENARIOS_MARATHON_ENGINE_DATABASE_H_
#define QUORATE_SCENARIOS_MARATHON_ENGINE_DATABASE_H_

#include <set>
#include <string>

#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {

class Database {
 public:
  enum class Kind {
    kPersistent,
    kPersistentPod,
    kNamed,
    kTwoNamed,
    kReplicas,  // Each instance has a named volume of its own.
  };
  // The contents of each instance's volumes.
  using Rows = std::multiset<std::string>;

  // Deploys the app, and writes the first rows.
  Database(User& user, Kind volumes, int instances = 1);

  bool is_named() const { return kind >= Kind::kNamed; }
  // The subject of transfers: the app, or its first named volume.
  std::string Volume() const;
  // Marathon's entries for the volumes of the group.
  json::Value Listed() const;
  sim::AgentNode& Host() const { return *u_.AnyTask(app).agent; }

  // Each instance replaces its rows.
  void Write();
  Rows Read() const;
  // Waits for all instances, which must have the rows, and writes new ones.
  void Verify();

  const Kind kind;
  App app;
  Rows rows;

 private:
  User& u_;
  int writes_ = 0;
};

// The sum of a resource that the agents have reserved for the role shop.
double Reserved(User& user, const std::string& resource);

}  // namespace quorate::scenarios::engine

#endif  // QUORATE_SCENARIOS_MARATHON_ENGINE_DATABASE_H_
