#include "core/cli/commands/compose_deploy.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/older_marathon.h"
#include "core/cli/compose/names.h"
#include "core/cli/table.h"
#include "core/client/apps.h"
#include "core/client/credentials.h"
#include "core/client/projects.h"
#include "core/client/volumes.h"
#include "core/json/copy.h"
#include "core/marathon/json/object.h"

namespace quorate::cli::commands {

const char ComposeDeploy::kUsage[] = R"(
Compose files are merged in their order. A directory with a compose.yaml stands
for that and its compose.override.yaml. The service web of the project shop
becomes the app /shop/web. No volume is ever deleted.

  --project=NAME          by default the file's 'name', or its directory's
  --env-file=PATH         replaces .env; may be repeated
  --compose-profile=NAME  also deploys this profile's services; may be repeated
  --service=NAME          deploys only this service and what it depends on; may
                          be repeated
  --no-deps               leaves out what --service depends on
  --remove-orphans        deletes the services that are no longer in the files
  --replace-volumes       lets a service leave the volume that has its data
  --registry=HOST[/PATH]  builds images, and pushes them there
  --builder=PROGRAM       buildah or docker; by default the first that exists
  --print                 prints the apps as JSON, without asking the cluster
)";

ComposeDeploy::ComposeDeploy(Session& session) : session_(session) {
  session.AddFlag(&load_.name, "project");
  session.AddListFlag(&load_.env_files, "env_file");
  session.AddListFlag(&load_.profiles, "compose_profile");
  session.AddListFlag(&load_.services, "service");
  session.AddFlag(&load_.with_dependencies, "deps");
  session.AddFlag(&remove_orphans_, "remove_orphans");
  session.AddFlag(&options_.replace_volumes, "replace_volumes");
  session.AddFlag(&options_.registry, "registry");
  session.AddFlag(&builder_, "builder");
  session.AddFlag(&print_, "print");
}

bool ComposeDeploy::Takes(const std::vector<std::string>& paths) {
  const auto process = session_.shell().LoadOptions();
  const std::string directory = process.ok() ? process->working_directory : "/";
  bool has_compose_file = false;
  for (const std::string& word : paths) {
    const std::string path = compose::AbsolutePath(directory, word);
    std::vector<std::string> found = compose::DefaultFiles(path, files_);
    if (found.empty()) found = {path};
    // A pipe can be read only once.
    has_compose_file |=
        files_.IsRegularFile(found[0]) &&
        compose::IsComposeFile(found[0], files_.Read(found[0]).value_or(""));
    load_.files.insert(load_.files.end(), found.begin(), found.end());
  }
  const bool has_flags =
      print_ || remove_orphans_ || options_.replace_volumes ||
      !load_.with_dependencies ||
      !(load_.name + options_.registry + builder_).empty() ||
      load_.env_files.size() + load_.profiles.size() + load_.services.size() >
          0;
  if (!has_compose_file && !has_flags) return false;
  load_.environment = session_.Check(process).environment;
  load_.working_directory = directory;
  for (std::string& path : load_.env_files)
    path = compose::AbsolutePath(directory, path);
  // Without a host, the images would go to Docker Hub.
  std::string& registry = options_.registry;
  while (registry.ends_with('/')) registry.pop_back();
  const std::string host = compose::Cut(registry, "/").first;
  if (!registry.empty() && host != "localhost" &&
      (host.find_first_of(".:") == host.npos || host.ends_with(':') ||
       host.starts_with('-'))) {
    session_.FailUsage(
        "--registry takes HOST[:PORT][/PATH], such as "
        "registry.example.com/team");
  }
  return true;
}

void ComposeDeploy::FailOnErrors() {
  if (report_.ok()) return;
  for (const std::string& line : report_.warnings())
    session_.Note("warning: " + line);
  session_.Fail(
      absl::StrCat("nothing was changed, because of these problems:\n",
                   absl::StrJoin(report_.errors(), "\n")));
}

void ComposeDeploy::InspectCluster() {
  compose::ClusterState& cluster = options_.cluster;
  const auto group = session_.AskMarathon<compose::DeployedProject>(
      {.target = "/v2/groups/" + compose::IdSegment(project_.name)});
  if (!absl::IsNotFound(group.status()))
    cluster.project.apps = session_.Check(group).apps;
  const auto volumes = session_.Check(session_.AskMarathon<client::VolumeList>(
      {.target = "/v2/quorate/volumes"}));
  cluster.volumes.emplace();
  for (const client::VolumeRecord& volume : volumes.volumes)
    cluster.volumes->insert(volume.name);
  if (!project_.root["secrets"].members.empty()) {
    const auto info = session_.Check(
        session_.AskMarathon<client::MarathonInfo>({.target = "/v2/info"}));
    cluster.stores_secrets =
        std::ranges::count(info.config.features, "secrets") > 0;
  }
  if (session_.HasMaster()) InspectMaster();
}

