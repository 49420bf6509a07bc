#include "core/marathon/http/views/warnings.h"

#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/marathon/state/shortages.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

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

WarningsById FindWarnings(const State& state, const Change& pending,
                          const std::vector<std::string>& ids) {
  return Completed(state, pending, ids,
                   LintDefinitions(state.catalog, pending, ids));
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
