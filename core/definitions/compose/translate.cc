#include "core/definitions/compose/translate.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/base/json/copy.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/compose/app.h"
#include "core/definitions/compose/images.h"
#include "core/definitions/compose/mounts.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/networking.h"
#include "core/definitions/compose/process.h"
#include "core/definitions/compose/replicas.h"
#include "core/definitions/compose/schedule.h"
#include "core/definitions/compose/scheduling.h"
#include "core/definitions/compose/selection.h"
#include "core/definitions/compose/traefik.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/validation/validate.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/claims.h"
#include "core/network/haproxy/port_request.h"

namespace quorate::cli::compose {
namespace {

constexpr size_t kMaxSteps = 16;
constexpr size_t kMaxDefinitionBytes = 32 << 20;

// Refuses a field with a variable that is not set, if the field `changes`.
void RefuseChangeByUnset(const Field& field, bool changes) {
  std::string unset = field.node().unset;
  for (const Node& item : field.node().items) {
    if (unset.empty()) unset = item.unset;
  }
  if (!changes || unset.empty()) return;
  field.Refuse(absl::StrCat("would lose its deployed value, because ", unset,
                            " is not set; restore .env, or set ", unset,
                            "= to make it empty"));
}

std::string ParameterOfApp(const json::Value& app, const std::string& key) {
  for (const json::Value& each :
       app["container"]["docker"]["parameters"].items()) {
    if (each["key"].AsString() == key)
      return std::string(each["value"].AsString());
  }
  return "";
}

// A missing .env must not empty a password on a command line, or make a service
// run as root.
void CheckUnsetVariables(const Field& service, const json::Value& before,
                         const json::Value& after) {
  const auto text = [](const json::Value& word) { return word.AsString(); };
  const bool args_differ = !std::ranges::equal(
      before["args"].items(), after["args"].items(), {}, text, text);
  const auto differs = [&](const std::string& key) {
    return ParameterOfApp(before, key) != ParameterOfApp(after, key);
  };
  RefuseChangeByUnset(service["command"], args_differ);
  RefuseChangeByUnset(service["entrypoint"],
                      args_differ || differs("entrypoint"));
  for (const char* key : {"user", "hostname"})
    RefuseChangeByUnset(service[key], differs(key));
  for (const Field& labels : {service["labels"], service["deploy"]["labels"]}) {
    for (const Field& label : labels.Members()) {
      const json::Value& old = before["labels"][label.key()];
      RefuseChangeByUnset(
          label,
          old.is_string() && text(old) != text(after["labels"][label.key()]));
    }
  }
}

void WarnOfCaddysLabels(const Field& service) {
  for (const Field& labels : {service["labels"], service["deploy"]["labels"]}) {
    for (const Field& label : labels.Members()) {
      if (label.key().substr(0, label.key().find_first_of("._")) != "caddy")
        continue;
      return label.Warn(
          "makes no route, because the load balancers do not read Caddy's "
          "labels; "
          "write traefik.http.routers.NAME.rule=Host(`HOST`)");
    }
  }
}

std::string StepsChecksum(const std::string& earlier, const json::Value& step) {
  return absl::StrCat(absl::Hex(Crc32c(absl::StrCat(
      earlier, json::ToText(step["args"]), json::ToText(step["env"]),
      json::ToText(step["container"]["docker"])))));
}

class Translator {
 public:
  Translator(const Context& context, Report& report)
      : context_(context), report_(report), traefik_(context) {}

  void Run() {
    const Field& root = context_.root;
    for (const char* key : {"version", "name"}) root[key].Text();
    for (const Field& service : root["services"].Members())
      ClaimId(service, IdOf(service.key()));
    ChooseOrigin();
    for (const std::string& name : context_.project.selected) {
      const Field service = context_.service(name);
      if (bytes_ > kMaxDefinitionBytes)
        return service.Refuse("the project's apps exceed 32 MiB; split it");
      if (traefik_.Replaces(name)) {
        service.Warn(
            "is not deployed, nor is its dashboard; the cluster's load "
            "balancers serve the routes of the other services");
      } else if (IsLeftOut(name)) {
        service.Warn("is not deployed, because it needs Docker's socket");
      } else {
        AddService(service);
        service.ReportUnreadKeys();
      }
    }
    for (const char* section : {"volumes", "networks", "configs", "secrets"}) {
      for (const Field& entry : root[section].Members())
        entry.ReportUnreadKeys();
    }
    root.ReportUnreadKeys(/*descend=*/false);
    if (context_.result.apps.empty() && report_.ok())
      root["services"].Refuse(
          "no service is left to deploy; add one, or name a --compose-profile");
    ListOtherServices();
  }

