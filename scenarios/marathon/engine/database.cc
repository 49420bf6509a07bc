#include "scenarios/marathon/engine/database.h"

#include "absl/strings/str_join.h"
#include "sim/world/containers.h"

namespace quorate::scenarios::engine {

Database::Database(User& user, Kind volumes, int instances)
    : kind(volumes), app("db", instances), u_(user) {
  app.is_pod = kind == Kind::kPersistentPod;
  if (!is_named()) app.PersistentVolume();
  if (is_named() && u_.Toss()) app.Service();
  if (kind == Kind::kReplicas) {
    app.Label("QUORATE_INDEXED", "true").NamedVolume("rows-{{.Task.Slot}}");
  } else if (is_named()) {
    app.NamedVolume("rows");
  }
  if (kind == Kind::kTwoNamed) app.NamedVolume("wal", "wal");
  u_.Deploy(app.HealthCheck(Check::kHttp, 0));
  Write();
}

std::string Database::Volume() const {
  if (!is_named()) return app.id;
  return absl::StrCat(kGroup, kind == Kind::kReplicas ? "/rows-1" : "/rows");
}

json::Value Database::Listed() const {
  return u_.Get("/v2/quorate/volumes?deleted=true")["volumes"];
}

void Database::Write() {
  rows.clear();
  for (const Task* task : u_.tasks.Running(app)) {
    const std::string row = absl::StrCat("row ", ++writes_);
    absl::Status status = task->Write(row);
    if (kind == Kind::kTwoNamed) status.Update(task->Write(row, "wal"));
    u_.Require(status.ok(), "a task can write: " + status.ToString());
    rows.insert(row);
  }
}

Database::Rows Database::Read() const {
  Rows found;
  for (const Task* task : u_.tasks.Running(app)) {
    const bool is_torn =
        kind == Kind::kTwoNamed && task->Read("wal") != task->Read();
    found.insert(is_torn ? "the volumes differ" : task->Read());
  }
  return found;
}

void Database::Verify() {
  u_.AwaitRunning(app, 1min);
  const Rows found = Read();
  for (const Task* task : u_.tasks.Running(app)) {
    u_.Await([&] { return !task->agent->containers().IsFrozen(task->spec.id); },
             1min, "no task stays frozen");
  }
  u_.Require(found == rows,
             absl::StrCat("the database has '", absl::StrJoin(rows, ", "),
                          "', and not '", absl::StrJoin(found, ", "), "'"));
  Write();
}

double Reserved(User& user, const std::string& resource) {
  double sum = 0;
  const json::Value agents = user.AskMaster("GET", "/slaves");
  for (const json::Value& agent : agents["slaves"].items())
    sum += agent["reserved_resources"]["shop"][resource].AsDouble();
  return sum;
}

}  // namespace quorate::scenarios::engine
