#include "core/cli/compose/orphans.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/compose/mounts.h"

namespace quorate::cli::compose {
namespace {

using AppsById = std::map<std::string, DeployedApp>;

// A database that was renamed, or has a variant in another profile, must not
// start beside its former self. Marathon stops the writer of a named volume
// first if that is deleted in the same deployment.
void CheckSecondWriter(const Context& context, const AppsById& apps,
                       const DeployedApp& old, bool is_orphan) {
  for (const auto& [id, app] : apps) {
    const DeployedApp* deployed = context.options.cluster.project.Find(id);
    if (old.instances == 0 || (deployed != nullptr && deployed->instances > 0))
      continue;
    for (const DeployedMount& mount : old.mounts) {
      const bool is_named = mount.provider == "local";
      const bool is_shared =
          std::ranges::any_of(app.mounts, [&](const DeployedMount& own) {
            return own.mode == "RW" && mount.mode == "RW" &&
                   own.source == mount.source &&
                   (is_orphan || own.target == mount.target);
          });
      if (!is_shared || (is_named ? is_orphan && context.options.remove_orphans
                                  : IsSystemPath(mount.source)))
        continue;
      context.service(app.service)
          .Refuse(absl::StrCat(
              "would write to ", mount.source, " beside ", old.id, "; ",
              is_named && is_orphan ? "add --remove-orphans to stop that first"
                                    : "run 'mesos stop " + old.id + "' first",
              is_orphan ? "" : ", or deploy both"));
    }
  }
}

bool StaysDeployed(const Context& context, const Traefik& traefik,
                   const AppsById& apps, const DeployedApp& app) {
  if (app.service.empty()) return true;
  const Node& service = context.project.root["services"][app.service];
  const bool is_orphan = service.is_null() || traefik.Replaces(app.service);
  // This is a step that its service no longer has.
  if (!is_orphan && context.project.selected.contains(app.service))
    return false;
  if (is_orphan || service["profiles"].is_list())
    CheckSecondWriter(context, apps, app, is_orphan);
  if (is_orphan && !context.options.remove_orphans) {
    context.root["services"].Warn(
        app.id +
        " is not among them, and keeps running; --remove-orphans deletes it, "
        "and keeps its volumes");
  }
  return !is_orphan || !context.options.remove_orphans;
}

}  // namespace

void PlanDeletions(const Context& context, const Traefik& traefik) {
  json::Value::Array members = context.result.apps;
  AppsById apps;
  for (const json::Value& value : members) {
    const auto app = client::As<DeployedApp>(value);
    apps[app.id] = app;
  }
  bool deletes = false;
  for (const DeployedApp& app : context.options.cluster.project.apps) {
    if (apps.contains(app.id)) continue;
    if (StaysDeployed(context, traefik, apps, app)) {
      json::Value::Object stored = app.source.members();
      stored.erase("version");
      members.emplace_back(std::move(stored));
    } else {
      deletes = true;
    }
  }
  if (deletes)
    context.result.group =
        Object({{"id", context.group()}, {"apps", members}}).value;
}

}  // namespace quorate::cli::compose
