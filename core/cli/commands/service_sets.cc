#include "core/cli/commands/service_sets.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/deploy/lines.h"
#include "core/definitions/compose/cluster_state.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/object.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/causes.h"

namespace quorate::cli::commands {
namespace {

// Leaves out the variables whose values this shell lacks, and those that the
// translation fills in.
bool HasOtherVariables(const compose::Node& environment,
                       const compose::DeployedApp& deployed) {
  for (const auto& [name, value] : environment.members) {
    if (value.is_null() || !value.unset.empty() ||
        absl::StrContains(value.text, "{{"))
      continue;
    if (!deployed.env.contains(name) ||
        deployed.env.at(name).AsString() != value.text)
      return true;
  }
  return std::ranges::any_of(deployed.env, [&](const auto& each) {
    return !environment.members.contains(each.first);
  });
}

// No value if the project was deployed from other files than those of `local`.
std::optional<std::vector<std::string>> EditedFiles(
    const compose::Project& local, const answers::Project& deployed) {
  const auto current =
      std::ranges::find(deployed.versions(), deployed.version(),
                        &answers::ProjectVersion::version);
  if (current == deployed.versions().end() ||
      !std::ranges::equal(current->files(), local.texts, {},
                          &answers::ProjectFile::path,
                          &std::pair<std::string, std::string>::first))
    return std::nullopt;
  std::vector<std::string> edited;
  for (int i = 0; i < current->files_size(); ++i) {
    if (current->files(i).content() != local.texts[i].second)
      edited.push_back(local.texts[i].first);
  }
  return edited;
}

}  // namespace

std::vector<Workload> FindServiceSet(Session& session,
                                     const std::vector<std::string>& words) {
  std::vector<Workload> services;
  for (Workload& app : FindApps(session, words)) {
    if (std::ranges::count(services, app.id, &Workload::id) > 0)
      session.Fail(
          Printable(app.id + " is named twice; name each service once"));
    if (words.size() > 1 &&
        (app.is_pod() ||
         (!services.empty() && marathon::ParentId(app.id) !=
                                   marathon::ParentId(services.front().id))))
      session.Fail(
          Printable("several names must be services of one project; give " +
                    app.id + " a command of its own"));
    services.push_back(std::move(app));
  }
  return services;
}

std::vector<std::string> IdsOfServices(const std::vector<Workload>& services) {
  std::vector<std::string> ids;
  ids.reserve(services.size());
  for (const Workload& each : services) ids.push_back(each.id);
  return ids;
}

void RequireComposeServices(Session& session,
                            const std::vector<std::string>& ids,
                            const std::string& remedy) {
  const auto project =
      FindProject(session, std::string(marathon::ParentId(ids.front())));
  if (!absl::IsNotFound(project.status())) session.Check(project);
  for (const std::string& id : ids) {
    if (!project.ok() || std::ranges::count(project->services(), id) == 0)
      session.Because({client::kNotFoundCode})
          .Fail(Printable(absl::StrCat(
              id, " is not a service of a Compose project; ", remedy)));
  }
}

void AddServiceList(Session& session, const std::string& project,
                    const char* key, const std::vector<std::string>& names,
                    DefinitionFile& request) {
  if (names.size() > 1) {
    const auto list = session.Check(session.AskMarathon<answers::ProjectList>(
        {.target = answers::kProjectsPath + client::IdPath(project)}));
    if (std::ranges::count(list.features(), answers::kListsInBodyFeature) > 0) {
      request.body = marathon::ObjectText(
          [&](marathon::ObjectWriter& out) { out.Put(key, names); });
      return;
    }
  }
  for (const std::string& name : names)
    absl::StrAppend(&request.target, key, "=", http::PercentEncode(name), "&");
}

DefinitionFile RequestForServices(Session& session,
                                  const std::vector<std::string>& ids,
                                  const char* verb,
                                  const DeployOptions& options) {
  const std::string project(marathon::ParentId(ids.front()));
  DefinitionFile request = {
      absl::StrCat(answers::kProjectsPath, client::IdPath(project), "::", verb,
                   QueryOfVerifiedRoute(options)),
      "", ids, "POST"};
  std::vector<std::string> names;
  names.reserve(ids.size());
  for (const std::string& id : ids) names.push_back(compose::BaseName(id));
  AddServiceList(session, project, "service", names, request);
  return request;
}

DefinitionFile RequestToScale(const std::map<std::string, int64_t>& instances) {
  DefinitionFile request = {.target = "/v2/apps?", .method = "PATCH"};
  json::Value::Array apps;
  for (const auto& [id, count] : instances) {
    request.ids.push_back(id);
    apps.emplace_back(json::Value::Object{{"id", json::Value(id)},
                                          {"instances", json::Value(count)}});
  }
  request.body = json::ToText(json::Value(std::move(apps)));
  return request;
}

// The restart itself reports a server that does not answer.
void NoteUndeployedEdits(Session& session,
                         const std::vector<std::string>& ids) {
  const auto local = LocalProject(session.shell());
  if (!local || ids.empty()) return;
  const std::string id = "/" + compose::IdSegment(local->name);
  if (marathon::ParentId(ids.front()) != id) return;
  const auto project = FindProject(session, id, "?embed=files");
  const auto group = session.AskMarathon<compose::DeployedProject>(
      {.target = "/v2/groups" + id});
  if (!project.ok() || !group.ok()) return;
  const auto files = EditedFiles(*local, *project);
  if (!files) return;
  std::vector<std::string> services;
  for (const std::string& name : local->selected) {
    const compose::DeployedApp* app =
        group->Find(compose::AppId(local->name, name));
    if (app != nullptr && std::ranges::count(ids, app->id) > 0 &&
        HasOtherVariables(local->root["services"][name]["environment"], *app))
      services.push_back(name);
  }
  if (files->empty() && services.empty()) return;
  session.Note(Printable(absl::StrCat(
      "note: ",
      files->empty() ? "the variables of " + SomeOf(services) : SomeOf(*files),
      files->size() == 1 ? " differs" : " differ",
      " from what is deployed; a restart reads no file, and 'mesos deploy' "
      "does")));
}

}  // namespace quorate::cli::commands
