#include "core/cli/commands/older_marathon.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/view_commands.h"
#include "core/cli/table.h"
#include "core/cli/workloads/history.h"
#include "core/client/apps.h"
#include "core/client/causes.h"
#include "core/client/codes.h"
#include "core/client/refusal.h"
#include "core/json/copy.h"
#include "core/marathon/json/read.h"
#include "core/marathon/spec/encoding.h"
#include "core/problems/remedies.h"
#include "core/settings/values.h"

namespace quorate::cli::commands {
namespace {

struct ServiceData {
  explicit ServiceData(const json::Value& app) {
    using marathon::Mount;
    marathon::Problems problems;  // Marathon reports them.
    spec = marathon::ReadApp(marathon::Field(app, problems));
    name = marathon::ComposeSourceOf(spec).service;
    for (const Mount& mount : marathon::MountsOf(spec)) {
      if (mount.As<Mount::Upload>()) uploads.insert(mount.target);
      const auto* volume = mount.As<Mount::NamedVolume>();
      const auto* host = mount.As<Mount::HostPath>();
      if (!volume && (!host || marathon::IsSystemPath(host->path))) continue;
      const std::string& source = volume ? volume->name : host->path;
      mounted.insert(source);
      if (!mount.read_only) written.insert(source);
      if (volume) volumes.insert(mount.target);
    }
  }

