#include "core/cli/commands/deploy_command.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/compose_deploy.h"
#include "core/cli/commands/compose_lookups.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/ending_runs.h"
#include "core/cli/commands/local_files.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/new_sites.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/deploy/definitions.h"
#include "core/cli/deploy/lines.h"
#include "core/definitions/compose/encoding.h"
#include "core/definitions/compose/names.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/credentials.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr char kDeployUsage[] =
    R"(usage: mesos deploy [flags] [[-f] FILE...] [SERVICE...]
example: mesos deploy .
         mesos deploy web -m 'fix the cart'
         mesos deploy -f compose.yaml -f production.yaml --dry-run

Creates or updates the services of a Compose project, by default that of this
directory. Several Compose files are merged in their order. A directory with a
compose.yaml stands for that and its compose.override.yaml. A SERVICE is as for
--service; write ./NAME for a directory that has the name of a service.

The command succeeds once the new instances have stayed up. If one fails, it
returns to the old version and exits with 3. A service that stops first, such as
one that writes to a volume, is down until one of the two versions runs.

A new site that redirects to HTTPS needs its certificate. If that takes longer
than a minute or --wait, the command exits with 3, and the deployment stays.

  -m, --message=TEXT
                    a note that 'mesos history' shows with the new version
  --strict          refuses a file with a key or value that would be ignored
  --keep-instances  existing services keep their numbers of instances
)";

absl::StatusOr<std::string> ReadDefinitionBytes(Session& session,
                                                const std::string& path) {
  // Marathon's own limit on the body of a request.
  constexpr size_t kMaxFileBytes = 64 << 20;
  auto text = session.shell().files().ReadUpTo(
      path == "-" ? std::nullopt : std::optional(path), kMaxFileBytes + 1);
  if (!text.ok() || text->size() <= kMaxFileBytes) return text;
  return absl::InvalidArgumentError("a file may have at most 64 MiB");
}

// Skips hidden files and directories, such as .git and the locks of editors.
std::vector<std::string> FilesAt(Session& session, const std::string& path) {
  const UserFiles& local = session.shell().files();
  const UserFiles::Kind kind = local.KindOf(path);
  if (path == "-" || kind == UserFiles::Kind::kFile ||
      kind == UserFiles::Kind::kMissing)
    return {path};
  std::vector<std::string> files = session.Check(local.List(path));
  std::erase_if(files, [](const std::string& file) {
    const std::string name = absl::AsciiStrToLower(file);
    return !name.ends_with(".json") && !name.ends_with(".yaml") &&
           !name.ends_with(".yml");
  });
  if (files.empty()) session.Fail(path + " has no .json, .yaml or .yml file");
  std::ranges::sort(files);
  return files;
}

// A directory may also hold the JSON and YAML files that its apps upload. Other
// files that cannot be read stay in the list, and are reported later.
std::vector<std::string> DefinitionFilesAt(Session& session,
                                           const std::string& path,
                                           TemplateVariables variables) {
  const std::vector<std::string> all = FilesAt(session, path);
  std::vector<std::string> files = all;
  if (all.size() == 1) return files;
  for (const std::string& file : all) {
    const std::string bytes = ReadDefinitionBytes(session, file).value_or("");
    if (!absl::StrContains(bytes, "source")) continue;
    auto definitions = ReadDefinitions(file, bytes, variables);
    if (definitions.ok())
      RemoveUploadedPaths(session.shell().files(), *std::move(definitions),
                          files);
  }
  return files;
}

TemplateVariables ParseVariables(Session& session,
                                 const std::vector<std::string>& flags) {
  TemplateVariables variables;
  for (const std::string& flag : flags) {
    const size_t equals = flag.find('=');
    if (equals == 0 || equals == flag.npos) {
      session.FailUsage("--var takes NAME=VALUE");
    }
    if (!DecodeUtf8(flag).ok()) session.FailUsage("--var must be in UTF-8");
    variables.values[flag.substr(0, equals)] = flag.substr(equals + 1);
  }
  return variables;
}

