#include "core/cli/commands/down_command.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/names.h"
#include "core/definitions/compose/cluster_state.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/replicas.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::commands {
namespace {

constexpr char kDownUsage[] = R"(usage: mesos down [flags] [PROJECT]
example: mesos down shop

Deletes all services of a Compose project, by default that of this directory,
and forgets its versions. Its volumes stay.

  -v, --volumes     also deletes the volumes below /PROJECT that the file of
                    this directory declares, and the anonymous ones. 'mesos
                    volume restore' brings them back, by default for a week
)";

// An agent's count of a volume's users is some seconds old.
constexpr int kMaxPollsForIdleVolumes = 60;

// Docker also keeps external volumes, and the directories that are mounted.
bool IsOwnVolume(const compose::Project& project, const std::string& volume) {
  for (const auto& [key, entry] : project.root["volumes"].members) {
    if (!entry["external"].is_null() && entry["external"].text != "false")
      continue;
    if (compose::IsPathOfVolume(project,
                                entry["name"].is_text()
                                    ? entry["name"].text
                                    : absl::StrCat(project.name, "_", key),
                                volume))
      return true;
  }
  return compose::BaseName(volume) != "host.anchor" &&
         std::ranges::any_of(
             project.root["services"].members, [&](const auto& service) {
               return marathon::ParentId(volume) ==
                      compose::AppId(project.name, service.first);
             });
}

void DeleteProjectVolumes(Session& session, const compose::Project& project,
                          const std::string& id, bool dry_run) {
  std::vector<answers::Volume> volumes;
  for (int poll = 0; poll < kMaxPollsForIdleVolumes; ++poll) {
    const auto list = session.Check(session.AskMarathon<answers::VolumeList>(
        {.target = "/v2/quorate/volumes"}));
    volumes = answers::ToVector(list.volumes());
    std::erase_if(volumes, [&](const auto& each) {
      return !each.name().starts_with(id + "/") || each.state() == "deleted";
    });
    if (dry_run ||
        std::ranges::count(volumes, "in-use", &answers::Volume::state) == 0)
      break;
    session.Sleep(Deployer::kPollInterval);
  }
  std::set<std::string> names;
  for (const answers::Volume& volume : volumes) names.insert(volume.name());
  for (const std::string& name : names) {
    const bool is_own = IsOwnVolume(project, name);
    session.Progress(
        Printable((is_own ? "delete volume " : "keep volume ") + name));
    if (!is_own || dry_run) continue;
    session.Check(
        session.Marathon({.method = "DELETE",
                          .target = "/v2/quorate/named-volumes" +
                                    client::IdPath(name) + "?keep=true"}));
  }
}

// Returns false if the project is not deployed.
bool CheckOnlyServices(Session& session, const std::string& id) {
  const auto group = session.AskMarathon<compose::DeployedProject>(
      {.target = "/v2/groups" + client::IdPath(id)});
  if (absl::IsNotFound(group.status())) return false;
  session.Check(group);
  const auto all = session.Check(session.AskMarathon<answers::AppList>(
      {.target = "/v2/quorate/apps" + client::IdPath(id)}));
  for (const answers::AppSummary& app : all.apps()) {
    const compose::DeployedApp* service = group->Find(app.id());
    if (app.kind().empty() || app.id() == id + wire::kFollowerSuffix ||
        (service != nullptr && !service->origin.empty()))
      continue;
    session.Fail(Printable(
        absl::StrCat(app.id(), " is not a Compose service; ",
                     problems::Advice(problems::Remedy::kDeleteGroup, id),
                     " deletes it too")));
  }
  return true;
}

// The deployment that is still stopping the instances of a deleted project, as
// after an interrupted command. Empty if there is none.
std::string RunningDeletionOf(Session& session, const std::string& id) {
  const auto all = session.AskMarathon<answers::AppList>(
      {.target = "/v2/quorate/apps" + client::IdPath(id)});
  if (absl::IsNotFound(all.status())) return "";
  session.Check(all);
  for (const answers::AppSummary& app : all->apps()) {
    if (app.kind().empty() && !app.deployment_id().empty())
      return app.deployment_id();
  }
  return "";
}

}  // namespace

void TakeProjectDown(Session& session) {
  ChangeFlags flags(session);
  bool with_volumes = false;
  bool remove_orphans = true;
  session.AddFlag(&with_volumes, "volumes");
  session.AddFlag(&remove_orphans, "remove_orphans");
  const auto words =
      session.Parse({ChangeFlags::Usage(kDownUsage).c_str(), 0, 1});
  const DeployOptions& options = flags.options();
  if (!remove_orphans)
    session.FailUsage("all services of the project are deleted");
  const std::string word = NameOrLocalProject(session, words);
  const std::string id = "/" + compose::IdSegment(word);
  if (id == "/" || word.find('/', 1) != word.npos ||
      ExpandServiceName(session, word) != word)
    session.FailUsage(
        "this takes a project, such as /shop; 'mesos delete' takes a service");
  const auto local = LocalProject(session.shell());
  if (with_volumes &&
      (!local || "/" + compose::IdSegment(local->name) != id || options.detach))
    session.FailUsage(
        "--volumes works only in the project's directory, and without "
        "--detach; or use 'mesos volume delete'");
  DeployResult result = {.message = id + " is not deployed"};
  const bool deletes_volumes = with_volumes && !options.dry_run;
  const std::string remainder = absl::StrCat(
      "the volumes of ", id,
      " are not all deleted yet; repeat this command to delete them");
  if (deletes_volumes) session.SetRemainingWork(remainder);
  if (CheckOnlyServices(session, id)) {
    result = RunDeployment(
        session, {"/v2/groups" + id + "?", "", {id}, "DELETE"}, options);
  } else if (!words.empty() && !with_volumes) {
    session.Because({client::kNotFoundCode})
        .Fail(result.message + "; 'mesos projects' lists the projects");
  } else if (deletes_volumes) {
    DeployOptions following = options;
    following.follow = RunningDeletionOf(session, id);
    if (!following.follow.empty())
      result = RunDeployment(session, {}, following);
  }
  if (with_volumes && result.kind == DeployResult::Kind::kSucceeded)
    DeleteProjectVolumes(session, *local, id, options.dry_run);
  session.SetRemainingWork("");
  if (deletes_volumes && result.kind != DeployResult::Kind::kSucceeded)
    session.Note(remainder);
  ExitWith(session, result);
}

}  // namespace quorate::cli::commands