  marathon::RunSpec spec;
  std::string name;
  std::set<std::string> mounted, written;  // Volumes and host paths.
  std::set<std::string> uploads, volumes;  // Their targets.
};

bool Intersect(const std::set<std::string>& a, const std::set<std::string>& b) {
  return std::ranges::find_first_of(a, b) != a.end();
}

// Decides on a deployed app that is not among the `sent` ones.
bool StaysDeployed(Session& session, const ServiceData& old,
                   const std::map<std::string, ServiceData>& sent,
                   const compose::Translation& translation,
                   const compose::TranslateOptions& options,
                   bool remove_orphans) {
  if (old.name.empty()) return true;
  if (std::ranges::any_of(
          sent, [&](const auto& each) { return each.second.name == old.name; }))
    return false;
  const std::string old_id = Printable(old.spec.id);
  if (std::ranges::count(translation.other_services, old.name) == 0) {
    if (remove_orphans) return false;
    session.Progress("warning: " + old_id +
                     " is not in the files; --remove-orphans deletes it");
  } else if (std::ranges::count(translation.optional_services, old.name) == 0) {
    return true;
  }
  for (const auto& [id, service] : sent) {
    const compose::DeployedApp* deployed = options.cluster.project.Find(id);
    if (old.spec.instances > 0 && Intersect(service.written, old.written) &&
        (deployed == nullptr ||
         ServiceData(deployed->source).spec.instances == 0))
      session.Fail(absl::StrCat(id, " would write to a volume beside ", old_id,
                                "; stop that first"));
  }
  return true;
}

void CheckUndo(Session& session, const std::string& path, bool force) {
  if (!session
           .Check(session.AskMarathon<client::DeploymentProgress>(
               {.target = "/v2/quorate" + path}))
           .rollback_of.empty())
    session.Because({client::kLockedCode})
        .Fail(
            "the deployment is a rollback already; wait for it, or name a "
            "VERSION "
            "with --force");
  const auto plan = session.Check(
      session.AskMarathon<client::DeploymentPlan>({.target = "/v2" + path}));
  for (const client::Step& step : plan.steps) {
    for (const client::StepAction& action : step.actions) {
      if (force || !action.name.starts_with("Start")) continue;
      const auto removal = session.Check(session.AskMarathon<client::DryRun>(
          {.method = "DELETE",
           .target = absl::StrCat(action.is_pod ? "/v2/pods" : "/v2/apps",
                                  client::IdPath(action.id), "?dryRun=true")}));
      if (std::ranges::any_of(removal.changes,
                              &client::Change::DestroysVolumes))
        session.Fail(
            "the rollback deletes " + Printable(action.id) +
            " and destroys its persistent volumes; add --force to do that");
    }
  }
}

}  // namespace

bool IsRefusedFor(const absl::Status& error, const std::string& code) {
  if (const auto codes = client::CodesOf(error); !codes.empty())
    return codes.contains(code);
  const absl::string_view text = error.message();
  if (code == client::kMarathonPortCode)
    return absl::StrContains(text, settings::kMarathonPortName);
  if (code == client::kSharedAliasCode)
    return client::IsDenied(error) && absl::StrContains(text, "host_names");
  if (code == client::kUdpPrivilegeCode)
    return client::IsDenied(error) && absl::StrContains(text, "'udp_ports'");
  return code == client::kUnknownJobCode &&
         client::HttpStatusOf(error) == 400 &&
         absl::EndsWith(text, " not found");
}

void DeriveTakenPort(client::AppSummary& app) {
  if (!app.codes.empty()) return;
  for (const std::string& warning : app.warnings) {
    const bool is_taken = absl::StrContains(warning, "; free that port");
    app.codes.emplace_back(is_taken ? "port-taken" : "other");
  }
}

DefinitionFile ProjectAsApps(Session& session, const std::string& group,
                             const compose::Translation& translation,
                             const compose::TranslateOptions& options,
                             bool remove_orphans) {
  for (const std::string& name : translation.external_volumes) {
    if (options.cluster.volumes && !options.cluster.volumes->contains(name))
      session.Fail(
          "the external volume does not exist; run " +
          problems::Advice(problems::Remedy::kCreateExternalVolume, name));
  }
  std::map<std::string, ServiceData> sent;
  for (const json::Value& app : translation.apps)
    sent.emplace(std::string(app["id"].AsString()), app);
  json::Value::Array members = translation.apps;
  bool deletes = false;
  for (const compose::DeployedApp& app : options.cluster.project.apps) {
    const ServiceData old(app.source);
    if (const auto it = sent.find(app.id); it != sent.end()) {
      if (!options.replace_volumes &&
          (!std::ranges::includes(it->second.mounted, old.written) ||
           Intersect(it->second.volumes, old.uploads)))
        session.Fail(app.id +
                     " would start without its data or files; restore the "
                     "mount, or add --replace-volumes");
    } else if (StaysDeployed(session, old, sent, translation, options,
                             remove_orphans)) {
      json::Value::Object stored = app.source.members();
      stored.erase("version");
      members.emplace_back(std::move(stored));
    } else {
      deletes = true;
    }
  }
  return session.Check(ReadDefinitionFile(json::ToText(
      deletes ? json::Value(json::Value::Object{{"id", json::Value(group)},
                                                {"apps", json::Value(members)}})
              : json::Value(translation.apps))));
}

void RollBackAsClient(Session& session, const Workload& app,
                      const std::string& version,
                      const DeployOptions& options) {
  const std::string running = app.app().deployment_id;
  if (running.empty() || !version.empty()) {
    const json::Value earlier =
        session.Check(RollbackTarget(FetchVersions(session, app), version));
    std::string target = app.Path() + "?partialUpdate=false&";
    // A forced change must be a new configuration to take an upgrade over.
    if (running.empty())
      absl::StrAppend(
          &target, "restores=",
          http::PercentEncode(client::As<client::Definition>(earlier).version),
          "&");
    ExitWith(session,
             RunDeployment(session, {target, json::ToText(earlier), {app.id}},
                           options));
  }
  const std::string path = "/deployments/" + http::PercentEncode(running);
  CheckUndo(session, path, options.force);
  session.Progress("undo deployment " + Printable(running));
  if (options.dry_run)
    ExitWith(session, {.message = "dry run: nothing was changed"});
  const std::string id =
      Printable(session
                    .Check(session.AskMarathon<client::AcceptedChange>(
                        {.method = "DELETE", .target = "/v2" + path}))
                    .deployment_id);
  if (!options.detach) FollowDeployment(session, id, options);
  ExitWith(session,
           {.message = "deployment " + id + " started", .deployment_id = id});
}

}  // namespace quorate::cli::commands
