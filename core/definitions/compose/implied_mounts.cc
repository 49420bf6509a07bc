#include "core/definitions/compose/implied_mounts.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/definitions/compose/images.h"
#include "core/definitions/compose/local_mounts.h"
#include "core/definitions/compose/mounts.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/scheduling.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/protocol/launch_spec/scratch_paths.h"

namespace quorate::cli::compose {
namespace {

constexpr size_t kMaxImageVolumes = 100;

bool HasLabelValue(const App& app, const char* name, const char* value) {
  return app.labels.contains(name) && app.labels.at(name) == value;
}

bool IsCovered(const std::string& path, const Node& service, const App& app) {
  const auto covers = [&path](const std::string& target) {
    return target.starts_with('/') &&
           marathon::IsWithin(path, AbsolutePath("/", Cut(target, ":").first));
  };
  for (const char* key : {"volumes", "tmpfs", "configs", "secrets"}) {
    for (const Node& each : service[key].items) {
      if (covers(each.is_text() ? each.text : each["target"].text)) return true;
    }
  }
  return std::ranges::any_of(app.mounts, covers, &Mount::target);
}

bool IsDonor(const Project& project, const std::string& name) {
  for (const auto& [other, service] : project.root["services"].members) {
    for (const Node& item : service["volumes_from"].items) {
      if (Cut(item.text, ":").first == name) return true;
    }
  }
  return false;
}

// What keeps the instances from having a volume each, or "".
std::string ObstacleToVolumes(const App& app) {
  if (app.mode == ServiceMode::kEveryAgent) return "the service is global";
  if (HasLabelValue(app, marathon::kLostHostLabel, "replace"))
    return absl::StrCat(marathon::kLostHostLabel, " is 'replace'");
  if (app.instances <= 1 || app.has_replica_volumes ||
      marathon::MayReplicateVolumes(app.ToSpec()))
    return "";
  if (app.labels.contains(marathon::kCanaryInstancesLabel))
    return "its replicas have canaries";
  if (app.instances > marathon::kMaxReplicas)
    return absl::StrCat("it has more than ", marathon::kMaxReplicas,
                        " replicas");
  return app.mode == ServiceMode::kOnce
             ? "it runs to an end several times"
             : "its replicas share another service's network";
}

// Whether the agent is to refuse a VOLUME that this translation does not know.
// A deployed service keeps its setting until its image is resolved.
bool GuardsUnknownVolumes(const Field& service, const App& app,
                          const DeployedApp* deployed) {
  if (app.mode != ServiceMode::kReplicated) return false;
  if (deployed != nullptr && !app.task.resolved_image &&
      !deployed->labels.contains(marathon::kImageVolumesLabel))
    return false;
  // The agent sees no mount for a volume without a name that replicas discard.
  return app.instances <= 1 || CanHaveAnonymousVolumes(app) ||
         std::ranges::none_of(service.node()["volumes"].items,
                              [](const Node& mount) {
                                return mount["type"].text == "volume" &&
                                       mount["source"].text.empty();
                              });
}

bool RunsWithoutMountAt(const DeployedApp* app, const std::string& path) {
  return app != nullptr && app->instances > 0 &&
         std::ranges::none_of(app->mounts, [&](const DeployedMount& mount) {
           return marathon::IsWithin(path, AbsolutePath("/", mount.target));
         });
}

// A global service's files end with its instances in Swarm too. A running
// service without the agent's guard already loses them in each upgrade.
void ReportVolumeWithoutMount(const Field& image, const std::string& path,
                              const std::string& obstacle,
                              const DeployedApp* deployed, App& app) {
  const bool goes_on =
      app.mode == ServiceMode::kEveryAgent ||
      (RunsWithoutMountAt(deployed, path) &&
       !deployed->labels.contains(marathon::kImageVolumesLabel));
  const std::string text =
      absl::StrCat("the files in its VOLUME ", path, goes_on ? "" : " would",
                   " end with each instance, because ", obstacle,
                   "; change that, mount the path, or set the label "
                   "QUORATE_IMAGE_VOLUMES=discard");
  if (!goes_on) return image.Refuse(text);
  app.image_volumes = marathon::ImageVolumes::kWarn;
  image.Warn(text);
}

}  // namespace

bool CanHaveAnonymousVolumes(const App& app) {
  return app.task.resolved_image &&
         !HasLabelValue(app, marathon::kImageVolumesLabel, "discard") &&
         ObstacleToVolumes(app).empty();
}

std::string AnonymousVolumeName(const App& app, const std::string& target) {
  std::string name = absl::StrCat(app.id, "/", UniqueSegment(target));
  if (app.has_replica_volumes)
    absl::StrAppend(&name, "-", marathon::kSlotTemplate);
  return name;
}

void AddImageVolumes(const Context& context, const Field& service, App& app) {
  const DeployedApp* deployed = context.options.cluster.project.Find(app.id);
  if (GuardsUnknownVolumes(service, app, deployed))
    app.image_volumes = marathon::ImageVolumes::kRequireMount;
  if (!app.task.resolved_image ||
      HasLabelValue(app, marathon::kImageVolumesLabel, "discard") ||
      (app.mode == ServiceMode::kOnce &&
       !IsDonor(context.project, service.key())))
    return;
  std::set<std::string> paths;
  for (const std::string& path : app.task.resolved_image->volumes)
    paths.insert(AbsolutePath("/", path));
  if (paths.size() > kMaxImageVolumes)
    return service["image"].Refuse(
        "has more than 100 VOLUMEs; set the label "
        "QUORATE_IMAGE_VOLUMES=discard");
  std::erase_if(paths, launch_spec::IsScratchPath);
  const std::string obstacle = paths.empty() ? "" : ObstacleToVolumes(app);
  // Before its build, these are the VOLUMEs of the image that it replaces.
  if (!obstacle.empty() && context.result.builds.contains(app.image().name))
    return;
  for (const std::string& path : paths) {
    if (IsCovered(path, service.node(), app)) continue;
    if (!obstacle.empty()) {
      ReportVolumeWithoutMount(service["image"], path, obstacle, deployed, app);
      continue;
    }
    if (RunsWithoutMountAt(deployed, path))
      context.result.emptied_paths.insert(absl::StrCat(app.id, ":", path));
    app.has_exclusive_volume = true;
    app.upgrade.capacity = {0, 0};
    // It precedes the mounts that lie inside it.
    app.mounts.insert(
        app.mounts.begin(),
        {path, false, Mount::NamedVolume{AnonymousVolumeName(app, path)}});
  }
}

void ReplicateAnonymousVolumes(App& app) {
  if (app.instances <= 1 || app.has_replica_volumes ||
      !app.has_exclusive_volume)
    return;
  marathon::ReplicateVolumes(app);
  app.has_replica_volumes = true;
}

// The loader has refused cycles and unknown services.
std::vector<Mount> MountsOfDonor(const Context& context, const Field& item) {
  const auto [name, mode] = Cut(item.Text(), ":");
  if (!IsOneOf(mode, {"", "ro", "rw"}) ||
      item.Text().starts_with("container:")) {
    item.Refuse(
        "must be SERVICE or SERVICE:ro; to share with another project, use an "
        "external volume");
    return {};
  }
  if (!context.result.donated.contains(name)) {
    const Field service = context.service(name);
    App donor(AppId(context.project.name, name));
    donor.compose.service = name;
    for (const Field& labels :
         {service["labels"], service["deploy"]["labels"]}) {
      for (const Field& label : labels.Members())
        donor.labels[label.key()] = label.Text();
    }
    TranslateScheduling(context, service, donor);
    TranslateImage(context, service, donor);
    TranslateMounts(context, service, donor);
    if (donor.has_replica_volumes)
      item.Refuse(
          "each replica of that service has its own volumes; mount one by its "
          "name");
    context.result.donated[name] = donor.mounts;
  }
  std::vector<Mount> mounts = context.result.donated.at(name);
  for (Mount& mount : mounts) mount.read_only |= mode == "ro";
  return mounts;
}

std::string PinWithHostPaths(const Context& context, const App& app,
                             const std::string& usual) {
  const ClusterState& cluster = context.options.cluster;
  const auto answer = context.options.path_holders.find(app.id);
  if (answer == context.options.path_holders.end()) {
    App question(app.id);
    question.task.container->image = app.task.container->image;
    question.task.constraints = app.task.constraints;
    for (const Mount& mount : app.mounts) {
      const auto* host = mount.As<Mount::HostPath>();
      if (host != nullptr && !marathon::IsSystemPath(host->path) &&
          SharedPathAround(context, host->path).empty())
        question.mounts.push_back(mount);
      // The data in a volume has already decided on the agent.
      const auto* volume = mount.As<Mount::NamedVolume>();
      if (volume != nullptr && cluster.volume_agents.contains(volume->name))
        return usual;
    }
    // The translation of the whole app reports an error.
    if (const auto json = question.ToJson(); json.ok() && app.instances > 0)
      context.result.path_questions[app.id] = *json;
    return usual;
  }
  const std::vector<std::string>& holders = answer->second;
  if (holders.empty()) return usual;
  const auto is_on_holder = [&](const std::string& pin) {
    const std::string& agent =
        cluster.volume_agents.contains(pin)
            ? cluster.volume_agents.at(pin)
            : context.result.placed_volumes.emplace(pin, holders.front())
                  .first->second;
    return std::ranges::count(holders, agent) > 0;
  };
  std::string pin = usual;
  for (int number = 2; !is_on_holder(pin); ++number)
    pin = absl::StrCat(context.group(), "/host", number, ".anchor");
  return pin;
}

}  // namespace quorate::cli::compose
