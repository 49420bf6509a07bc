// The administrator adds and removes small things, and looks at the cluster.
// What was added is listed until it is removed, and then no longer.

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "sim/user/model/reports.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// An action is a command line, or a request to the masters with its body.
struct Entry {
  std::vector<const char*> additions;
  const char* removal;
  const char* list;  // The route whose answer then has `word`.
  const char* word;
};

const Entry kEntries[] = {
    {{"registry login --username=u --no-check chores.test"},
     "registry logout chores.test",
     "/ui/registries",
     "chores.test"},
    {{"alerts add heartbeat http://beat.test --name=chores --replace",
      "alerts test chores"},
     "alerts remove chores",
     "/ui/alerts",
     "chores"},
    {{"team add chores", "team set chores host_names+=chores.test"},
     "team remove chores",
     "/ui/teams",
     "chores.test"},
    {{"volume create /chores/data --host=$HOST", "volume delete /chores/data",
      "volume restore /chores/data"},
     "volume delete /chores/data --purge",
     "/v2/quorate/volumes",
     "/chores/data"},
    {{"maintain $HOST --in=364days"},
     "maintain $HOST --cancel",
     "/maintenance/schedule",
     "$HOST"},
    {{R"(PUT /weights [{"role": "chores", "weight": 2}])"},
     R"(POST /api/v1 {"type": "UPDATE_WEIGHTS", "update_weights": )"
     R"({"weight_infos": [{"role": "chores", "weight": 1}]}})",
     "/weights",
     "chores"}};

std::string WithHost(Model& m, const char* text) {
  return absl::StrReplaceAll(
      text, {{"$HOST", m.stack.product.cluster.agents().front()->ip()}});
}

bool TakeAction(Model& m, const char* action) {
  const io::Instant began = m.now();
  if (absl::ascii_islower(*action)) {
    const Exit exit = m.Run(WithHost(m, action), "password");
    m.checks.WhenCalm(
        "an entry that was added exists", began,
        !m.was_refused || m.stack.faults.lasting() || m.IsObstructed(),
        exit.output);
    return exit.status.ok();
  }
  const std::vector<std::string> parts =
      absl::StrSplit(action, absl::MaxSplits(' ', 2));
  m.Note(action);
  const absl::Status status =
      m.stack.mesos
          .Master({.method = parts[0],
                   .target = parts[1],
                   .headers = {{"Content-Type", "application/json"}},
                   .body = parts[2]})
          .status();
  m.checks.WhenCalm("a request succeeds", began, status.ok(), status.message());
  return status.ok();
}

// An action that has failed may take effect at any later time.
bool AddOrRemoveEntry(Model& m) {
  const size_t i = m.random().Below(std::size(kEntries));
  std::optional<bool>& exists = m.entries.try_emplace(i, false).first->second;
  if (!exists || !m.is_authorized()) return false;
  const bool adds = !*std::exchange(exists, std::nullopt);
  for (const char* action :
       adds ? kEntries[i].additions : std::vector{kEntries[i].removal}) {
    if (!TakeAction(m, action)) return true;
  }
  exists = adds;
  CheckEntries(m);
  return true;
}

// No such command changes anything, and each names its subject.
bool Look(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty() || !m.is_authorized()) return false;
  const bool exists =
      project.open_commands == 0 && project.state.contains(name);
  std::string line = m.OneOf<std::string>(
      {"show $APP", "why $APP", "apps", "names", "ps $PROJECT", "projects",
       "history $PROJECT", "status", "volume list", "volume backups", "ps $APP",
       "show $PROJECT", "why $PROJECT"});
  if (project.is_group &&
      (line.starts_with("ps") ||
       absl::StrContains(absl::AsciiStrToLower(line), "project")))
    line = "tasks";
  if (line == "status") {
    const bool had_leader = m.stack.product.cluster.Leader() != nullptr;
    const Exit exit = m.stack.mesos.Run(line);
    m.checks.Always("a cluster without a leader is not healthy",
                    !exit.status.ok() || had_leader ||
                        m.stack.product.cluster.Leader() != nullptr,
                    exit.output);
    if (m.checks.is_calm()) CheckProblems(m);
    return true;
  }
  const Exit exit = m.Run(absl::StrReplaceAll(
      line, {{"$APP", project.IdOf(name)}, {"$PROJECT", project.name}}));
  if (exit.status.ok() && exists && (line == "apps" || line.ends_with("$APP")))
    m.checks.Always("a view has its service",
                    absl::StrContains(exit.output, name), exit.output);
  return true;
}

}  // namespace

void DoubtEntry(Model& m, const std::string& name) {
  for (auto& [i, exists] : m.entries) {
    if (name == kEntries[i].word) exists.reset();
  }
}

void CheckEntries(Model& m) {
  for (const auto& [i, exists] : m.entries) {
    if (!exists) continue;
    const Entry& entry = kEntries[i];
    const json::Value list = absl::StartsWith(entry.list, "/v2/")
                                 ? m.Ask(entry.list)
                                 : m.AskMaster(entry.list);
    if (!list.is_null())
      m.checks.Always("an acknowledged change is listed",
                      absl::StrContains(json::ToText(list),
                                        WithHost(m, entry.word)) == *exists,
                      entry.list);
  }
}

std::vector<Step> AdminSteps() {
  return {{"step-entry", 4, AddOrRemoveEntry},
          {"step-look", 5, Look},
          {"step-logs", 4,
           [](Model& m) { return ReadFromProcess(m, /*cuts_power=*/false); }}};
}

}  // namespace quorate::sim::stack::model
