#include "sim/checkers/marathon/acknowledged_changes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

bool MayBeDeletedAfter(const marathon::State& state, const std::string& app,
                       marathon::Version version) {
  // Marathon keeps only the latest changes.
  if (!state.changes.empty() && state.changes.front()->version > version) {
    return true;
  }
  return std::ranges::any_of(state.changes, [&](const auto& change) {
    return change->version > version && change->specs.contains(app);
  });
}

}  // namespace

const std::string& CommandOf(const marathon::RunSpec& spec) {
  return spec.app() ? spec.app()->cmd : spec.pod()->containers.front().shell;
}

void AcknowledgedChanges::OnAcknowledged(
    const std::string& app, marathon::Version version,
    const std::optional<Definition>& definition) {
  Acknowledged& newest = newest_[app];
  if (version > newest.version) newest = {version, definition};
}

void AcknowledgedChanges::Check(const marathon::State& state) {
  for (const auto& [app, acknowledged] : newest_) {
    const marathon::RunSpecPtr spec = state.catalog.FindSpec(app);
    std::optional<Definition> stored;
    if (spec) stored = Definition{CommandOf(*spec), spec->instances};
    const bool superseded =
        spec ? spec->version > acknowledged.version
             : MayBeDeletedAfter(state, app, acknowledged.version);
    if (superseded || stored == acknowledged.definition) continue;
    world_.Fail(absl::StrCat(
        "the acknowledged change of ", app, " at version ",
        marathon::FormatTimestamp(acknowledged.version),
        " is lost; the leader ",
        spec ? "has version " + marathon::FormatTimestamp(spec->version)
             : "does not have the app"));
  }
}

}  // namespace quorate::sim