 private:
  std::string IdOf(const std::string& service) const {
    return AppId(context_.project.name, service);
  }

  void ListOtherServices() const {
    for (const auto& [name, service] :
         context_.project.root["services"].members) {
      if (context_.project.selected.contains(name) || traefik_.Replaces(name))
        continue;
      context_.result.other_services.push_back(name);
      if (service["profiles"].is_list())
        context_.result.optional_services.push_back(name);
    }
  }

  void ClaimId(const Field& field, const std::string& id) {
    if (id.ends_with('/') || !ids_.insert(id).second)
      field.Refuse("would be the app " + id +
                   ", which is taken or not valid; rename the service");
  }

  // The label keeps its first value, so that another checkout restarts nothing.
  void ChooseOrigin() {
    origin_ = context_.options.origin;
    for (const DeployedApp& app : context_.options.cluster.project.apps) {
      if (!app.origin.empty()) origin_ = app.origin;
      if (app.origin == context_.options.origin ||
          !context_.project.is_named_after_directory)
        continue;
      if (app.origin.empty() && !ids_.contains(app.id)) continue;
      return report_.Refuse(
          context_.project.root,
          absl::StrCat(app.id, " was deployed from ",
                       app.origin.empty() ? "another kind of file" : app.origin,
                       "; if this is the same project, add --project=",
                       context_.project.name,
                       " or 'name: ", context_.project.name,
                       "', and otherwise choose another name"));
    }
  }

  // Two stack files in one directory must not replace each other's services.
  void RecordFile(const Field& service, App& app) const {
    using marathon::kComposeFileLabel;
    const Project& project = context_.project;
    const DeployedApp* old = context_.options.cluster.project.Find(app.id);
    if (old != nullptr && !old->labels.contains(kComposeFileLabel)) return;
    if (project.is_named_after_directory && old != nullptr &&
        old->labels.at(kComposeFileLabel) != project.stack_file) {
      service.Refuse(absl::StrCat("would replace ", app.id,
                                  ", which was deployed from ",
                                  old->labels.at(kComposeFileLabel),
                                  "; give this file another name with "
                                  "--project=NAME, or add --project=",
                                  project.name, " if it is the same project"));
    }
    if (!project.stack_file.empty() &&
        (old != nullptr || project.is_named_after_directory))
      app.compose.file = project.stack_file;
  }

  // Returns whether the service is left out because it works with Docker
  // itself.
  bool IsLeftOut(const std::string& name) const {
    return traefik_.Replaces(name) ||
           ((context_.options.skip_docker_socket ||
             context_.root["x-skip-docker-socket"].Bool()) &&
            NeedsDocker(context_.project.root["services"][name]));
  }

  void AddDependencies(const Field& service, App& app) const {
    for (const char* key : {"profiles", "links"}) service[key].Items();
    for (const Field& entry : service["depends_on"].Members()) {
      entry["condition"].Choice({"service_started", "service_healthy",
                                 "service_completed_successfully"});
      entry["required"].Bool();
      if (entry["restart"].Bool())
        entry["restart"].Warn(
            "has no effect; a service keeps its address, so let this one "
            "connect again");
    }
    if (const auto label = app.labels.extract(marathon::kAwaitStartLabel))
      app.start_only_dependencies = {label.mapped()};
    for (const auto& [name, entry] : DependenciesOf(service.node())) {
      if (IsLeftOut(name)) continue;
      app.dependencies.push_back(IdOf(name));
      if (IsOneOf((*entry)["condition"].text, {"", "service_started"}))
        app.start_only_dependencies.push_back(IdOf(name));
    }
  }

