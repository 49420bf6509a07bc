#include "core/cli/commands/compose_deploy.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/checkout_checks.h"
#include "core/cli/commands/compose_lookups.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/marathon_port.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/project_commands.h"
#include "core/definitions/compose/long_syntax.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/object.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/credentials.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/volumes/import.h"

namespace quorate::cli::commands {
namespace {

// A script goes on, since every upgrade drops the files outside volumes.
void ConfirmEmptiedPaths(Session& session, const std::set<std::string>& paths,
                         bool dry_run) {
  for (const std::string& path : paths) {
    session.Progress(Printable(absl::StrCat(
        "warning: ", path,
        " becomes a volume, without the files that the running "
        "instance has there",
        problems::AdviceUnless({},
                               "; if its host is up, save them first with $",
                               problems::Remedy::kSaveFiles, path))));
  }
  if (!paths.empty() && !dry_run &&
      !session.shell().Confirm("Go on without those files?").value_or(true))
    session.Fail("nothing was changed");
}

// `mesos deploy $EMPTY` must not put compose.yaml in the place of prod.yaml.
void RequireSameFiles(Session& session, const compose::Project& project) {
  const auto found = FindProject(session, project.name, "?embed=files");
  if (absl::IsNotFound(found.status())) return;
  const answers::Project deployed = session.Check(found);
  const auto current =
      std::ranges::find(deployed.versions(), deployed.version(),
                        &answers::ProjectVersion::version);
  if (current == deployed.versions().end()) return;
  std::set<std::string> before, now;
  for (const answers::ProjectFile& file : current->files())
    before.insert(file.path());
  for (const auto& [path, text] : project.texts) now.insert(path);
  if (before == now) return;
  const std::string change = Printable(absl::StrCat(
      deployed.id(), " was deployed from ",
      before.empty() ? "unknown files" : absl::StrJoin(before, ", "),
      ", and this directory has ", absl::StrJoin(now, ", ")));
  if (session.shell().Confirm(change + ". Deploy that?") != true)
    session.FailUsage(change + "; name the files, or write 'mesos deploy .'");
}

void WriteComposeFiles(Session& session, const compose::Project& project,
                       marathon::ObjectWriter& out) {
  size_t bytes = 0;
  for (const auto& [path, text] : project.texts)
    bytes += path.size() + text.size();
  if (bytes > compose::kMaxComposeFileBytes)
    return session.Progress(
        "warning: the Compose files exceed 1 MiB in all, so the version does "
        "not keep them");
  out.PutEach("files", project.texts,
              [](const auto& file, marathon::ObjectWriter& item) {
                item.Put("path", file.first).Put("content", file.second);
              });
}

absl::StatusOr<json::Value> AskThroughFailover(Session& session,
                                               const http::Request& question) {
  const io::Instant deadline = session.clock().Now() + Deployer::kMaxOutage;
  for (;; session.Sleep(Deployer::kPollInterval)) {
    auto answer = session.MasterJson(question);
    if (!absl::IsUnavailable(answer.status()) ||
        session.clock().Now() >= deadline)
      return answer;
  }
}

std::vector<std::string> BuiltServices(
    const compose::Translation& translation) {
  std::vector<std::string> ids;
  for (const json::Value& app : translation.apps) {
    if (translation.built_images.contains(
            std::string(app["container"]["docker"]["image"].AsString())))
      ids.emplace_back(app["id"].AsString());
  }
  return ids;
}

// A Marathon of 3.5 takes these lists only in the URL, where about 45 fit.
std::string QueryOfOrigins(const std::vector<std::string>& built,
                           const std::map<std::string, std::string>& sources) {
  std::string query;
  for (const std::string& id : built)
    absl::StrAppend(&query, "built=", id, "&");
  for (const auto& [id, record] : sources)
    absl::StrAppend(&query, "sources", id, "=", record, "&");
  return query;
}

}  // namespace

const char ComposeDeploy::kUsage[] = R"(
The service web of the project shop is named /shop/web. No volume is ever
deleted.

