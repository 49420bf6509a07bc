#include "core/cli/commands/service_names.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli::commands {
namespace {

// Whether there is a volume, or an app with volumes, at or below `id`.
bool HasVolumesAt(Session& session, const std::string& id) {
  const auto list = session.AskMarathon<answers::VolumeList>(
      {.target = absl::StrCat("/v2/quorate/volumes", client::IdPath(id),
                              "?deleted=true")});
  // An error must not turn a command to another volume.
  if (!list.ok() && !absl::IsNotFound(list.status()) &&
      !client::IsDenied(list.status()))
    session.FailWith(list.status());
  return list.ok() && !list->volumes().empty();
}

// A script may delete a volume that is already gone, or create one by an
// import or from a repository. That must not hit a project's data instead.
bool MayMeanAbsentVolume(Session& session) {
  const auto has = [&](const char* prefix) {
    return std::ranges::any_of(session.arguments(), [&](const auto& word) {
      return word.starts_with(prefix);
    });
  };
  return !session.shell().IsInteractive() &&
         (has("delete") || has("import") ||
          (has("restore") && has("--repository")));
}

}  // namespace

bool Replica::Ran(const TaskSummary& task) const {
  return task.id == status.task_id() ||
         (task.has_ended() && !shares_host && task.host == status.host());
}

absl::StatusOr<answers::ReplicaList> FetchReplicas(Session& session,
                                                   const std::string& id) {
  return session.AskMarathon<answers::ReplicaList>(
      {.target = "/v2/quorate/replicas" + client::IdPath(id)});
}

std::optional<Replica> FindReplica(Session& session, const std::string& word) {
  const size_t dash = word.find_last_not_of("0123456789");
  if (dash == word.npos || dash == 0 || dash + 1 == word.size() ||
      word[dash] != '-' || word[dash + 1] == '0' || !MayBeApp(word) ||
      session.FindMarathon() == nullptr ||
      !absl::IsNotFound(FindWorkload(session, word).status()))
    return std::nullopt;
  const auto app = FindWorkload(session, word.substr(0, dash));
  if (!app.ok() || app->is_job()) return std::nullopt;
  const auto list = FetchReplicas(session, app->id);
  if (!list.ok()) return std::nullopt;
  const auto found = std::ranges::find(
      list->replicas(), app->id + word.substr(dash), &answers::Replica::name);
  if (found == list->replicas().end()) return std::nullopt;
  return Replica{*found, app->id,
                 std::ranges::count(list->replicas(), found->host(),
                                    &answers::Replica::host) > 1};
}

std::string ServiceIfReplica(Session& session, const std::string& word) {
  const std::optional<Replica> replica = FindReplica(session, word);
  return replica ? replica->service : word;
}

void FailIfReplica(Session& session, const std::string& word) {
  const std::optional<Replica> replica = FindReplica(session, word);
  if (!replica) return;
  session.Fail(Printable(
      absl::StrCat(replica->status.name(),
                   " is one replica, and this command acts on all of them; "
                   "write ",
                   replica->service,
                   ". 'mesos restart' and 'mesos replace' take a replica")));
}

void Services::Add(const answers::Project& project) {
  for (const std::string& id : project.services()) {
    const auto job =
        std::ranges::find(project.jobs(), id, &answers::ProjectJob::service);
    names.push_back(job == project.jobs().end() ? id
                                                : kJobPrefix + job->name());
  }
}

bool Services::Includes(const TaskSummary& task) const {
  const auto [first, end] = replicas.equal_range(OriginOf(task.id).owner);
  return first == end || std::any_of(first, end, [&](const auto& each) {
           return each.second.Ran(task);
         });
}

Services FindServices(Session& session, const std::vector<std::string>& words) {
  Services all;
  std::vector<Replica> replicas;
  const auto workloads = FindWorkloads(session, words);
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (const auto& found = workloads[i]; found.ok()) {
      all.names.push_back(RunsOf(session, *found).FullName());
    } else if (const auto replica = FindReplica(session, word)) {
      replicas.push_back(*replica);
    } else {
      all.Add(FindProjectInstead(session, word, found.status()));
    }
  }
  std::set<std::string> names(all.names.begin(), all.names.end());
  for (const Replica& each : replicas) {
    if (std::ranges::count(all.names, each.service) > 0) continue;
    names.insert(each.service);
    all.replicas.emplace(each.service, each);
  }
  all.names.assign(names.begin(), names.end());
  return all;
}

std::string ExpandVolumeName(Session& session, const std::string& word) {
  const std::string as_written = marathon::ResolveId(word);
  if (word.find('/') != word.npos || !marathon::ValidateId(as_written).ok())
    return word;
  const auto project = LocalProject(session.shell());
  if (!project || project->name.empty()) return word;
  std::string id;
  if (project->root["volumes"].members.contains(word)) {
    const std::string& name = project->root["volumes"][word]["name"].text;
    id = compose::ClusterPath(
        project->name,
        name.empty() ? absl::StrCat(project->name, "_", word) : name);
  } else if (project->root["services"].members.contains(word)) {
    id = compose::AppId(project->name, word);
  }
  if (id.empty() || !marathon::ValidateId(id).ok() ||
      HasVolumesAt(session, as_written) || !HasVolumesAt(session, id))
    return word;
  if (MayMeanAbsentVolume(session)) {
    session.Note(Printable(absl::StrCat("in a script, '", word, "' means ",
                                        as_written, " here; write ", id,
                                        " for that of this project")));
    return word;
  }
  session.Note(Printable(absl::StrCat("'", word, "' is ", id)));
  return id;
}

}  // namespace quorate::cli::commands