std::vector<Definition> LoadDefinitions(Session& session,
                                        const std::vector<std::string>& paths,
                                        TemplateVariables variables) {
  std::vector<Definition> all;
  for (const std::string& path : paths) {
    for (const std::string& file :
         DefinitionFilesAt(session, path, variables)) {
      const absl::StatusOr<std::string> bytes =
          ReadDefinitionBytes(session, file);
      const auto definitions = bytes.ok()
                                   ? ReadDefinitions(file, *bytes, variables)
                                   : bytes.status();
      if (!definitions.ok()) {
        session.Fail(absl::StrCat(Printable(file), ": ",
                                  definitions.status().message()));
      }
      all.insert(all.end(), definitions->begin(), definitions->end());
    }
  }
  for (const auto& [name, value] : variables.values) {
    if (variables.used.contains(name)) continue;
    session.Fail(absl::StrCat("--var=", name,
                              " has no effect, because no file "
                              "has ${var.",
                              name, "}"));
  }
  return all;
}

// A service often has a directory of its name, with its sources. That is a path
// only if it is a project itself.
bool NamesLocalService(Session& session, const std::string& word) {
  const UserFiles& files = session.shell().files();
  const auto project = LocalProject(session.shell());
  if (!project || !project->root["services"].members.contains(word))
    return false;
  const std::string path = compose::AbsolutePath(project->directory, word);
  return files.KindOf(path) != UserFiles::Kind::kFile &&
         compose::DefaultFiles(path, files).empty();
}

bool LooksLikePath(const std::string& word) {
  return word.empty() || word.starts_with('.') || word == "-" ||
         word.find('/') != word.npos || word.ends_with(".yaml") ||
         word.ends_with(".yml") || word.ends_with(".json");
}

std::vector<std::string> ParseDeployPaths(Session& session,
                                          ComposeDeploy& compose) {
  std::vector<std::string> paths;
  session.AddListFlag(&paths, "file");
  session.AddLetter('f', "file");
  session.AddLetter('p', "project");
  const std::vector<std::string> words = session.Parse(
      {(ChangeFlags::Usage(kDeployUsage) + ComposeDeploy::kUsage).c_str(), 0,
       SIZE_MAX});
  const bool has_flags = !paths.empty();
  if (has_flags && (std::ranges::any_of(words, LooksLikePath) ||
                    std::ranges::count(paths, "") > 0))
    session.FailUsage("write -f before each file or before none");
  for (const std::string& word : words) {
    if (has_flags || NamesLocalService(session, word)) {
      compose.Select(word);
    } else {
      paths.push_back(word);
    }
  }
  if (!paths.empty()) return paths;
  if (RequiredNames(session) > 0)
    session.FailUsage(
        "an argument is missing: this directory has no compose.yaml, so name "
        "a FILE");
  compose.GuessesFiles();
  return {"."};
}

void CheckMessage(Session& session, const std::string& message) {
  constexpr size_t kMaxBytes = 200;  // What Marathon keeps.
  if (message.size() > kMaxBytes || message.find('\n') != message.npos ||
      !DecodeUtf8(message).ok())
    session.FailUsage(
        "--message takes one line of at most 200 bytes, in UTF-8");
}

// Chronos checks a new job, and then answers that it has none to compare.
std::string PreviewJob(Session& session, const Definition& job, bool exists) {
  const auto change =
      session.AskChronos<client::JobChange>({.method = "POST",
                                             .target = "/v1/scheduler/dry-run",
                                             .body = json::ToText(job.value)});
  std::string text = (exists ? "replace job " : "create job ") + job.name;
  const auto status = client::HttpStatusOf(change.status());
  if (IsUnknownJob(change.status()) || status == 405 || status == 501)
    return !exists ? text
                   : text + " (this Chronos cannot compare the definitions)";
  if (!change.ok()) {
    session.Because(client::CausesOf(change.status()))
        .Fail(absl::StrCat(job.file, ": job ", job.name, ": ",
                           change.status().message()));
  }
  if (change->fields.empty()) return "job " + job.name + " is unchanged";
  for (const client::FieldChange& field : change->fields)
    absl::StrAppend(&text, "\n", FieldChangeLine(field));
  return text;
}

