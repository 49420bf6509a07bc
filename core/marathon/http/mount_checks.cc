#include "core/marathon/http/mount_checks.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/named_mounts.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// Empty unless the app comes from a Compose file.
std::string ComposeServiceOf(const RunSpec& spec) {
  const auto label = spec.labels.find("QUORATE_COMPOSE_SERVICE");
  return label == spec.labels.end() ? "" : label->second;
}

bool WritesAlone(const RunSpecPtr& spec, const std::string& name) {
  return spec && !RunsOnce(*spec) &&
         std::ranges::any_of(VolumesOf(*spec), [&](const VolumeSpec& volume) {
           return IsExclusive(volume) &&
                  FullName(*spec, *volume.external) == name;
         });
}

// Compose has no key for sharing. Two services of one name are the same file
// under two project names.
bool AreDistinctServices(const RunSpec& a, const RunSpec& b) {
  const std::string first = ComposeServiceOf(a), second = ComposeServiceOf(b);
  return !first.empty() && !second.empty() && first != second;
}

// A stopped writer counts, since it may be started at any time. So does one
// that another deployment has yet to remove.
absl::Status CheckNewWriter(const Call& call, const Change& change,
                            const RunSpec& spec, const std::string& name) {
  if (Mutated(NamedBug("marathon.second_writer_admitted")))
    return absl::OkStatus();
  // An import creates the apps one by one, without instances.
  if (spec.instances == 0 && call.state().CopiesOf(name).empty())
    return absl::OkStatus();
  for (const auto& [id, workload] : call.state().workloads) {
    RunSpecPtr other = call.catalog().FindSpec(id);
    if (!other) other = workload.active;
    if (id == spec.id || !WritesAlone(other, name)) continue;
    if (change.specs.contains(id)) other = change.specs.at(id).after;
    if (!WritesAlone(other, name) || AreDistinctServices(spec, *other))
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        spec.id, " would write to the volume ", name, " beside ",
        call.Reads(id) ? id : "another team's app",
        ". Delete that app first, which keeps the volume. If both may write at "
        "once, ",
        ComposeServiceOf(spec).empty() || ComposeServiceOf(*other).empty()
            ? "set external.shared in one of the mounts"
            : "give the services different names"));
  }
  return absl::OkStatus();
}

absl::Status CheckReplacedVolume(const State& state, const RunSpec& before,
                                 const RunSpec& after,
                                 const std::string& name) {
  // `mesos deploy` has a stricter check, which --replace-volumes overrides.
  if (!ComposeServiceOf(after).empty() || UsesVolume(before, name) ||
      !state.CopiesOf(name).empty())
    return absl::OkStatus();
  for (const std::string& former : NamedVolumesOf(before)) {
    const VolumeCopy* copy = state.FindVolume(former);
    if (copy == nullptr || UsesVolume(after, former)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(after.id, " has its data in the volume ", former,
                     ", and would start on the new, empty volume ", name,
                     ". Correct the name, or first run 'mesos volume create ",
                     name, " --host=", copy->agent->hostname, "'"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckNamedMounts(const Call& call, const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    if (!entry.after) continue;
    for (const std::string& name : NamedVolumesOf(*entry.after)) {
      if (entry.before) {
        RETURN_IF_ERROR(CheckReplacedVolume(call.state(), *entry.before,
                                            *entry.after, name));
      }
      if (WritesAlone(entry.after, name) && !WritesAlone(entry.before, name))
        RETURN_IF_ERROR(CheckNewWriter(call, change, *entry.after, name));
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::marathon