// The translation warns about what the master does not tell this user.
void ComposeDeploy::InspectMaster() {
  compose::ClusterState& cluster = options_.cluster;
  if (project_.root["secrets"].is_null() && project_.root["configs"].is_null())
    return;
  const auto list =
      session_.AskMaster<client::SecretList>({.target = "/secrets"});
  if (!list.ok()) return;
  cluster.secrets.emplace();
  for (const client::Secret& secret : list->secrets)
    cluster.secrets->insert(secret.name);
}

std::vector<Definition> ComposeDeploy::Translate(bool strict) {
  project_ = compose::LoadProject(load_, files_, report_);
  FailOnErrors();
  const auto usual = compose::DefaultFiles(project_.directory, files_);
  if (usual.size() == 2 && load_.files == std::vector{usual[0]})
    report_.Warn(project_.root,
                 compose::BaseName(usual[1]) +
                     " is not read; name it too, or deploy the directory");
  options_.origin = Printable(
      absl::StrCat(session_.shell().HostName(), ":", project_.directory));
  if (!print_) InspectCluster();
  std::vector<Definition> definitions = Definitions();
  definitions.front().ignored = report_.warnings();
  if (!print_) return definitions;
  for (const std::string& line : report_.warnings())
    session_.Note("warning: " + line);
  if (strict && !report_.warnings().empty())
    session_.Fail("--strict refuses files with warnings");
  std::vector<std::string> lines;
  lines.reserve(definitions.size());
  for (const Definition& app : definitions)
    lines.push_back(json::ToText(app.value));
  session_.Print(absl::StrCat("[", absl::StrJoin(lines, ",\n "), "]"));
  session_.Exit(Session::kOk);
}

std::vector<Definition> ComposeDeploy::Definitions() {
  translation_ = compose::Translate(project_, files_, options_, report_);
  FailOnErrors();
  const auto define = [&](Definition::Kind kind, const json::Value& value) {
    return Definition{kind, std::string(value["id"].AsString()),
                      load_.files.front(), value};
  };
  std::vector<Definition> apps;
  apps.reserve(translation_.apps.size());
  for (const json::Value& app : translation_.apps)
    apps.push_back(define(Definition::Kind::kApp, app));
  return apps;
}

std::vector<Definition> ComposeDeploy::Build(bool dry_run) {
  for (const auto& [repository, build] : translation_.builds) {
    session_.Progress((dry_run ? "would build and push " : "build and push ") +
                      repository);
    for (const compose::DeployedApp& app : options_.cluster.project.apps) {
      if (app.image.starts_with(repository + "@"))
        options_.built[repository] = app.image;
    }
    if (dry_run) continue;
    const auto image =
        session_.shell().BuildAndPush(builder_, repository, build);
    if (!image.ok())
      session_.Fail(absl::StrCat("cannot build ", repository, ": ",
                                 image.status().message()));
    options_.built[repository] = *image;
  }
  // A build can take long enough for others to change the project.
  if (!options_.built.empty()) InspectCluster();
  return Definitions();
}

DefinitionFile ComposeDeploy::Request(std::vector<Definition> services,
                                      const DeployOptions& options) {
  DefinitionFile file;
  translation_.apps.clear();
  for (Definition& service : services) {
    file.ids.push_back(service.name);
    translation_.apps.push_back(std::move(service.value));
  }
  const std::string id = "/" + compose::IdSegment(project_.name);
  const std::string path = client::ProjectList::kPath + id;
  const auto stored = session_.Marathon({.target = path});
  if (absl::IsNotFound(stored.status()))
    return ProjectAsApps(session_, id, translation_, options_, remove_orphans_);
  session_.Check(stored);
  file.target =
      absl::StrCat(path, QueryOfVerifiedRoute(options),
                   options_.replace_volumes ? "replaceVolumes=true&" : "");
  file.body = marathon::ObjectText([&](marathon::ObjectWriter& out) {
    const auto put = [&](const char* key, const auto& names) {
      out.Put(key, std::vector(names.begin(), names.end()));
    };
    out.Key("services").Raw(json::ToText(json::Value(translation_.apps)));
    put("otherServices", translation_.other_services);
    put("optionalServices", translation_.optional_services);
    put("externalVolumes", translation_.external_volumes);
    put("externalSecrets", translation_.external_secrets);
    out.Put("removeOrphans", remove_orphans_);
  });
  return file;
}

void ComposeDeploy::StoreSecrets() {
  for (const auto& [name, value] : translation_.secrets) {
    if (options_.cluster.secrets && options_.cluster.secrets->contains(name))
      continue;
    session_.Progress("store secret " + name);
    session_.Check(session_.MasterJson(
        {.method = "PUT", .target = "/secrets/" + name, .body = value}));
  }
}

}  // namespace quorate::cli::commands