// Adds the warnings of Chronos' last answer. Only the masters know the secrets,
// and a job's user need not have access to them.
void WarnOfJob(Session& session, const Definition& job, DeployResult& result) {
  std::vector<std::string> warnings = session.chronos().warnings();
  std::set<std::string> missing;
  for (const json::Value& each : job.value["environmentVariables"].items())
    missing.emplace(absl::StripPrefix(each["secret"].AsString(), "/"));
  missing.erase("");
  if (!missing.empty() && session.HasMaster()) {
    const auto list =
        session.AskMaster<client::SecretList>({.target = "/secrets"});
    for (const std::string& name : missing) {
      if (list.ok() &&
          std::ranges::count(list->secrets, name, &client::Secret::name) == 0)
        warnings.push_back(Printable(absl::StrCat(
            "job ", job.name, " cannot start without the secret ", name,
            "; run ",
            problems::Advice(problems::Remedy::kSetMissingSecret, name))));
    }
  }
  for (const std::string& warning : warnings) {
    result.warnings.push_back("warning: " + warning);
    session.Progress(result.warnings.back());
  }
}

DeployResult DeployJob(Session& session, const Definition& job, bool dry_run) {
  const std::string path = "/v1/scheduler/job/" + http::PercentEncode(job.name);
  const auto before = session.AskChronos<client::Job>({.target = path});
  if (!before.ok() && !IsUnknownJob(before.status())) {
    session.Because(client::CausesOf(before.status()))
        .Fail(absl::StrCat(job.file, ": job ", job.name, ": ",
                           before.status().message()));
  }
  DeployResult result;
  if (dry_run) {
    result.message = PreviewJob(session, job, before.ok());
    WarnOfJob(session, job, result);
    absl::StrAppend(&result.message, "\ndry run: nothing was changed");
    return result;
  }
  const absl::StatusOr<json::Value> stored = session.Chronos(
      {.method = "POST",
       .target = "/v1/scheduler" + client::As<client::Job>(job.value).Route(),
       .body = json::ToText(job.value)});
  if (!stored.ok()) {
    session.Because(client::CausesOf(stored.status()))
        .Fail(absl::StrCat(job.file, ": job ", job.name, ": ",
                           stored.status().message()));
  }
  WarnOfJob(session, job, result);
  const auto times =
      session.AskChronos<client::DueTimes>({.target = path + "/next?limit=1"});
  if (!times.ok()) {
    session.Note(
        absl::StrCat("the next run is not shown: ", times.status().message()));
  }
  const std::string due =
      times.ok() && !times->next.empty() ? Printable(times->next.front()) : "";
  result.message =
      absl::StrCat("job ", job.name, before.ok() ? " replaced" : " created",
                   due.empty() ? "" : "; next run at ", due);
  return result;
}

// A shell turns the id "/$UNSET" into "/", which then looks intended.
void ConfirmRootDeletions(Session& session, const DefinitionFile& file,
                          const DeployOptions& options) {
  if (!file.names_root || options.replace_root || options.dry_run) return;
  const DeployResult preview = PreviewSilently(session, file, options);
  if (preview.dry_run.is_null())
    session.Because(preview.codes).Fail(preview.message);
  const auto plan = client::As<client::DryRun>(preview.dry_run);
  std::vector<std::string> deleted;
  for (const client::Change& change : plan.changes) {
    if (change.kind == "delete") deleted.push_back(Printable(change.id));
  }
  if (deleted.empty()) return;
  const std::string question =
      absl::StrCat("The file defines the root group '/', and omits ",
                   absl::StrJoin(deleted, ", "), ".\nDelete what it omits?");
  if (!session.shell().Confirm(question).value_or(true)) {
    session.Fail(
        "nothing was changed; correct the file's id, or add --replace-root");
  }
}

// Keeps a definition that Marathon refuses, or a missing Chronos, from leaving
// the work half done.
void CheckAllParts(Session& session, const DeployPlan& plan,
                   const DeployOptions& options) {
  for (const DefinitionFile& file : plan.deployments) {
    const DeployResult result = PreviewSilently(session, file, options);
    if (result.kind != DeployResult::Kind::kError) continue;
    session.Because(result.codes)
        .Fail(absl::StrCat(file.ids.size() == 1 ? file.ids[0] + ": " : "",
                           result.message));
  }
  if (!plan.jobs.empty()) {
    session.Check(session.AskChronos<client::JobSummaryList>(
        {.target = "/v1/scheduler/jobs/summary"}));
  }
}