  --project=NAME          by default the file's 'name', or its directory's
  --env-file=PATH         replaces .env; may be repeated
  --compose-profile=NAME  also deploys this profile's services; may be repeated
  --service=NAME          deploys only this service and what it depends on; may
                          be repeated
  --no-deps               leaves out what --service depends on
  --remove-orphans        deletes the services that are no longer in the files
  --replace-volumes       lets a service leave the volume that has its data
  --pull                  upgrades the services whose images' tags have moved
  --skip-docker-socket    leaves out the services that need Docker's socket
  --import=PATH           copies this mounted directory or file into a volume,
                          once, instead of uploading it; may be repeated
  --build                 also builds the services that name an 'image'; the
                          project is then built until --no-build
  --registry=HOST[/PATH]  builds, and pushes there instead of to the masters
  --builder=PROGRAM       buildah or docker; by default the first that exists
  --commit=TEXT           the commit of these files, which the version shows
  --print                 prints the services as JSON, and asks no server

For operators of Mesos: a FILE may instead hold apps, pods, groups and Chronos
jobs in JSON or YAML, which are created or replaced. Any other directory stands
for the .json, .yaml and .yml files below it, and '-' for standard input. Fields
that a definition leaves out return to their defaults, and a group loses the
apps that it does not list. The `files` of an app are uploaded if they have
changed.

  --var=NAME=VALUE  the value of ${var.NAME}; may be repeated
  --replace-root    lets the group "/" delete the apps that it does not list,
                    without asking, and even if its id comes from a variable
)";

ComposeDeploy::ComposeDeploy(Session& session) : session_(session) {
  session.AddFlag(&load_.name, "project");
  session.AddListFlag(&load_.env_files, "env_file");
  session.AddListFlag(&load_.profiles, "compose_profile");
  session.AddListFlag(&load_.services, "service");
  session.AddFlag(&load_.with_dependencies, "deps");
  session.AddFlag(&remove_orphans_, "remove_orphans");
  session.AddFlag(&options_.replace_volumes, "replace_volumes");
  session.AddFlag(&options_.pull, "pull");
  session.AddFlag(&options_.skip_docker_socket, "skip_docker_socket");
  session.AddListFlag(&options_.imported, "import");
  session.AddFlag(&print_, "print");
  session.AddFlag(&commit_, "commit");
  session.AddFlag(&source_request_, "source_request");
}

bool ComposeDeploy::Takes(const std::vector<std::string>& paths) {
  const auto process = session_.shell().LoadOptions();
  const std::string directory = process.ok() ? process->working_directory : "/";
  if (process.ok()) load_.environment = process->environment;
  load_.working_directory = directory;
  for (std::string& path : load_.env_files)
    path = compose::AbsolutePath(directory, path);
  bool has_compose_file = false;
  for (const std::string& word : paths) {
    const std::string path = compose::AbsolutePath(directory, word);
    std::vector<std::string> found =
        compose::FilesOfDirectory(path, files_, load_);
    if (found.empty()) found = {path};
    // A pipe can be read only once.
    has_compose_file |=
        files_.IsRegularFile(found[0]) &&
        compose::IsComposeFile(found[0], files_.Read(found[0]).value_or(""));
    load_.files.insert(load_.files.end(), found.begin(), found.end());
  }
  const bool has_flags =
      !options_.imported.empty() || print_ || !commit_.empty() ||
      options_.pull || options_.skip_docker_socket || remove_orphans_ ||
      options_.replace_volumes || !load_.with_dependencies ||
      !load_.name.empty() || builds_.has_flags() ||
      load_.env_files.size() + load_.profiles.size() + load_.services.size() >
          0;
  if (!has_compose_file && !has_flags) return false;
  session_.Check(process);
  for (std::string& path : options_.imported)
    path = compose::AbsolutePath(directory, path);
  builds_.CheckFlags();
  return true;
}

bool ComposeDeploy::TakesService(const std::string& name) {
  if (print_ || remove_orphans_ || !commit_.empty() ||
      !load_.services.empty() || !options_.imported.empty())
    session_.FailUsage("one of the flags applies only to 'mesos deploy'");
  const auto project = LocalProject(session_.shell());
  load_.with_dependencies = true;
  if (!project || !project->root["services"].members.contains(name)) {
    if (Takes({}))
      session_.FailUsage(
          "the flags for Compose files need a service of this directory");
    return false;
  }
  load_.services = {name};
  builds_.KeepImageOf(name);
  load_.with_dependencies = false;
  return Takes({"."});
}

