#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/chronos/job/job_lint.h"
#include "core/cli/migration/check/parts.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/records.h"
#include "core/definitions/requests/lint.h"
#include "core/definitions/spec/policy.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/volumes/name.h"

namespace quorate::migration {
namespace {

using absl::StrCat;
using json::Value;
using marathon::RunSpec;

constexpr char kChangeIt[] = "change it in the old cluster, and export again";

// What apps, pods and jobs have in common.
struct Needs {
  std::string executor;
  bool gpus = false;
  std::vector<std::string> docker_networks;
  std::vector<std::string> host_paths;
  std::vector<std::string> images;
};

Needs NeedsOf(const RunSpec& spec) {
  Needs needs;
  for (const marathon::VolumeSpec& volume : marathon::VolumesOf(spec)) {
    needs.host_paths.push_back(volume.host_path);
  }
  if (const marathon::Pod* pod = spec.pod()) {
    for (const marathon::PodContainer& container : pod->containers) {
      needs.gpus |= container.resources.gpus > 0;
      if (container.image) needs.images.push_back(container.image->name);
    }
    return needs;
  }
  const marathon::App& app = *spec.app();
  needs.executor = app.executor;
  needs.gpus = app.resources.gpus > 0;
  if (!app.container) return needs;
  if (app.container->image) needs.images.push_back(app.container->image->name);
  if (app.container->type == marathon::AppContainer::Type::kDocker &&
      spec.network_mode() == marathon::NetworkSpec::Mode::kContainer) {
    for (const marathon::NetworkSpec& network : spec.networks) {
      needs.docker_networks.push_back(network.name);
    }
  }
  return needs;
}

Needs NeedsOf(const chronos::JobDefinition& job) {
  Needs needs;
  needs.executor = job.executor();
  if (!job.has_container()) return needs;
  const chronos::Container& container = job.container();
  needs.images.push_back(container.image());
  for (const chronos::Container::Volume& volume : container.volumes()) {
    needs.host_paths.push_back(volume.host_path());
  }
  if (container.type() == chronos::Container::DOCKER &&
      container.network() == chronos::Container::USER) {
    needs.docker_networks.push_back(container.network_name().empty()
                                        ? container.network_infos(0).name()
                                        : container.network_name());
  }
  return needs;
}

class DefinitionChecker {
 public:
  DefinitionChecker(const Export& file, Rehearsal& rehearsal, Findings& out)
      : file_(file), rehearsal_(rehearsal), out_(out) {}

  void Run();

 private:
  // Returns whether the definition was accepted.
  bool Report(absl::string_view kind, absl::string_view name,
              const absl::Status& status);
  void CheckSpecs();
  void CheckAvailability(const std::string& object, const RunSpec& spec);
  void CheckJob(const Value& exported);
  void CheckNeeds(const std::string& object, const Needs& needs);