// Marathon has no verdict on a taken port while the service is stopped, held
// at its canaries or has a worse problem.
bool HasLostPort(const answers::AppSummary& app, io::Duration waited) {
  constexpr io::Duration kMaxWaitWithoutVerdict = std::chrono::seconds(15);
  return app.verdict().cause() == "port_taken"
             ? HasExpired(app.verdict())
             : waited > kMaxWaitWithoutVerdict;
}

// A deployment ends without a published port that another program holds. This
// follows the verdicts on `apps`, and returns the warning of one that fails.
std::string AwaitPublishedPorts(Session& session, const DefinitionFile& project,
                                std::vector<answers::AppSummary> apps) {
  const io::Instant began = session.clock().Now();
  // The first summaries may be from before Marathon has renewed its deadline.
  for (bool is_first = true;; is_first = false) {
    bool waits = false;
    for (const answers::AppSummary& app : apps) {
      const size_t warning =
          std::ranges::find(app.codes(), "port-taken") - app.codes().begin();
      if (warning >= app.warnings().size() ||
          std::ranges::count(project.ids, app.id()) == 0)
        continue;
      if (!is_first && HasLostPort(app, session.clock().Now() - began))
        return Printable(app.id() + ": " + app.warnings()[warning]);
      waits = true;
    }
    if (!waits) return "";
    session.Sleep(std::chrono::seconds(1));
    apps = answers::ToVector(session
                                 .Check(session.AskMarathon<answers::AppList>(
                                     {.target = "/v2/quorate/apps"}))
                                 .apps());
  }
}

// A deployment that changes no service submits nothing, but its files and its
// commit may be new. This request also renews the deadlines of the verdicts.
// The body has no files if they are too large.
void StoreUnchangedProject(Session& session, const DefinitionFile& project) {
  if (!session.Check(json::Parse(project.body))["files"].is_array()) return;
  const auto stored =
      session.Marathon({.method = "PUT",
                        .target = project.target + "onlyFiles=true",
                        .body = project.body});
  if (!stored.ok())
    session.Note(absl::StrCat("warning: the version keeps its earlier files: ",
                              stored.status().message()));
}

// Returns only if the request is outdated.
void DeployProject(Session& session, const DefinitionFile& project,
                   const DeployOptions& options,
                   const std::vector<std::string>& warnings, bool has_jobs) {
  NewSites sites(session, {project}, options);
  DeployResult result = RunDeployment(session, project, options);
  if (result.kind == DeployResult::Kind::kOutdated) return;
  if (result.kind == DeployResult::Kind::kSucceeded && !options.dry_run &&
      result.deployment_id.empty())
    StoreUnchangedProject(session, project);
  if (has_jobs && result.kind == DeployResult::Kind::kSucceeded &&
      !options.dry_run && !options.detach &&
      !AwaitsItsPromotion(session, result.deployment_id)) {
    if (const std::string obstacle = AwaitProjectJobs(session, project.ids);
        !obstacle.empty()) {
      result.kind = DeployResult::Kind::kFailed;
      result.codes = {client::kUnfinishedCode};
      result.message =
          "the project runs, but a job of it is not scheduled yet.\n" +
          obstacle;
    }
  }
  if (result.kind == DeployResult::Kind::kSucceeded && !options.dry_run &&
      !options.detach) {
    if (const std::string taken =
            AwaitPublishedPorts(session, project, result.apps);
        !taken.empty()) {
      result.kind = DeployResult::Kind::kFailed;
      result.codes = {client::kInUseCode};
      result.message =
          "the project runs, but a published port does not reach it. If Docker "
          "has the port, stop that container, and the cluster takes over.\n" +
          taken;
    }
  }
  sites.AwaitCertificates(result, !result.deployment_id.empty());
  result.warnings.insert(result.warnings.begin(), warnings.begin(),
                         warnings.end());
  ExitWith(session, result);
}

// A translation copies from the deployed services, such as the digests of their
// images. It is therefore made again after a wait for another deployment.
[[noreturn]] void DeployCompose(Session& session, ComposeDeploy& compose,
                                DeployOptions options,
                                std::vector<std::string> warnings,
                                const ImportDirectory& import) {
  for (std::vector<Definition> services = compose.Build(options.dry_run);;
       services = compose.TranslateAgain()) {
    options.uploads = PackLocalFiles(session, services);
    DefinitionFile project = compose.Request(std::move(services), options);
    if (options.queue == true) {
      project.copied_version = "";
      if (!options.began) options.began = session.clock().Now();
    }
    if (!options.dry_run) {
      const auto printed = compose.Prepare(project, options, import);
      if (!printed) continue;
      std::ranges::copy(*printed, std::back_inserter(warnings));
    }
    if (compose.has_consent()) options.confirm = [](auto) { return true; };
    DeployProject(session, project, options, warnings, compose.has_jobs());
  }
}

