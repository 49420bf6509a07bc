#include "prod/cmd/mesos/deploy_command.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/definitions/definitions.h"
#include "core/cli/deploy/lines.h"
#include "core/cli/setup/encoding.h"
#include "core/cli/table.h"
#include "core/client/jobs.h"
#include "core/client/refusal.h"
#include "core/json/copy.h"
#include "prod/cmd/mesos/compose/compose_deploy.h"
#include "prod/cmd/mesos/deployments.h"
#include "prod/cmd/mesos/local_files.h"

namespace quorate::prod {
namespace {

using cli::DeployOptions;
using cli::DeployResult;

constexpr char kDeployUsage[] = R"(usage: mesos deploy [flags] FILE...

Creates or replaces the apps, pods, groups and Chronos jobs in each FILE, which
holds JSON or YAML. A directory stands for the .json, .yaml and .yml files below
it, and '-' for standard input. Fields that a definition leaves out return to
their defaults, and a group loses the apps that it does not list. The `files` of
an app are uploaded if they have changed.

The command succeeds once the new instances have stayed up. If one fails, the
old ones are kept, and it exits with 3.

  --var=NAME=VALUE  the value of ${var.NAME}; may be repeated
  --strict          refuses a file with a key that would be ignored
  --keep-instances  existing apps and pods keep their numbers of instances
  --replace-root    lets the group "/" delete the apps that it does not list
)";

absl::StatusOr<std::string> ReadDefinitionBytes(const std::string& path) {
  // Marathon's own limit on the body of a request.
  constexpr size_t kMaxFileBytes = 64 << 20;
  std::FILE* file = path == "-" ? stdin : std::fopen(path.c_str(), "rb");
  if (file == nullptr) return absl::NotFoundError(std::strerror(errno));
  std::string text;
  char buffer[1 << 16];
  while (text.size() <= kMaxFileBytes) {
    const size_t size = std::fread(buffer, 1, sizeof(buffer), file);
    if (size == 0) break;
    text.append(buffer, size);
  }
  const int error = std::ferror(file) != 0 ? errno : 0;
  if (file != stdin) std::fclose(file);
  if (error != 0) return absl::DataLossError(std::strerror(error));
  if (text.size() <= kMaxFileBytes) return text;
  return absl::InvalidArgumentError("a file may have at most 64 MiB");
}

// Skips hidden files and directories, such as .git and the locks of editors.
std::vector<std::string> FilesAt(Session& session, const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (path == "-" || !fs::is_directory(path, error)) return {path};
  std::vector<std::string> files;
  for (fs::recursive_directory_iterator entry(path, error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string type =
        absl::AsciiStrToLower(entry->path().extension().string());
    if (entry->path().filename().string().starts_with(".")) {
      entry.disable_recursion_pending();
    } else if (type == ".json" || type == ".yaml" || type == ".yml") {
      files.push_back(entry->path().string());
    }
  }
  if (error) session.Fail(absl::StrCat(path, ": ", error.message()));
  if (files.empty()) session.Fail(path + " has no .json, .yaml or .yml file");
  std::ranges::sort(files);
  return files;
}

// A directory may also hold the JSON and YAML files that its apps upload. Other
// files that cannot be read stay in the list, and are reported later.
std::vector<std::string> DefinitionFilesAt(Session& session,
                                           const std::string& path,
                                           cli::TemplateVariables variables) {
  const std::vector<std::string> all = FilesAt(session, path);
  std::vector<std::string> files = all;
  if (all.size() == 1) return files;
  for (const std::string& file : all) {
    const std::string bytes = ReadDefinitionBytes(file).value_or("");
    if (!absl::StrContains(bytes, "source")) continue;
    auto definitions = cli::ReadDefinitions(file, bytes, variables);
    if (definitions.ok()) RemoveUploadedPaths(*std::move(definitions), files);
  }
  return files;
}

cli::TemplateVariables ParseVariables(Session& session,
                                      const std::vector<std::string>& flags) {
  cli::TemplateVariables variables;
  for (const std::string& flag : flags) {
    const size_t equals = flag.find('=');
    if (equals == 0 || equals == flag.npos) {
      session.FailUsage("--var takes NAME=VALUE");
    }
    if (!cli::DecodeUtf8(flag).ok())
      session.FailUsage("--var must be in UTF-8");
    variables.values[flag.substr(0, equals)] = flag.substr(equals + 1);
  }
  return variables;
}

std::vector<cli::Definition> LoadDefinitions(
    Session& session, const std::vector<std::string>& paths,
    cli::TemplateVariables variables) {
  std::vector<cli::Definition> all;
  for (const std::string& path : paths) {
    for (const std::string& file :
         DefinitionFilesAt(session, path, variables)) {
      const absl::StatusOr<std::string> bytes = ReadDefinitionBytes(file);
      const auto definitions =
          bytes.ok() ? cli::ReadDefinitions(file, *bytes, variables)
                     : bytes.status();
      if (!definitions.ok()) {
        session.Fail(absl::StrCat(cli::Printable(file), ": ",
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

// Like the original, Chronos answers 400 for a job that it does not have.
bool IsUnknownJob(const absl::Status& error) {
  return absl::IsNotFound(error) ||
         (client::HttpStatusOf(error) == 400 &&
          absl::EndsWith(error.message(), " not found"));
}

std::string PreviewReplacement(Session& session, const cli::Definition& job) {
  const auto change =
      session.AskChronos<client::JobChange>({.method = "POST",
                                             .target = "/v1/scheduler/dry-run",
                                             .body = json::ToText(job.value)});
  std::string text = "replace job " + job.name;
  const auto status = client::HttpStatusOf(change.status());
  if (absl::IsNotFound(change.status()) || status == 405 || status == 501)
    return text + " (this Chronos is too old to compare the definitions)";
  if (!change.ok()) {
    session.Fail(absl::StrCat(job.file, ": job ", job.name, ": ",
                              change.status().message()));
  }
  if (change->fields.empty()) return "job " + job.name + " is unchanged";
  for (const client::FieldChange& field : change->fields)
    absl::StrAppend(&text, "\n", cli::FieldChangeLine(field));
  return text;
}

DeployResult DeployJob(Session& session, const cli::Definition& job,
                       bool dry_run) {
  const std::string path = "/v1/scheduler/job/" + http::PercentEncode(job.name);
  const auto before = session.AskChronos<client::Job>({.target = path});
  if (!before.ok() && !IsUnknownJob(before.status())) {
    session.Fail(absl::StrCat(job.file, ": job ", job.name, ": ",
                              before.status().message()));
  }
  DeployResult result;
  if (dry_run) {
    result.message = before.ok() ? PreviewReplacement(session, job)
                                 : "create job " + job.name;
    absl::StrAppend(&result.message, "\ndry run: nothing was changed");
    return result;
  }
  const absl::StatusOr<json::Value> stored = session.Chronos(
      {.method = "POST",
       .target = "/v1/scheduler" + client::As<client::Job>(job.value).Route(),
       .body = json::ToText(job.value)});
  if (!stored.ok()) {
    session.Fail(absl::StrCat(job.file, ": job ", job.name, ": ",
                              stored.status().message()));
  }
  for (const std::string& warning : session.chronos().warnings()) {
    result.warnings.push_back("warning: " + warning);
    session.Progress(result.warnings.back());
  }
  const auto times =
      session.AskChronos<client::DueTimes>({.target = path + "/next?limit=1"});
  if (!times.ok()) {
    session.Note(
        absl::StrCat("the next run is not shown: ", times.status().message()));
  }
  const std::string due = times.ok() && !times->next.empty()
                              ? cli::Printable(times->next.front())
                              : "";
  result.message =
      absl::StrCat("job ", job.name, before.ok() ? " replaced" : " created",
                   due.empty() ? "" : "; next run at ", due);
  return result;
}

// Keeps a definition that Marathon refuses, or a missing Chronos, from leaving
// the work half done.
void CheckAllParts(Session& session, const cli::DeployPlan& plan,
                   bool replace_root) {
  for (const cli::DefinitionFile& file : plan.deployments) {
    Session::Client& client = session.marathon();
    std::optional<cli::Deployer> preview;
    const DeployResult result = session.Await<DeployResult>([&](auto done) {
      preview.emplace(
          session.loop(), client, file,
          DeployOptions{.dry_run = true, .replace_root = replace_root},
          [](const std::string&) {}, done);
    });
    if (result.kind != DeployResult::Kind::kError) continue;
    session.Fail(absl::StrCat(file.ids.size() == 1 ? file.ids[0] + ": " : "",
                              result.message));
  }
  if (!plan.jobs.empty()) {
    session.Check(session.AskChronos<client::JobSummaryList>(
        {.target = "/v1/scheduler/jobs/summary"}));
  }
}

// Stops at the first part that fails.
[[noreturn]] void DeployAll(Session& session, const cli::DeployPlan& plan,
                            const DeployOptions& options,
                            const std::vector<std::string>& warnings) {
  const size_t parts = plan.deployments.size() + plan.jobs.size();
  if (parts > 1 && !options.dry_run)
    CheckAllParts(session, plan, options.replace_root);
  if (parts == 0) ExitWith(session, {.message = "nothing to change"});
  json::Value::Array results;
  bool succeeded = true;
  for (size_t i = 0; i < parts && succeeded; ++i) {
    DeployResult result =
        i < plan.deployments.size()
            ? RunDeployment(session, plan.deployments[i], options)
            : DeployJob(session, plan.jobs[i - plan.deployments.size()],
                        options.dry_run);
    if (i == 0) {
      result.warnings.insert(result.warnings.begin(), warnings.begin(),
                             warnings.end());
    }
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

void Deploy(Session& session) {
  ChangeFlags flags(session);
  ComposeDeploy compose(session);
  std::vector<std::string> variables;
  bool strict = false;
  bool keep_instances = false;
  bool replace_root = false;
  session.AddListFlag(&variables, "var");
  session.AddFlag(&strict, "strict");
  session.AddFlag(&keep_instances, "keep_instances");
  session.AddFlag(&replace_root, "replace_root");
  const std::vector<std::string> paths = session.Parse(
      {(ChangeFlags::Usage(kDeployUsage) + ComposeDeploy::kUsage).c_str(), 1,
       SIZE_MAX});
  DeployOptions options = flags.options();
  options.replace_root = replace_root;
  options.keep_instances = keep_instances;
  const bool is_compose = compose.Takes(paths);
  if (is_compose && !variables.empty())
    session.FailUsage(
        "Compose files take their variables from the shell and .env, and not "
        "from --var");
  std::vector<cli::Definition> definitions =
      is_compose
          ? compose.Translate(strict)
          : LoadDefinitions(session, paths, ParseVariables(session, variables));
  std::vector<std::string> warnings;
  for (const cli::Definition& definition : definitions) {
    for (const std::string& sentence : definition.ignored) {
      warnings.push_back("warning: " + sentence);
      session.Progress(warnings.back());
    }
  }
  if (strict && !warnings.empty()) {
    session.Fail("--strict refuses keys that are ignored; nothing was changed");
  }
  if (is_compose) definitions = compose.Build(options.dry_run);
  options.uploads = PackLocalFiles(session, definitions);
  if (is_compose && !options.dry_run) compose.StoreSecrets();
  DeployAll(session, session.Check(cli::PlanDeploy(std::move(definitions))),
            options, warnings);
}

}  // namespace quorate::prod