  const Export& file_;
  Rehearsal& rehearsal_;
  Findings& out_;
  std::set<std::string> images_;
};

void DefinitionChecker::Run() {
  for (const Value* group : GroupsToCreate(file_)) {
    Report("group", IdOf(*group), rehearsal_.AddGroup(PortableGroup(*group)));
  }
  for (const Value& app : file_.apps) {
    Report("app", IdOf(app), rehearsal_.AddApp(PortableApp(file_, app)));
    if (client::As<client::Definition>(app).store_urls.empty()) continue;
    out_.Block(StrCat("app ", IdOf(app)),
               "there is no artifact store for its storeUrls",
               "list them in 'fetch', and export again");
  }
  for (const Value& pod : file_.pods) {
    Report("pod", IdOf(pod), rehearsal_.AddPod(PortablePod(file_, pod)));
  }
  CheckSpecs();
  for (const Value* job : JobsParentsFirst(file_)) CheckJob(*job);
  for (const std::string& image : images_) {
    out_.Warn("image " + image,
              "it is pulled again, and a local Docker daemon is not asked",
              "make sure that a registry has it, and that the agents have the "
              "registry's credentials in --docker_config");
  }
}

bool DefinitionChecker::Report(absl::string_view kind, absl::string_view name,
                               const absl::Status& status) {
  if (status.ok()) return true;
  out_.Block(StrCat(kind, " ", name),
             StrCat("it is refused: ", status.message()), kChangeIt);
  return false;
}

void DefinitionChecker::CheckSpecs() {
  const marathon::Catalog& catalog = rehearsal_.catalog();
  std::vector<std::string> ids;
  for (const auto& [id, spec] : catalog.specs()) ids.push_back(id);
  marathon::WarningsById warnings = marathon::LintDefinitions(catalog, {}, ids);
  for (const auto& [id, spec] : catalog.specs()) {
    const std::string object = StrCat(spec->app() ? "app " : "pod ", id);
    if (!warnings[id].obstacle.empty()) {
      out_.Block(object, "no instance can start: " + warnings[id].obstacle,
                 kChangeIt);
    }
    for (const std::string& note : warnings[id].notes) {
      out_.Warn(object, std::string(absl::StripSuffix(note, ".")),
                "check its HAPROXY_* labels");
    }
    if (!spec->secrets.empty()) {
      out_.Warn(object, "the export does not have the values of its secrets",
                "set them with 'mesos secret set' before it moves");
    }
    CheckNeeds(object, NeedsOf(*spec));
    CheckAvailability(object, *spec);
  }
}

void DefinitionChecker::CheckAvailability(const std::string& object,
                                          const RunSpec& spec) {
  if (spec.instances == 0) return;
  if (marathon::HasPersistentVolumes(spec)) {
    out_.Warn(object,
              "each instance is down while the agent with its volumes moves",
              "plan for the outage, and back up the volumes");
  } else if (spec.instances == 1 &&
             (spec.upgrade.maximum_over_capacity == 0 ||
              spec.labels.contains(marathon::kSingleInstanceLabel))) {
    out_.Warn(object, "its only instance must not run twice",
              "plan for an outage: stop the old instance before the new one "
              "starts");
  }
  if (!marathon::HasHealthChecks(spec)) {
    out_.Warn(
        object,
        "without a health check, nothing shows that a new instance serves",
        "add one, or test the new instance before you stop an old one");
  }
}

void DefinitionChecker::CheckJob(const Value& exported) {
  const absl::StatusOr<chronos::JobDefinition> job =
      rehearsal_.AddJob(PortableJob(exported));
  if (!Report("job", client::As<client::Job>(exported).name, job.status()))
    return;
  const std::string object = "job " + job->name();
  for (const std::string& problem : chronos::LintJob(*job)) {
    out_.Block(object, "it cannot run as written: " + problem, kChangeIt);
  }
  const auto needs_driver = [&](const chronos::Container::Volume& volume) {
    return volume.has_external() &&
           !(IsFromQuorate(file_) &&
             volume.external().provider() == volumes::kProvider);
  };
  if (std::ranges::any_of(job->container().volumes(), needs_driver)) {
    out_.Block(object, "external volumes need a volume driver",
               "mount the storage on the agents, and use a host volume");
  }
  if (!job->owner().empty() && !IsFromQuorate(file_)) {
    out_.Warn(object, "its owner gets no mail from Quorate's Chronos",
              "have --http_notification_url receive the failures");
  }
  CheckNeeds(object, NeedsOf(*job));
}

void DefinitionChecker::CheckNeeds(const std::string& object,
                                   const Needs& needs) {
  if (!needs.executor.empty() && needs.executor != "//cmd") {
    out_.Warn(object, "it has a custom executor, which may use a v0 driver",
              "if so, keep libmesos on the agents, start them with "
              "--v0_drivers, and try it there first");
  }
  if (IsFromQuorate(file_)) return;
  if (needs.gpus) {
    out_.Block(
        object, "it needs GPUs, which Quorate takes from CDI files",
        "generate those files on the GPU hosts, and deploy it there by hand");
  }
  for (const std::string& network : needs.docker_networks) {
    out_.Block(object, StrCat("its network '", network, "' is made by Docker"),
               "give the agents a CNI network of that name, or use the bridge");
  }
  if (std::ranges::any_of(needs.host_paths, [](const std::string& path) {
        return absl::EndsWith(path, "/docker.sock");
      })) {
    out_.Warn(object,
              "it uses the Docker socket, which shows no task of Quorate",
              "keep Docker on the agents if it starts containers, and use the "
              "agent's API if it inspects tasks");
  }
  images_.insert(needs.images.begin(), needs.images.end());
}

}  // namespace

void CheckDefinitions(const Export& file, Rehearsal& rehearsal, Findings& out) {
  DefinitionChecker(file, rehearsal, out).Run();
}

}  // namespace quorate::migration
