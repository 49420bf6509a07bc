#include "core/marathon/views/warnings.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/discovery/service.h"
#include "core/haproxy/lint.h"
#include "core/launch_spec/lint.h"
#include "core/marathon/catalog/claims.h"
#include "core/marathon/catalog/overlay.h"
#include "core/marathon/engine/wait_reason.h"
#include "core/marathon/json/text.h"
#include "core/marathon/spec/encoding.h"
#include "core/marathon/spec/labels.h"
#include "core/marathon/spec/residency.h"
#include "core/marathon/spec/service_policies.h"
#include "core/marathon/state/shortages.h"
#include "core/problems/remedies.h"

namespace quorate::marathon {
namespace {

constexpr size_t kMaxObstacles = 5;
constexpr size_t kMaxObstacleBytes = 600;
constexpr size_t kMaxPathBytes = 100;
constexpr size_t kMaxHeaderBytes = 700;
constexpr size_t kMaxHeadersBytes = 2400;

// Percent-encodes the bytes that a quoted string should not hold.
std::string WarningValue(absl::string_view text) {
  std::string quoted;
  for (const char c : text) {
    if (quoted.size() >= kMaxHeaderBytes) {
      quoted += "...";
      break;
    }
    if (c == '"' || c == '\\') quoted += '\\';
    if (absl::ascii_isprint(c)) {
      quoted += c;
    } else {
      absl::StrAppendFormat(&quoted, "%%%02X", static_cast<unsigned char>(c));
    }
  }
  return absl::StrCat("299 - \"", quoted, "\"");
}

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

// What follows from the definitions alone. Each of `ids` that exists has an
// entry.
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

// Names the data of a deleted definition with its id that `spec` cannot use.
void NoteKeptVolumes(const State& state, const RunSpec& spec,
                     std::vector<std::string>& notes) {
  if (!HasPersistentVolumes(spec)) return;
  std::set<std::string> seen = {VolumeLayout(spec)};
  for (const Reservation* kept : state.RetainedOf(spec.id)) {
    const std::string other = VolumeLayout(*kept->spec);
    if (!seen.insert(other).second) continue;
    notes.push_back(absl::StrCat(
        "It runs without the kept data of the deleted ", spec.id,
        ", which was ", other, ". To return to that, delete it and run ",
        problems::Advice(problems::Remedy::kUndeleteInstance, spec.id,
                         kept->id),
        "."));
  }
}

// The command stores the new secrets of a Compose file after its dry run.
void NoteMissingSecrets(const State& state, const RunSpec& spec,
                        bool is_pending, std::vector<std::string>& notes) {
  constexpr size_t kMaxNamed = 10;
  if (is_pending && PoliciesOf(spec).brings_secrets) return;
  std::set<std::string> named;
  for (const auto& [key, source] : spec.secrets) {
    if (named.size() < kMaxNamed && LacksSecret(state, spec, source) &&
        named.insert(source).second)
      notes.push_back(MissingSecretText(source));
  }
}

// Adds what depends on the cluster to `linted`, and leaves out the empty
// entries.
WarningsById Completed(const State& state, const Change& pending,
                       const std::vector<std::string>& ids,
                       const WarningsById& linted) {
  WarningsById found;
  for (const std::string& id : ids) {
    const RunSpecPtr spec = Overlay(state.catalog, pending).FindSpec(id);
    if (!spec) continue;
    Warnings warnings = linted.at(id);
    NoteMissingSecrets(state, *spec, pending.specs.contains(id),
                       warnings.notes);
    warnings.Classify("missing-secret");
    NoteKeptVolumes(state, *spec, warnings.notes);
    warnings.Classify("kept-volume");
    if (warnings.obstacle.empty()) {
      warnings.obstacle = RoleObstacle(state, spec->role);
      warnings.awaits_role = !warnings.obstacle.empty();
    }
    if (warnings.obstacle.empty() && warnings.notes.empty()) continue;
    found.emplace(id, std::move(warnings));
  }
  return found;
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

WarningsById FindWarnings(const State& state, const Change& pending,
                          const std::vector<std::string>& ids) {
  return Completed(state, pending, ids,
                   LintDefinitions(state.catalog, pending, ids));
}

std::vector<std::string> IdsDefinedBy(const Change& change) {
  std::vector<std::string> ids;
  for (const auto& [id, entry] : change.specs) {
    if (entry.after) ids.push_back(id);
  }
  return ids;
}

std::vector<std::string> WarningHeaders(const WarningsById& warnings,
                                        bool stored) {
  std::vector<std::string> values;
  size_t bytes = 0;
  size_t left_out = 0;
  const auto add = [&](const auto&... parts) {
    if (bytes >= kMaxHeadersBytes) return void(++left_out);
    values.push_back(WarningValue(absl::StrCat(parts...)));
    bytes += values.back().size();
  };
  for (const auto& [id, own] : warnings) {
    if (own.obstacle.empty()) continue;
    add(id, stored ? " is stored but" : "", " cannot run: ", own.obstacle);
  }
  for (const auto& [id, own] : warnings) {
    for (const std::string& note : own.notes) add(id, ": ", note);
  }
  if (left_out > 0) {
    values.push_back(WarningValue(absl::StrCat(
        left_out, " more not shown; see ",
        stored ? "'mesos apps' or /v2/quorate/apps" : "the response's body")));
  }
  return values;
}

WarningsById WarningCache::Find(const State& state,
                                const std::vector<std::string>& ids) {
  const Version version = state.catalog.version();
  if (std::exchange(version_, version) != version) known_.clear();
  std::vector<std::string> unknown;
  for (const std::string& id : ids) {
    if (!known_.contains(id)) unknown.push_back(id);
  }
  known_.merge(LintDefinitions(state.catalog, Change(), unknown));
  return Completed(state, Change(), ids, known_);
}

}  // namespace quorate::marathon