void ComposeDeploy::FailOnErrors() {
  if (report_.ok()) return;
  for (const std::string& line : report_.warnings())
    session_.Note("warning: " + line);
  session_.Fail(
      absl::StrCat("nothing was changed, because of these problems:\n",
                   absl::StrJoin(report_.errors(), "\n")));
}

void ComposeDeploy::CheckImportsAreMounted() {
  std::set<std::string> mounted;
  for (const std::string& name : project_.selected) {
    for (const compose::Node& mount :
         project_.root["services"][name]["volumes"].items) {
      if (mount[compose::kRelativeMark].is_text() ||
          mount["source"].text.starts_with(project_.directory + "/"))
        mounted.insert(mount["source"].text);
    }
  }
  for (const std::string& path : options_.imported) {
    if (!mounted.contains(path))
      session_.Fail("--import: no service mounts " + Printable(path) +
                    " as a path of the project; correct the path");
  }
}

// A writable directory holds data if its image says so, or if it cannot be an
// upload. Returns whether it has added any to those that the user has named.
bool ComposeDeploy::ChooseImports() {
  std::vector<std::string> chosen;
  for (const auto& [path, covers_volume] : translation_.writable_uploads) {
    if (covers_volume || !files_.Pack(path).ok()) chosen.push_back(path);
  }
  if (chosen.empty()) return false;
  const auto allowed = session_.Marathon(
      {.method = "POST",
       .target = "/v2/quorate/imports/" + compose::IdSegment(project_.name) +
                 "/local.d?dryRun=true",
       .body = "{}"});
  if (client::IsDenied(allowed.status())) return false;
  session_.Check(allowed);
  options_.imported.insert(options_.imported.end(), chosen.begin(),
                           chosen.end());
  return true;
}

// Nothing in a file tells ./uploads from ./html, whose edits each deployment
// must upload. A script gets the upload. Returns whether any was chosen.
bool ComposeDeploy::AskForImports() {
  if (dry_run_ || std::exchange(has_asked_for_imports_, true)) return false;
  const size_t named = options_.imported.size();
  for (const auto& [path, covers_volume] : translation_.writable_uploads) {
    const std::string question =
        Printable(absl::StrCat("Does a service write to ",
                               compose::RelativePath(project_.directory, path),
                               "? Yes copies it into a volume, once; no "
                               "uploads it read-only at each deployment."));
    const std::optional<bool> answer = session_.shell().Confirm(question);
    if (answer == true) options_.imported.push_back(path);
    if (answer)
      session_.Note(
          absl::StrCat("To keep this answer, give the mount 'x-import: ",
                       *answer ? "true" : "false", "'."));
  }
  return options_.imported.size() > named;
}

void ComposeDeploy::InspectCluster() {
  compose::ClusterState& cluster = options_.cluster;
  const auto group = session_.AskMarathon<compose::DeployedProject>(
      {.target = "/v2/groups/" + compose::IdSegment(project_.name)});
  cluster.project.apps.clear();
  if (!absl::IsNotFound(group.status()))
    cluster.project.apps = session_.Check(group).apps;
  const auto volumes = session_.Check(session_.AskMarathon<answers::VolumeList>(
      {.target = "/v2/quorate/volumes"}));
  cluster.volumes.emplace();
  cluster.volume_agents.clear();
  for (const answers::Volume& volume : volumes.volumes()) {
    // An import that has not ended has these two copies, and no data.
    if (volume.reason() == volumes::kAwaitsImport ||
        volume.state() == "incomplete")
      continue;
    cluster.volumes->insert(volume.name());
    if (volume.expires_at().empty())
      cluster.volume_agents[volume.name()] = volume.agent_id();
  }
  if (!project_.root["secrets"].members.empty() ||
      !translation_.secrets.empty()) {
    const auto info = session_.Check(
        session_.AskMarathon<client::MarathonInfo>({.target = "/v2/info"}));
    cluster.stores_secrets =
        std::ranges::count(info.config.features, "secrets") > 0;
  }
  const auto facts = session_.Check(session_.AskMarathon<answers::ProjectList>(
      {.target = absl::StrCat(answers::kProjectsPath, "/",
                              compose::IdSegment(project_.name))}));
  cluster.shared_paths = answers::ToVector(facts.shared_paths());
  takes_lists_in_body_ =
      std::ranges::count(facts.features(), answers::kListsInBodyFeature) > 0;
  cluster.restart_as_written.clear();
  if (!facts.projects().empty()) {
    const auto& ids = facts.projects(0).restart_as_written();
    cluster.restart_as_written.insert(ids.begin(), ids.end());
  }
  if (session_.HasMaster()) {
    InspectMaster();
  } else if (project_.root["secrets"].members.empty()) {
    cluster.stores_secrets = false;  // A private file stays an upload.
  }
}

