#include "core/cli/commands/one_off.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/local_files.h"
#include "core/cli/commands/names.h"
#include "core/definitions/compose/field.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/lost_hosts.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/service_policies.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kLeaseRenewal = std::chrono::seconds(10);

marathon::Service ReadServiceToRun(Session& session, const json::Value& app) {
  marathon::Problems problems;
  const marathon::RunSpec spec =
      marathon::ReadApp(marathon::Field(app, problems));
  if (!problems.empty()) session.FailWith(problems.ToStatus());
  if (!marathon::PoliciesOf(spec).joins_project || !spec.app()->container)
    session.Fail(Printable(spec.id) +
                 " is not a Compose service; use 'mesos exec'");
  return marathon::DecodeService(spec);
}

}  // namespace

OneOff::OneOff(Session& session) : session_(session), compose_(session) {
  session.AddFlag(&entrypoint_, "entrypoint");
  session.AddFlag(&removes_, "rm");
  session.ReserveOutput();
}

marathon::Service OneOff::FromFiles(const std::string& name) {
  compose_.Translate(/*strict=*/false);
  std::vector<Definition> apps = compose_.Build(/*dry_run=*/false);
  if (compose_.has_imports())
    session_.Fail(
        "a directory of this service must first become a volume; run " +
        problems::Advice(problems::Remedy::kImportFirst, name));
  // The others are the steps of its `pre_start`, whose ids are longer.
  apps = {std::ranges::min(apps, {}, &Definition::name)};
  uploads_ = PackLocalFiles(session_, apps);
  marathon::Service service = ReadServiceToRun(session_, apps.front().value);
  const compose::Node& written = compose_.project().root["services"][name];
  compose::Report report;  // The translation has reported all errors.
  compose::Reading reading = {report};
  entrypoint_words_ =
      compose::Field(written, reading)["entrypoint"].Words().size();
  for (const auto& [other, how] : written["depends_on"].members) {
    if (how["required"].text != "false")
      service.dependencies.push_back(
          compose::AppId(compose_.project().name, other));
  }
  return service;
}

marathon::Service OneOff::FromCluster(const std::string& name) {
  const Workload app = FindApp(session_, name);
  if (app.is_pod()) session_.Fail("a pod cannot be run; use 'mesos exec'");
  marathon::Service service = ReadServiceToRun(
      session_,
      session_.Check(session_.Marathon({.target = app.Path()}))["app"]);
  const auto uploads = std::make_shared<std::map<std::string, std::string>>();
  for (const marathon::Mount& mount : service.mounts) {
    if (const auto* upload = mount.As<marathon::Mount::Upload>()) {
      (*uploads)[upload->value] = json::ToText(session_.Check(session_.Marathon(
          {.target = absl::StrCat("/v2/quorate/files", client::IdPath(app.id),
                                  "/", upload->value)})));
    }
  }
  uploads_ = uploads;
  return service;
}

void OneOff::CheckNeighbours(const marathon::Service& service,
                             bool has_command) {
  const auto all = session_.Check(
      session_.AskMarathon<answers::AppList>({.target = "/v2/quorate/apps"}));
  const auto is_up = [&](const std::string& id) {
    return std::ranges::any_of(all.apps(), [&](const answers::AppSummary& app) {
      return app.id() == id &&
             (app.status() == "Completed" ? id != service.id
                                          : app.instances() > 0);
    });
  };
  for (const std::string& id : service.dependencies) {
    if (needs_dependencies_ && !is_up(id) &&
        !id.starts_with(service.id + "-pre-start-"))
      session_.Fail(Printable(
          absl::StrCat(service.id, " depends on ", id,
                       ", which does not run; start it with 'mesos deploy . "
                       "--service=NAME', or add --no-deps")));
  }
  if (const marathon::RunSpec spec = marathon::EncodeService(service);
      !has_command && is_up(service.id) && marathon::IsSoleWriter(spec)) {
    session_.Fail(
        Printable(absl::StrCat("a second ", service.id, " would write to ",
                               marathon::ExclusivePathOf(spec),
                               "; give a command, or stop the service first")));
  }
  for (const marathon::Mount& mount : service.mounts) {
    const auto* volume = mount.As<marathon::Mount::NamedVolume>();
    if (has_command || volume == nullptr || volume->shared || mount.read_only ||
        !is_up(service.id))
      continue;
    session_.Fail(Printable(absl::StrCat(
        "a second ", service.id, " would write to the volume ", volume->name,
        "; give a command, or stop the service first")));
  }
}