// Stops at the first part that fails.
[[noreturn]] void DeployAll(Session& session, const DeployPlan& plan,
                            const DeployOptions& options,
                            const std::vector<std::string>& warnings) {
  const size_t parts = plan.deployments.size() + plan.jobs.size();
  if (parts > 1 && !options.dry_run) CheckAllParts(session, plan, options);
  for (const DefinitionFile& file : plan.deployments)
    ConfirmRootDeletions(session, file, options);
  if (parts == 0) ExitWith(session, {.message = "nothing to change"});
  NewSites sites(session, plan.deployments, options);
  json::Value::Array results;
  bool succeeded = true;
  bool has_changed = false;
  for (size_t i = 0; i < parts && succeeded; ++i) {
    session.SetRemainingWork(i + 1 < parts && !options.dry_run
                                 ? "the remaining definitions were not "
                                   "deployed; repeat this command for them"
                                 : "");
    DeployResult result =
        i < plan.deployments.size()
            ? RunDeployment(session, plan.deployments[i], options)
            : DeployJob(session, plan.jobs[i - plan.deployments.size()],
                        options.dry_run);
    if (i == 0) {
      result.warnings.insert(result.warnings.begin(), warnings.begin(),
                             warnings.end());
    }
    has_changed |= !result.deployment_id.empty();
    // A missing certificate must not hold up the other parts.
    if (i + 1 == parts) sites.AwaitCertificates(result, has_changed);
    if (parts == 1) ExitWith(session, result);
    results.push_back(ReportResult(session, result));
    succeeded = result.kind == DeployResult::Kind::kSucceeded;
  }
  if (results.size() < parts) {
    session.Note("the remaining definitions were not deployed");
  }
  session.Show(
      json::Value(json::Value::Object{{"succeeded", json::Value(succeeded)},
                                      {"results", json::Value(results)}}),
      {});
  session.Exit(succeeded ? Session::kOk : Session::kFailed);
}

}  // namespace

void Deploy(Session& session, const ImportDirectory& import) {
  ChangeFlags flags(session);
  ComposeDeploy compose(session);
  std::vector<std::string> variables;
  bool strict = false;
  bool keep_instances = false;
  bool replace_root = false;
  std::string message;
  session.AddFlag(&message, "message");
  session.AddLetter('m', "message");
  session.AddListFlag(&variables, "var");
  session.AddFlag(&strict, "strict");
  session.AddFlag(&keep_instances, "keep_instances");
  session.AddFlag(&replace_root, "replace_root");
  const std::vector<std::string> paths = ParseDeployPaths(session, compose);
  DeployOptions options = flags.options();
  options.replace_root = replace_root;
  options.strict = strict;
  CheckMessage(session, message);
  options.message = message;
  options.keep_instances = keep_instances;
  const bool is_compose = compose.Takes(paths);
  if (is_compose && !variables.empty())
    session.FailUsage(
        "Compose files take their variables from the shell and .env, and not "
        "from --var");
  std::vector<Definition> definitions =
      is_compose
          ? compose.Translate(strict, options.dry_run)
          : LoadDefinitions(session, paths, ParseVariables(session, variables));
  CheckImagesOfJobs(session, definitions);
  std::vector<std::string> warnings;
  for (const Definition& definition : definitions) {
    for (const std::string& sentence : definition.ignored) {
      warnings.push_back("warning: " + sentence);
      session.Progress(warnings.back());
    }
  }
  if (strict && !warnings.empty()) {
    session.Fail("--strict refuses keys that are ignored; nothing was changed");
  }
  if (is_compose) DeployCompose(session, compose, options, warnings, import);
  options.uploads = PackLocalFiles(session, definitions);
  DeployAll(session, session.Check(PlanDeploy(std::move(definitions))), options,
            warnings);
}

}  // namespace quorate::cli::commands