// The translation warns about what the master does not tell this user.
void ComposeDeploy::InspectMaster() {
  compose::ClusterState& cluster = options_.cluster;
  if (project_.root["secrets"].is_null() &&
      project_.root["configs"].is_null() && translation_.secrets.empty())
    return;
  const auto list = session_.MasterJson({.target = "/secrets"});
  // Masters without logins store no secrets.
  if (!list.ok() && !absl::IsUnavailable(list.status()) &&
      project_.root["secrets"].members.empty())
    cluster.stores_secrets = false;
  if (!list.ok()) return;
  has_keyed_names_ = (*list)["keyed_names"].AsBool();
  cluster.secrets.emplace();
  for (const json::Value& secret : (*list)["secrets"].items())
    cluster.secrets->emplace(secret["name"].AsString());
}

// Returns whether it has got any. A dry run needs no right to the secrets, and
// no master.
bool ComposeDeploy::AskForSecretNames() {
  if (translation_.secrets.empty()) return false;
  // A hash without the masters' key would let a reader test guesses.
  if (print_) {
    for (const auto& [name, value] : translation_.secrets) {
      const std::string stem = name.substr(0, name.rfind('.') + 1);
      options_.secret_names[stem + value] = stem + "xxxxxxxx";
    }
    return true;
  }
  if (!session_.HasMaster()) return false;
  if (!has_keyed_names_ && !dry_run_) {
    const auto list = AskThroughFailover(session_, {.target = "/secrets"});
    if (absl::IsUnavailable(list.status())) session_.Check(list);
    has_keyed_names_ = list.ok() && (*list)["keyed_names"].AsBool();
  }
  bool is_renamed = false;
  for (const auto& [name, value] : translation_.secrets) {
    const std::string stem = name.substr(0, name.rfind('.'));
    const auto [known, is_new] =
        options_.secret_names.try_emplace(absl::StrCat(stem, ".", value), name);
    if (!is_new || !has_keyed_names_.value_or(false)) continue;
    const auto answer = AskThroughFailover(
        session_,
        {.method = "POST", .target = "/secrets/" + stem, .body = value});
    if (!answer.ok() && dry_run_) {
      session_.Note(absl::StrCat(
          "warning: the plan may replace services only because the names of "
          "their secrets are unknown: ",
          answer.status().message()));
      has_keyed_names_ = false;
      continue;
    }
    known->second = std::string(session_.Check(answer)["name"].AsString());
    is_renamed = true;
  }
  return is_renamed;
}