// A user's entry point also discards the service's command, as in Compose.
void OneOff::AddEntrypoint(const marathon::TaskTemplate& task,
                           launch_spec::ExecRequest& command) {
  std::vector<std::string>& words = command.arguments;
  std::optional<std::string> program = entrypoint_;
  if (!program) {
    for (const auto& [key, value] : task.container->parameters) {
      if (key == "entrypoint") program = value;
    }
    std::vector<std::string> own = task.args;
    if (!words.empty() && !own.empty() && program && !entrypoint_words_)
      session_.Fail(
          "only the Compose file tells this service's entry point from its "
          "command; run this in the project's directory, or add --entrypoint");
    if (!words.empty())
      own.resize(std::max<size_t>(entrypoint_words_.value_or(0), 1) - 1);
    words.insert(words.begin(), own.begin(), own.end());
  }
  if (!program) command.kind = launch_spec::ExecRequest::Kind::kEntrypoint;
  if (program && !program->empty()) words.insert(words.begin(), *program);
}

std::string OneOff::Start(const std::string& name,
                          launch_spec::ExecRequest& command) {
  if (!removes_) session_.FailUsage("the container is always removed");
  needs_dependencies_ = compose_.with_dependencies();
  const marathon::Service service =
      compose_.TakesService(name) ? FromFiles(name) : FromCluster(name);
  const bool has_command = !command.arguments.empty();
  CheckNeighbours(service, has_command || entrypoint_);
  AddEntrypoint(service.task, command);
  if (command.arguments.empty() &&
      command.kind == launch_spec::ExecRequest::Kind::kCommand)
    session_.FailUsage("COMMAND is missing");
  const marathon::RunSpec copy = marathon::EncodeService(marathon::OneOffOf(
      service, "-run-" + session_.environment().random().Uuid().substr(0, 8)));
  json::Value::Object body =
      session_.Check(json::Parse(marathon::SpecToJson(copy))).members();
  body.erase("version");
  if (copy.role.empty()) body.erase("role");
  id_ = copy.id;
  const DefinitionFile request = {"/v2/apps" + client::IdPath(id_) + "?",
                                  json::ToText(json::Value(body)),
                                  {id_},
                                  "PUT"};
  // Nothing outlasts an interrupt, because the copy's lease then expires.
  const DeployOptions options = {.verify = true,
                                 .uploads = uploads_,
                                 .on_ongoing = [](const auto&, bool) {}};
  compose_.Prepare(request, options);
  const DeployResult result = RunDeployment(session_, request, options);
  if (result.kind != DeployResult::Kind::kSucceeded) {
    Remove();
    session_.Because(result.codes).Fail(result.message);
  }
  const Session::Client& marathon = session_.marathon();
  renewals_.emplace(
      session_.clock(), session_.EnvironmentOf(marathon).network(),
      marathon.servers(), kLeaseRenewal, session_.authorization());
  RenewLater();
  return id_;
}

// A renewal that fails is followed by the next one. If the lease expires all
// the same, the command reports that its task has ended.
void OneOff::RenewLater() {
  next_renewal_ = session_.clock().RunAfter(kLeaseRenewal, [this] {
    renewals_->Read({.method = "POST",
                     .target = "/v2/quorate/leases" + client::IdPath(id_)},
                    [this](const auto&) { RenewLater(); });
  });
}

void OneOff::Remove() {
  next_renewal_.Cancel();
  renewals_.reset();
  std::optional<Deployer> deployer;
  Session::Client& marathon = session_.marathon();
  const auto result = session_.Await<DeployResult>([&](auto done) {
    deployer.emplace(
        session_.clock(), marathon,
        DefinitionFile{
            "/v2/apps" + client::IdPath(id_) + "?", "", {id_}, "DELETE"},
        DeployOptions{.force = true, .wait = std::chrono::minutes(1)},
        [](const std::string&) {}, done);
  });
  if (result.kind != DeployResult::Kind::kSucceeded)
    session_.Note(absl::StrCat("Marathon will remove ", id_,
                               " by itself: ", result.message));
}

}  // namespace quorate::cli::commands
