#include "core/definitions/requests/lint.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/residency.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/lint.h"
#include "core/protocol/launch_spec/lint.h"

namespace quorate::marathon {
namespace {

constexpr size_t kMaxObstacles = 5;
constexpr size_t kMaxObstacleBytes = 600;
constexpr size_t kMaxPathBytes = 100;

std::string ObstacleOf(const RunSpec& spec) {
  std::vector<std::string> all;
  const auto add = [&](const std::vector<std::string>& found) {
    for (const std::string& text : found) {
      if (text.empty() || all.size() == kMaxObstacles) continue;
      all.push_back(Abbreviate(text, kMaxObstacleBytes));
    }
  };
  const auto add_uris = [&](const std::vector<Artifact>& artifacts) {
    for (const Artifact& artifact : artifacts) {
      add(launch_spec::LintUri(artifact.uri, artifact.dest_path));
    }
  };
  add({LaunchObstacle(spec)});
  if (const App* app = spec.app()) {
    if (app->container) {
      add(launch_spec::LintDockerParameters(app->container->parameters));
    }
    add_uris(app->fetch);
  } else {
    for (const PodContainer& container : spec.pod()->containers) {
      add_uris(container.artifacts);
    }
  }
  return absl::StrJoin(all, "; ");
}

// A relative hostPath is in the sandbox, which each task gets anew.
void NoteMissedVolumes(const RunSpec& spec, std::vector<std::string>& notes) {
  const std::vector<const VolumeSpec*> persistent = PersistentVolumesOf(spec);
  if (persistent.empty() || !spec.app()) return;
  for (const VolumeSpec& mount : VolumesOf(spec)) {
    const absl::string_view path = absl::StripPrefix(mount.host_path, "./");
    const std::string top(path.substr(0, path.find('/')));
    if (top.empty() || mount.read_only ||
        std::ranges::count(persistent, top, NameOfVolume) > 0) {
      continue;
    }
    return notes.push_back(absl::StrCat(
        "The hostPath '", Abbreviate(mount.host_path, kMaxPathBytes),
        "' is in no persistent volume, so its files are lost at each restart; "
        "use '",
        Abbreviate(NameOfVolume(persistent.front()), kMaxPathBytes),
        "', or the mode RO."));
  }
}

void NoteSharedGpus(const RunSpec& spec, std::vector<std::string>& notes) {
  if (InstanceResources(spec).gpus == 0) return;
  notes.emplace_back(
      "On an agent without CDI files, it starts with no GPU of its own; check "
      "that QUORATE_GPUS is set in its tasks.");
}

// Those of `ids` that have HAPROXY_* labels, and all such definitions that a
// chain of shared claims leads to from them.
discovery::Services WithRivals(const Catalog& catalog, const Change& pending,
                               std::vector<std::string> ids) {
  const Overlay view(catalog, pending);
  discovery::Services services;
  std::set<std::string> seen_ids;
  std::set<std::string> seen_claims;
  // The index does not know the claims that are pending.
  for (std::string& id : IdsDefinedBy(pending)) ids.push_back(std::move(id));
  while (!ids.empty()) {
    const RunSpecPtr spec = view.FindSpec(ids.back());
    ids.pop_back();
    if (!spec || !seen_ids.insert(spec->id).second) continue;
    discovery::Service service = ServiceOf(*spec);
    if (service.labels.empty()) continue;
    services.emplace(spec->id, std::move(service));
    for (const std::string& claim : ExclusiveClaimsOf(*spec)) {
      if (!seen_claims.insert(claim).second) continue;
      const std::set<std::string>& rivals = catalog.claims().Claimants(claim);
      ids.insert(ids.end(), rivals.begin(), rivals.end());
    }
  }
  return services;
}

// For each of `ids` that loses its DNS name, a sentence that names the holder.
std::map<std::string, std::string> LostNames(
    const Catalog& catalog, const Change& pending,
    const std::vector<std::string>& ids) {
  std::map<std::string, std::set<std::string>> pending_claimants;
  for (const std::string& id : IdsDefinedBy(pending)) {
    pending_claimants[NameClaimOf(id)].insert(id);
  }
  std::map<std::string, std::string> lost;
  for (const std::string& id : ids) {
    const std::string claim = NameClaimOf(id);
    std::pair holder(Version::max(), id);
    for (const auto* rivals : {&catalog.claims().Claimants(claim),
                               &std::as_const(pending_claimants[claim])}) {
      for (const std::string& rival : *rivals) {
        if (const RunSpecPtr spec = Overlay(catalog, pending).FindSpec(rival))
          holder = std::min(holder, {ClaimedSince(*spec, claim), rival});
      }
    }
    if (holder.second == id) continue;
    lost[id] = absl::StrCat("The DNS ", claim, " leads to ", holder.second,
                            ", which had it first; rename one of them.");
  }
  return lost;
}

}  // namespace

void Warnings::Add(const std::string& code, std::string note) {
  notes.push_back(std::move(note));
  Classify(code);
}

std::vector<std::string> Warnings::Codes() const {
  std::vector<std::string> all = codes;
  all.resize(notes.size(), "other");
  if (!obstacle.empty()) all.insert(all.begin(), "cannot-start");
  return all;
}

std::vector<std::string> Warnings::Sentences() const {
  std::vector<std::string> sentences;
  if (!obstacle.empty()) {
    sentences.push_back(absl::StrCat("No instance can start: ", obstacle, "."));
  }
  sentences.insert(sentences.end(), notes.begin(), notes.end());
  return sentences;
}

WarningsById LintDefinitions(const Catalog& catalog, const Change& pending,
                             const std::vector<std::string>& ids) {
  std::set<std::string> unserved;
  auto notes = haproxy::Lint(WithRivals(catalog, pending, ids), unserved);
  const auto lost_names = LostNames(catalog, pending, ids);
  WarningsById found;
  for (const std::string& id : ids) {
    const RunSpecPtr spec = Overlay(catalog, pending).FindSpec(id);
    if (!spec) continue;
    Warnings& own = found[id];
    own = {.obstacle = ObstacleOf(*spec),
           .notes = notes[id],
           .leaves_unserved = unserved.contains(id)};
    own.Classify("balancer-label");
    if (lost_names.contains(id)) own.Add("taken-name", lost_names.at(id));
    for (std::string& each : UnknownLabels(spec->labels))
      own.Add("unknown-label", std::move(each));
    NoteMissedVolumes(*spec, own.notes);
    own.Classify("missed-volume");
    NoteSharedGpus(*spec, own.notes);
    own.Classify("shared-gpu");
  }
  return found;
}

std::vector<std::string> IdsDefinedBy(const Change& change) {
  std::vector<std::string> ids;
  for (const auto& [id, entry] : change.specs) {
    if (entry.after) ids.push_back(id);
  }
  return ids;
}

}  // namespace quorate::marathon