std::vector<Definition> ComposeDeploy::Translate(bool strict, bool dry_run) {
  dry_run_ = dry_run;
  options_.is_followed_commit = !source_request_.empty() && !commit_.empty();
  project_ = compose::LoadProject(load_, files_, report_);
  FailOnErrors();
  const auto usual = compose::DefaultFiles(project_.directory, files_);
  if (usual.size() == 2 && !project_.variables.contains("COMPOSE_FILE") &&
      load_.files == std::vector{usual[0]})
    report_.Warn(project_.root,
                 compose::BaseName(usual[1]) +
                     " is not read; name it too, or deploy the directory");
  if (usual.size() == 2 && load_.files == usual &&
      load_.environment.contains("QUORATE_ORIGIN"))
    session_.Note(absl::StrCat(
        "note: ", compose::BaseName(usual[1]), " is merged into ",
        compose::BaseName(usual[0]),
        "; to leave it out, name the latter with 'mesos follow --path'"));
  if (guesses_files_ && !print_) RequireSameFiles(session_, project_);
  CheckImportsAreMounted();
  options_.origin =
      Printable(absl::StrCat(session_.host().Name(), ":", project_.directory));
  // A follower's directory says nothing to users.
  if (load_.environment.contains("QUORATE_ORIGIN"))
    options_.origin = Printable(load_.environment.at("QUORATE_ORIGIN"));
  if (!print_) InspectCluster();
  builds_.ChooseRegistry(/*is_offline=*/print_);
  std::vector<Definition> definitions = Definitions();
  RequireFetchedInputs(session_, project_, translation_);
  for (const std::string& line : report_.notes())
    session_.Note("note: " + line);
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
  const std::string group = "/" + compose::IdSegment(project_.name);
  const compose::Report earlier = report_;
  const auto translate = [&] {
    report_ = earlier;
    translation_ = compose::Translate(project_, files_, options_, report_);
  };
  translate();
  // Only the translation finds the mounted files that become secrets.
  if (!print_ && project_.root["secrets"].members.empty() &&
      !translation_.secrets.empty()) {
    InspectCluster();
    translate();
  }
  // An image can settle an error, such as a route without a port.
  if (!print_ && !translation_.image_questions.empty()) {
    LookUpImages(session_, group, translation_,
                 dry_run_ && source_request_.empty(), options_);
    if (builds_.RebuildForHosts(translation_)) {
      translate();
      LookUpImages(session_, group, translation_,
                   dry_run_ && source_request_.empty(), options_);
    }
    builds_.BuildLocalNames();
    translate();
  }
  if (!print_ && report_.ok() && !CanPublishUdp(session_, translation_)) {
    options_.cluster.publishes_udp = false;
    translate();
  }
  if (!print_ && report_.ok() && options_.unnamed_outside.empty()) {
    options_.unnamed_outside =
        FindUnnamedOutside(session_, group, translation_);
    if (!options_.unnamed_outside.empty()) translate();
  }
  if (const size_t named = options_.imported.size();
      !print_ && report_.ok() && ChooseImports()) {
    translate();
    // A service that needs several agents may share the directory.
    if (!report_.ok()) options_.imported.resize(named);
    if (!report_.ok()) translate();
  }
  if (!print_ && report_.ok() && AskForImports()) translate();
  if (!print_ && report_.ok() && !translation_.path_questions.empty()) {
    LookUpHostPaths(session_, group, translation_, options_);
    translate();
  }
  if (report_.ok() && AskForSecretNames()) translate();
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
  builds_.Run(translation_, dry_run);
  // A build can take long enough for others to change the project.
  return options_.built.empty() ? Definitions() : TranslateAgain();
}

std::vector<Definition> ComposeDeploy::TranslateAgain() {
  InspectCluster();
  return Definitions();
}

DefinitionFile ComposeDeploy::Request(std::vector<Definition> services,
                                      const DeployOptions& options) {
  ConfirmEmptiedPaths(session_, translation_.emptied_paths, options.dry_run);
  DefinitionFile file;
  translation_.apps.clear();
  for (Definition& service : services) {
    file.ids.push_back(service.name);
    translation_.apps.push_back(std::move(service.value));
  }
  const std::string id = "/" + compose::IdSegment(project_.name);
  const std::string path = answers::kProjectsPath + id;
  moves_marathon_ = MustMoveMarathon(session_, translation_);
  const std::vector<std::string> built = BuiltServices(translation_);
  const auto sources = builds_.SourcesOf(translation_);
  file.target =
      absl::StrCat(path, QueryOfVerifiedRoute(options),
                   "translation=", compose::kTranslationName, "&",
                   takes_lists_in_body_ ? "" : QueryOfOrigins(built, sources),
                   options_.replace_volumes ? "replaceVolumes=true&" : "",
                   moves_marathon_ ? "movesMarathon=true&" : "");
  if (!source_request_.empty())
    absl::StrAppend(&file.target,
                    "sourceRequest=", http::PercentEncode(source_request_),
                    "&");
  if (const auto subject = load_.environment.find("QUORATE_SOURCE_SUBJECT");
      subject != load_.environment.end() && !commit_.empty())
    absl::StrAppend(&file.target,
                    "subject=", http::PercentEncode(subject->second), "&");
  file.body = marathon::ObjectText([&](marathon::ObjectWriter& out) {
    const auto put = [&](const char* key, const auto& names) {
      out.Put(key, std::vector(names.begin(), names.end()));
    };
    out.Key("services").Raw(json::ToText(json::Value(translation_.apps)));
    put("otherServices", translation_.other_services);
    put("optionalServices", translation_.optional_services);
    put("externalVolumes", translation_.external_volumes);
    put("externalSecrets", translation_.external_secrets);
    std::vector<std::string> imported;
    for (const auto& [volume, source] : translation_.imports)
      imported.push_back(volume);
    out.PutIfSet("importedVolumes", imported);
    out.Put("removeOrphans", remove_orphans_);
    out.PutIfSet("commit", commit_);
    WriteComposeFiles(session_, project_, out);
    if (takes_lists_in_body_)
      out.PutIfSet("built", built).PutIfSet("sources", sources);
  });
  return file;
}

