#include "sim/simulate/compose_project.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/cli/deploy/app_files.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/translate.h"
#include "core/definitions/json/object.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/decode.h"
#include "io/status_macros.h"

namespace quorate::whatif {
namespace {

namespace compose = cli::compose;

absl::Status StatusOfReport(const compose::Report& report) {
  if (report.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrJoin(report.errors(), "\n"));
}

absl::StatusOr<compose::TranslateOptions> OptionsFor(
    const compose::Project& project, const std::string& group,
    const ComposeProject::AskMarathon& ask) {
  compose::TranslateOptions options = {.origin = "simulation"};
  const auto deployed =
      client::Decode<compose::DeployedProject>(ask("/v2/groups" + group));
  if (!absl::IsNotFound(deployed.status())) RETURN_IF_ERROR(deployed.status());
  if (deployed.ok()) options.cluster.project.apps = deployed->apps;
  // A rehearsal may be made on any machine.
  for (const compose::DeployedApp& app : options.cluster.project.apps) {
    if (!app.origin.empty()) options.origin = app.origin;
  }
  ASSIGN_OR_RETURN(const auto list, client::Decode<answers::VolumeList>(
                                        ask("/v2/quorate/volumes")));
  options.cluster.volumes.emplace();
  for (const answers::Volume& volume : list.volumes()) {
    options.cluster.volumes->insert(volume.name());
    options.cluster.volume_agents[volume.name()] = volume.agent_id();
  }
  for (const auto& [name, service] : project.root["services"].members) {
    if (!service["build"].is_null() && service["image"].is_null())
      options.registry = "registry.invalid";
  }
  return options;
}

}  // namespace

compose::Files::Kind ComposeProject::KindOf(const std::string& path) const {
  const absl::Status read = Read(path).status();
  if (read.ok()) return Kind::kFile;
  return absl::IsFailedPrecondition(read) ? Kind::kDirectory : Kind::kMissing;
}

absl::StatusOr<std::string> ComposeProject::Read(
    const std::string& path) const {
  return read_file_(compose::RelativePath(options_.working_directory, path));
}

absl::StatusOr<bool> ComposeProject::Load(
    const std::vector<std::string>& paths) {
  bool has_compose_file = false;
  for (const std::string& each : paths) {
    const std::string path =
        compose::AbsolutePath(options_.working_directory, each);
    std::vector<std::string> found;
    if (KindOf(path) == Kind::kDirectory)
      found = compose::FilesOfDirectory(path, *this, options_);
    if (found.empty()) found = {path};
    has_compose_file |=
        compose::IsComposeFile(found[0], Read(found[0]).value_or(""));
    options_.files.insert(options_.files.end(), found.begin(), found.end());
  }
  if (!has_compose_file) return false;
  compose::Report report;
  project_ = compose::LoadProject(options_, *this, report);
  RETURN_IF_ERROR(StatusOfReport(report));
  return true;
}

absl::StatusOr<cli::DefinitionFile> ComposeProject::Request(
    const AskMarathon& ask, std::map<std::string, std::string>& uploads) const {
  const std::string group = "/" + compose::IdSegment(project_.name);
  ASSIGN_OR_RETURN(const compose::TranslateOptions options,
                   OptionsFor(project_, group, ask));
  compose::Report report;
  compose::Translation result =
      compose::Translate(project_, *this, options, report);
  RETURN_IF_ERROR(StatusOfReport(report));
  const auto stand_in = [](const std::string& source) {
    return volumes::Archive{{"", {.data = source}}};
  };
  for (json::Value& app : result.apps) {
    cli::Definition definition{cli::Definition::Kind::kApp,
                               std::string(app["id"].AsString()),
                               options_.files.front(), app};
    RETURN_IF_ERROR(cli::PackFiles(definition, stand_in, uploads));
    app = std::move(definition.value);
  }
  return cli::DefinitionFile{
      .target = absl::StrCat(answers::kProjectsPath, group, "?"),
      .body = marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Key("services").Raw(json::ToText(json::Value(result.apps)));
        out.Put("otherServices", result.other_services);
        out.Put("optionalServices", result.optional_services);
        out.Put("externalVolumes", std::vector(result.external_volumes.begin(),
                                               result.external_volumes.end()));
      })};
}

}  // namespace quorate::whatif