  void AddService(const Field& service) {
    App app(IdOf(service.key()));
    for (const Field& labels : {service["annotations"], service["labels"],
                                service["deploy"]["labels"]}) {
      for (const Field& label : labels.Members())
        app.labels[label.key()] = label.Text();
    }
    app.compose = {service.key(), origin_};
    RecordFile(service, app);
    AddDependencies(service, app);
    TranslateScheduling(context_, service, app);
    TranslateSchedule(context_, service, app);
    TranslateImage(context_, service, app);
    TranslateProcess(context_, service, app);
    TranslateNetworks(context_, service, app);
    TranslatePorts(context_, service, app);
    traefik_.AddRoutes(service, app);
    WarnOfCaddysLabels(service);
    TranslateMounts(context_, service, app);
    TranslateConfigsAndSecrets(context_, service, app);
    const std::vector<Field> steps = service["pre_start"].Items();
    if (steps.size() > kMaxSteps)
      service["pre_start"].Refuse("may have 16 steps; join some");
    for (size_t i = 0; i < std::min(steps.size(), kMaxSteps); ++i) {
      const std::string id = absl::StrCat(app.id, "-pre-start-", i + 1);
      AddStep(service, steps[i], id, app);
      app.dependencies = {id};
      app.compose.steps =
          StepsChecksum(app.compose.steps, context_.result.apps.back());
      app.start_only_dependencies.clear();
    }
    TranslatePrimaryCheck(service["x-primary"], app);
    TranslatePolicies(context_, service, app);
    Add(service, app);
    if (const DeployedApp* old = context_.options.cluster.project.Find(app.id))
      CheckUnsetVariables(service, old->source, context_.result.apps.back());
  }

  // A step is a copy of its service that runs once, and that nobody can call.
  void AddStep(const Field& service, const Field& step, const std::string& id,
               App app) {
    ClaimId(step, app.id = id);
    if (!step["per_replica"].Bool()) app.instances = std::min(app.instances, 1);
    app.routes.clear();
    app.balancer_group.clear();
    app.aliases.clear();
    app.task.health_checks.clear();
    app.task.hooks.clear();
    app.compose.steps.clear();
    app.upgrade.restart_pulls = false;
    app.image_volumes = marathon::ImageVolumes::kWarn;
    std::erase_if(app.labels, [](const auto& label) {
      return !IsOneOf(label.first,
                      {marathon::kTemplatesLabel, marathon::kIndexedLabel});
    });
    const bool has_image = step["image"].present();
    if (has_image) {
      app.image().name = step["image"].Text();
      ResolveImage(context_, step, app);
      app.RemoveParameter("entrypoint");
    }
    TranslateCommand(has_image ? step : service, step, app);
    TranslateEnvironment(context_, step["environment"], app);
    app.mode = ServiceMode::kOnce;
    Add(step, app);
  }

  // Applies the rules of Marathon and the load balancers here, where the line
  // is known.
  void Add(const Field& field, const App& app) {
    const absl::StatusOr<json::Value> value = app.ToJson();
    if (!value.ok())
      field.Refuse(
          absl::StrCat("its app cannot be sent: ", value.status().message()));
    context_.result.apps.push_back(value.value_or(json::Value()));
    bytes_ += json::ToText(context_.result.apps.back()).size();
    if (!report_.ok()) return;
    const marathon::RunSpec spec = app.ToSpec();
    marathon::Problems problems;
    marathon::Validate(spec, {.features = {"secrets", "gpu_resources"}}, "",
                       problems);
    for (const marathon::Problem& problem :
         marathon::ProblemsOf(problems.ToStatus())) {
      field.Refuse(
          absl::StrCat("in its app, ", problem.path, " ", problem.error));
    }
    if (problems.empty() && spec.labels.contains("HAPROXY_GROUP"))
      CheckRoutes(field, spec);
  }

  void CheckRoutes(const Field& field, const marathon::RunSpec& spec) {
    discovery::Service service = marathon::ServiceOf(spec);
    const std::vector<discovery::ServicePort> written = service.ports;
    // Marathon will choose a free number for each 0.
    for (discovery::ServicePort& port : service.ports)
      port.number = std::max<int>(port.number, 1);
    for (const haproxy::PortRequest& port :
         haproxy::ReadLabels(spec.id, service).ports) {
      for (const std::string& problem : port.problems) field.Refuse(problem);
      if (!port.deployment.group.empty() || written[port.index].number == 0)
        continue;
      for (const std::string& claim : haproxy::ClaimsOf(port.exposure)) {
        const auto [owner, is_new] = claims_.emplace(claim, field.key());
        if (!is_new)
          field.Refuse(absl::StrCat(claim, " is also published by ",
                                    owner->second, "; change one of them"));
      }
    }
  }

  const Context& context_;
  Report& report_;
  const Traefik traefik_;
  std::string origin_;
  std::set<std::string> ids_;
  std::map<std::string, std::string>
      claims_;  // The service of each port and route.
  size_t bytes_ = 0;
};

}  // namespace

Translation Translate(const Project& project, const Files& files,
                      const TranslateOptions& options, Report& report) {
  Reading reading = {.report = report};
  Translation result;
  const Context context = {project, files, options,
                           Field(project.root, reading), result};
  Translator(context, report).Run();
  return result;
}

}  // namespace quorate::cli::compose