bool ComposeDeploy::has_jobs() const {
  return std::ranges::any_of(project_.selected, [this](const auto& name) {
    return project_.root["services"][name].members.contains("x-schedule");
  });
}

void ComposeDeploy::PlacePins() {
  for (const auto& [name, agent_id] : translation_.placed_volumes) {
    session_.Progress("create " + name +
                      " on the agent that has the host paths");
    session_.Check(session_.Marathon(
        {.method = "POST",
         .target = absl::StrCat("/v2/quorate/named-volumes", name,
                                "?agentId=", http::PercentEncode(agent_id))}));
  }
}

std::optional<std::vector<std::string>> ComposeDeploy::Prepare(
    const DefinitionFile& request, const DeployOptions& options,
    const ImportDirectory& import) {
  RequireCommitOnBranch(session_);
  const auto ask_master = [&](const http::Request& question) -> json::Value {
    return session_.Check(AskThroughFailover(session_, question));
  };
  std::set<std::string> missing;
  for (const auto& [name, value] : translation_.secrets) missing.insert(name);
  if (!missing.empty() && options_.cluster.secrets) {
    const json::Value list = ask_master({.target = "/secrets"});
    for (const json::Value& secret : list["secrets"].items()) {
      const std::string name(secret["name"].AsString());
      missing.erase(name);
      if (!secret["automatic"].AsBool()) translation_.secrets.erase(name);
    }
  }
  // Storing a value again keeps the master from collecting it before Marathon
  // has the request.
  const auto store_secrets = [&] {
    for (const auto& [name, value] : translation_.secrets) {
      if (missing.erase(name) > 0) session_.Progress("store secret " + name);
      ask_master({.method = "PUT",
                  .target = "/secrets/" + name + "?automatic=true",
                  .body = value});
    }
  };
  const bool only_renews = !moves_marathon_ && missing.empty() &&
                           translation_.placed_volumes.empty() &&
                           !has_imports();
  std::vector<std::string> warnings;
  if (only_renews && translation_.secrets.empty()) return warnings;
  const DeployResult trial = PreviewSilently(session_, request, options);
  if (trial.kind == DeployResult::Kind::kOutdated) return std::nullopt;
  if (trial.kind == DeployResult::Kind::kError)
    session_.Because(trial.codes).Fail(trial.message);
  if (only_renews && trial.dry_run["changes"].items().empty()) return warnings;
  has_consent_ = HasTwoWriters(trial.dry_run);
  if (has_consent_ && session_.shell().Confirm(
                          absl::StrCat(absl::StrJoin(trial.warnings, "\n"),
                                       "\n", kTwoWritersQuestion)) == false)
    session_.Fail("nothing was changed");
  if (moves_marathon_) warnings.push_back(MoveMarathon(session_));
  store_secrets();
  PlacePins();
  for (const auto& [volume, source] : translation_.imports) {
    if (!import)
      session_.Fail("this program cannot import " + source.directory);
    import({.volume = volume, .to = source.host}, source.directory);
  }
  if (has_imports()) store_secrets();
  return warnings;
}

}  // namespace quorate::cli::commands
