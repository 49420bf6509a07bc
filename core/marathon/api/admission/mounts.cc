// The changes of mounts that cost data. Those that are usually accidents are
// refused, and the others announced.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/api/admission/checks.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/planning/rollout.h"
#include "core/marathon/state/obstacles.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

using absl::StrCat;

// A named volume, or a path of the agent.
struct DataSource {
  bool is_named = false;
  std::string name;
  auto operator<=>(const DataSource&) const = default;
};

// Each source has one of its mounts, and a writable one if there is any. Only a
// Compose service stays with the agent that has its host paths.
std::map<DataSource, const VolumeSpec*> DataMountsOf(const RunSpec& spec) {
  std::map<DataSource, const VolumeSpec*> mounts;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    const bool named = IsNamed(volume);
    if (!named && (volume.host_path.empty() ||
                   !PoliciesOf(spec).keeps_data_in_host_paths ||
                   IsSystemPath(volume.host_path)))
      continue;
    const VolumeSpec*& mount = mounts[{
        named, named ? FullName(spec, *volume.external) : volume.host_path}];
    if (mount == nullptr || mount->read_only) mount = &volume;
  }
  return mounts;
}

// The mounts of `spec` whose sources `other` lacks.
auto MountsOnlyOf(const RunSpec& spec, const RunSpec& other) {
  auto mounts = DataMountsOf(spec);
  for (const auto& [source, mount] : DataMountsOf(other)) mounts.erase(source);
  return mounts;
}

// The named volumes that `spec`, which may be null, expects to have to itself.
std::set<std::string> WrittenAloneBy(const RunSpecPtr& spec) {
  std::set<std::string> names;
  if (!spec) return names;
  for (const VolumeSpec& volume : VolumesOf(*spec)) {
    if (!IsExclusive(volume) || RunsOnce(*spec)) continue;
    for (int index = std::clamp(spec->instances, 1, kMaxReplicas); index > 0;
         --index)
      names.insert(FullName(*spec, *volume.external, index));
  }
  return names;
}

// The definitions that begin to write to each named volume.
std::map<std::string, std::vector<RunSpecPtr>> NewWriters(
    const Review& review) {
  std::map<std::string, std::vector<RunSpecPtr>> writers;
  for (const SpecChange& entry : review.defined) {
    const std::set<std::string> before = WrittenAloneBy(entry.before);
    for (const std::string& name : WrittenAloneBy(entry.after)) {
      if (!before.contains(name)) writers[name].push_back(entry.after);
    }
  }
  return writers;
}

// Compose has no key for sharing. Two services of one name are the same file
// under two project names.
bool AreDistinctServices(const RunSpec& a, const RunSpec& b) {
  return PoliciesOf(a).shares_volumes_by_name &&
         PoliciesOf(b).shares_volumes_by_name &&
         ComposeSourceOf(a).service != ComposeSourceOf(b).service;
}

bool RunSameProgram(const RunSpec& a, const RunSpec& b) {
  const App &one = *a.app(), &other = *b.app();
  return one.cmd == other.cmd && one.args == other.args && a.env == b.env &&
         one.container->image == other.container->image &&
         one.container->parameters == other.container->parameters;
}

// A directory that is missing or empty on the user's machine becomes a volume.
bool StandsForDirectory(const std::string& volume) {
  return absl::StrContains(volume, "/local.d/") ||
         absl::StrContains(volume, "/home.d/");
}

// A pin has no files.
bool HoldsFiles(const VolumeSpec& mount) {
  return mount.container_path != kHostPinTarget;
}

// The named volumes that `entry` creates, with their mounts.
auto NewVolumesOf(const Review& review, const SpecChange& entry) {
  auto mounts = entry.before ? MountsOnlyOf(*entry.after, *entry.before)
                             : DataMountsOf(*entry.after);
  const auto& project = review.intent.project;
  std::erase_if(mounts, [&](const auto& each) {
    const auto& [source, mount] = each;
    return !source.is_named || !HoldsFiles(*mount) ||
           !review.state.CopiesOf(source.name).empty() ||
           (project && project->imported_volumes.contains(source.name));
  });
  return mounts;
}

// Its image's VOLUMEs that an instance of `workload` has no mount for, or "".
std::string UnmountedPathsOf(const Workload& workload) {
  for (const auto& [id, instance] : workload.instances.all()) {
    for (const Task& task : instance.tasks) {
      if (!task.unmounted_volumes.empty()) return task.unmounted_volumes;
    }
  }
  return "";
}

void CheckLostUploads(Review& review, const SpecChange& entry) {
  std::set<std::string> uploaded;
  for (const VolumeSpec& volume : VolumesOf(*entry.before)) {
    if (IsFiles(volume)) uploaded.insert(volume.container_path);
  }
  for (const auto& [source, mount] : DataMountsOf(*entry.after)) {
    if (source.is_named && uploaded.contains(mount->container_path) &&
        !review.intent.project->imported_volumes.contains(source.name) &&
        StandsForDirectory(source.name)) {
      review.Object(entry.after->id,
                    StrCat(mount->container_path,
                           " was uploaded before, and is now missing or empty; "
                           "restore the files, or add --replace-volumes"));
    }
  }
}

// A database that was renamed, or has a variant in another profile, must not
// start beside its former self. A deployment that deletes the writer of a named
// volume stops it first.
void CheckBesideLeftOut(Review& review, const RunSpec& old, bool is_orphan) {
  if (old.instances == 0) return;
  const auto theirs = DataMountsOf(old);
  for (const auto& [id, entry] : review.change.specs) {
    if (!entry.after || (entry.before && entry.before->instances > 0)) continue;
    for (const auto& [source, own] : DataMountsOf(*entry.after)) {
      const auto other = theirs.find(source);
      const bool can_stop_first = source.is_named && is_orphan;
      if (other == theirs.end() || own->read_only || other->second->read_only ||
          (!is_orphan &&
           own->container_path != other->second->container_path) ||
          (can_stop_first && review.change.specs.contains(old.id)))
        continue;
      review.Object(
          id,
          StrCat("It would write to ", source.name, " beside ", old.id, "; ",
                 can_stop_first
                     ? "add --remove-orphans to stop that first"
                     : "run " +
                           problems::Advice(problems::Remedy::kStopOtherWriter,
                                            old.id) +
                           " first",
                 is_orphan ? "" : ", or deploy both"));
    }
  }
}

// Why the successor would not continue a changed upload, or "".
std::string CauseOfLostChange(const State& state, const SpecChange& entry,
                              const WrittenUploads& written,
                              const WritableUploads::value_type& upload) {
  if (!entry.after) return "it is deleted";
  const RunSpec& spec = *entry.after;
  if (!ContinuesAnyOf(spec, {upload}))
    return WritableUploadsOf(spec).contains(upload.first)
               ? "the uploaded file has changed too"
               : "that is no longer a writable upload";
  if (!OutlastsUpgrade(written) && NeedsNewInstances(*entry.before, spec))
    return StrCat("the agent on ", state.agents.NameOf(written.agent_id),
                  " was older than 4.0 when the service last ran (upgrade that "
                  "agent, and deploy while the service runs)");
  const KnownAgent* home = state.agents.Find(written.agent_id);
  return home != nullptr && home->registered &&
                 !Constraints(spec.constraints).Allow(*home->agent, {})
             ? "its constraints exclude " + home->agent->name()
             : "";
}

// Returns whether the successor continues the change.
bool CheckWrittenUpload(Review& review, const SpecChange& entry,
                        const WrittenUploads& written,
                        const WritableUploads::value_type& upload) {
  const std::string& id = entry.before->id;
  const std::string& path = upload.first;
  const std::string cause =
      CauseOfLostChange(review.state, entry, written, upload);
  if (cause.empty()) return true;
  const bool is_imported =
      entry.after &&
      std::ranges::any_of(VolumesOf(*entry.after), [&](const auto& next) {
        return IsNamed(next) && next.container_path == path;
      });
  const std::string advice = AdviceForWrittenFile(
      id, path,
      ObstaclesOfInstances(review.state, *review.state.FindWorkload(id)));
  if (is_imported) {
    review.Announce(Consequence::Kind::kData, id,
                    StrCat("It has changed ", path,
                           ", and the volume has that change only if you have "
                           "fetched the file since"));
  } else if (!entry.after || review.intent.replace_volumes) {
    review.Announce(Consequence::Kind::kData, id,
                    StrCat("It loses what it has written to ", path,
                           ", because ", cause, "; ", advice));
  } else {
    review.Object(
        id, StrCat("It would lose what it has written to ", path, ", because ",
                   cause, "; ", advice,
                   review.intent.project ? "; to drop it, add --replace-volumes"
                                         : ""));
  }
  return false;
}

}  // namespace

// CheckRemovedMounts refuses all of this for a project.
void CheckReplacedVolumes(Review& review) {
  if (review.intent.replace_volumes || review.intent.project) return;
  for (const auto& [before, after] : review.defined) {
    if (!before) continue;
    const ServicePolicies policies = PoliciesOf(*after);
    const VolumeCopy* left = nullptr;
    for (const auto& [source, mount] : MountsOnlyOf(*before, *after)) {
      if (left == nullptr && source.is_named &&
          !(policies.may_swap_read_only_volumes && mount->read_only))
        left = review.state.FindVolume(source.name);
    }
    if (left == nullptr) continue;
    for (const auto& [source, mount] : MountsOnlyOf(*after, *before)) {
      if (!source.is_named || !review.state.CopiesOf(source.name).empty())
        continue;
      const std::string advice = problems::AdviceUnless(
          ObstaclesOfAgent(review.state, left->agent->id), "run $",
          problems::Remedy::kCreateOtherVolume, source.name,
          left->agent->name());
      review.Refuse(absl::FailedPreconditionError(
          StrCat(after->id, " has its data in the volume ", left->name,
                 ", and would start on the new, empty volume ", source.name,
                 ". Correct the name, or first ",
                 advice.empty() ? "create that volume" : advice)));
    }
  }
}

void CheckRemovedMounts(Review& review) {
  if (review.intent.replace_volumes) return;
  const bool is_project = review.intent.project.has_value();
  for (const SpecChange& entry : review.defined) {
    if (!entry.before) continue;
    for (const auto& [source, mount] :
         MountsOnlyOf(*entry.before, *entry.after)) {
      const bool is_unwritten =
          source.is_named && review.state.CopiesOf(source.name).empty();
      if (mount->read_only || (is_unwritten && !is_project)) continue;
      review.Object(
          entry.after->id,
          StrCat("It keeps ", mount->container_path, " in ", source.name,
                 ", and would start without that data; restore the mount",
                 is_project ? ", or add --replace-volumes"
                            : " unless that is intended"));
    }
    if (is_project) CheckLostUploads(review, entry);
  }
}

// Finds a service that is renamed together with its volume.
void CheckAbandonedVolumes(Review& review) {
  if (review.intent.replace_volumes || !review.intent.project ||
      !review.intent.project->is_commit)
    return;
  std::map<std::string, std::string> left;  // By the path in the container.
  for (const auto& [id, entry] : review.change.specs) {
    if (entry.after) continue;
    for (const auto& [source, mount] : DataMountsOf(*entry.before)) {
      const auto takes_over = [&data = source](const SpecChange& other) {
        return DataMountsOf(*other.after).contains(data);
      };
      if (!mount->read_only && !review.state.CopiesOf(source.name).empty() &&
          std::ranges::none_of(review.defined, takes_over))
        left[mount->container_path + "/"] = source.name;
    }
  }
  for (const auto& [before, after] : review.defined) {
    for (const auto& [source, mount] : DataMountsOf(*after)) {
      const std::string path = mount->container_path + "/";
      const auto old = std::ranges::find_if(left, [&](const auto& each) {
        return each.first.starts_with(path) || path.starts_with(each.first);
      });
      if (!source.is_named || old == left.end() ||
          !review.state.CopiesOf(source.name).empty())
        continue;
      review.Object(
          after->id,
          StrCat("It would start on the new, empty volume ", source.name,
                 ", while the data stays in ", old->second,
                 "; keep the volume's name, or add --replace-volumes"));
    }
  }
}

void CheckInheritedVolumes(Review& review) {
  if (review.intent.restores_volumes) return;
  for (const auto& [id, entry] : review.change.specs) {
    const RunSpecPtr& spec = entry.after;
    if (!spec || !HasPersistentVolumes(*spec) ||
        (entry.before && entry.before->instances >= spec->instances) ||
        std::ranges::none_of(
            review.state.RetainedOf(id), [&](const Reservation* kept) {
              return VolumeLayout(*kept->spec) == VolumeLayout(*spec);
            }))
      continue;
    review.Warn(id,
                StrCat("It starts with the data from before its deletion. "
                       "To start afresh, run ",
                       problems::Advice(problems::Remedy::kDestroyKeptData, id),
                       " after deleting it, or give Marathon "
                       "--volume_retention_seconds=0"));
  }
}

void CheckRestoredMounts(Review& review) {
  if (!review.intent.is_rollback() || review.intent.replace_volumes) return;
  for (const auto& [before, after] : review.defined) {
    if (after->instances == 0) continue;
    for (const auto& [source, mount] :
         before ? MountsOnlyOf(*after, *before) : DataMountsOf(*after)) {
      if (!source.is_named || !review.state.CopiesOf(source.name).empty())
        continue;
      review.Object(after->id,
                    StrCat("Its volume ", source.name,
                           " no longer exists; restore that from a backup, or "
                           "add --replace-volumes to start with an empty one"));
    }
  }
}

// A stopped writer counts, since it may be started at any time. So does one
// that another deployment has yet to remove.
void CheckEarlierWriters(Review& review) {
  const auto writers = NewWriters(review);
  if (writers.empty() || Mutated(NamedBug("marathon.second_writer_admitted")))
    return;
  for (const auto& [id, workload] : review.state.workloads) {
    RunSpecPtr other = review.state.catalog.FindSpec(id);
    if (!other) other = workload.active;
    const std::set<std::string> earlier = WrittenAloneBy(other);
    if (review.change.specs.contains(id))
      other = review.change.specs.at(id).after;
    for (const std::string& name : WrittenAloneBy(other)) {
      if (!earlier.contains(name) || !writers.contains(name)) continue;
      for (const RunSpecPtr& spec : writers.at(name)) {
        // An import creates the apps one by one, without instances.
        if (spec->id == id || AreDistinctServices(*spec, *other) ||
            (spec->instances == 0 && review.state.CopiesOf(name).empty()))
          continue;
        review.Refuse(absl::FailedPreconditionError(StrCat(
            spec->id, " would write to the volume ", name, " beside ",
            review.caller.May(rights::Right::kRead, id) ? id
                                                        : "another team's app",
            ". Delete that app first, which keeps the volume. If both may "
            "write at once, ",
            PoliciesOf(*spec).shares_volumes_by_name &&
                    PoliciesOf(*other).shares_volumes_by_name
                ? "give the services different names"
                : "set external.shared in one of the mounts")));
        break;
      }
    }
  }
}

void CheckWritersTogether(Review& review) {
  // The comparison of all pairs must stay cheap.
  constexpr size_t kMaxCompared = 100;
  for (const auto& [name, writers] : NewWriters(review)) {
    for (size_t i = 1; i < std::min(writers.size(), kMaxCompared); ++i) {
      const RunSpec& spec = *writers[i];
      const RunSpecPtr& first =
          *std::ranges::find_if(writers, [&](const RunSpecPtr& other) {
            return !AreDistinctServices(spec, *other) ||
                   RunSameProgram(spec, *other);
          });
      if (first == writers[i]) continue;
      const std::string clause = StrCat(
          "It writes to the volume ", name, " beside ", first->id,
          ", which would damage a database; give each its own volume, or ",
          PoliciesOf(spec).uses_compose_terms
              ? "use one service with replicas"
              : "set external.shared in one of the mounts");
      review.Warn(spec.id, clause);
      review.Announce(Consequence::Kind::kData, spec.id, clause);
    }
  }
}

void CheckServicesLeftOut(Review& review) {
  if (!review.intent.project) return;
  const Catalog& catalog = review.state.catalog;
  for (const std::string& id : review.intent.project->orphans) {
    CheckBesideLeftOut(review, *catalog.FindSpec(id), /*is_orphan=*/true);
    if (review.change.specs.contains(id)) continue;
    review.Lint(id,
                "It is not among the services, and keeps running; "
                "--remove-orphans deletes it, and keeps its volumes");
  }
  for (const std::string& id : review.intent.project->other_profiles)
    CheckBesideLeftOut(review, *catalog.FindSpec(id), /*is_orphan=*/false);
}

// A replica's volumes stay together by themselves. A service that has both
// volumes already is not made worse by a change.
void CheckVolumeHosts(Review& review) {
  for (const auto& [before, after] : review.defined) {
    if (after->instances == 0 || HasReplicaVolumes(*after)) continue;
    const VolumeCopy* first = nullptr;
    for (const std::string& name : NamedVolumesOf(*after)) {
      const VolumeCopy* copy = review.state.FindVolume(name);
      if (first == nullptr) first = copy;
      if (copy == nullptr || copy->agent->id == first->agent->id ||
          (before && UsesVolume(*before, name) &&
           UsesVolume(*before, first->name)))
        continue;
      // A pin stands for host paths, which cannot move.
      if (name.ends_with(".anchor")) std::swap(first, copy);
      const AgentTable& agents = review.state.agents;
      const std::string advice = problems::AdviceUnless(
          {.silent_host = agents.IsSilent(first->agent->id) ||
                          agents.IsSilent(copy->agent->id)},
          "run $ first", problems::Remedy::kGatherVolumes, copy->name,
          first->agent->name());
      review.Object(
          after->id,
          StrCat("It could not start, because the volume ", first->name,
                 " is on ", first->agent->name(), ", and ", copy->name, " on ",
                 copy->agent->name(), "; ",
                 advice.empty() ? "move one of them once both hosts answer"
                                : advice));
      break;
    }
  }
}

// A change that only deletes is the user's plain request, and may go on to
// delete the volumes.
void AnnounceLeftData(Review& review) {
  std::set<DataSource> in_use;
  bool only_deletes = true;
  for (const auto& [id, entry] : review.change.specs) {
    if (!entry.after) continue;
    only_deletes = false;
    for (const auto& [source, mount] : DataMountsOf(*entry.after))
      in_use.insert(source);
  }
  if (only_deletes) return;
  for (const auto& [id, entry] : review.change.specs) {
    if (!entry.before) continue;
    for (const auto& [source, mount] :
         entry.after ? MountsOnlyOf(*entry.before, *entry.after)
                     : DataMountsOf(*entry.before)) {
      if (mount->read_only || (!entry.after && in_use.contains(source)) ||
          (source.is_named && review.state.CopiesOf(source.name).empty()))
        continue;
      review.Announce(Consequence::Kind::kData, id,
                      StrCat(entry.after ? "It goes on without"
                                         : "It is deleted, and leaves",
                             " the data that it had at ", mount->container_path,
                             ", which stays in ", source.name));
    }
  }
}

void AnnounceDisposableFiles(Review& review) {
  for (const auto& [id, entry] : review.change.specs) {
    if (!entry.before || !entry.after ||
        !UpgradePolicyOf(*entry.after).restart_starts_first)
      continue;
    if (!UpgradePolicyOf(*entry.before).restart_starts_first) {
      review.Announce(Consequence::Kind::kData, id,
                      StrCat("With the label ", kRestartOrderLabel,
                             ", a restart, a stop or a reboot may drop the "
                             "files that it has written outside volumes"));
    } else if (entry.Restarts() && entry.before->instances > 0 &&
               !ConfigDiffers(*entry.before, *entry.after)) {
      review.Announce(Consequence::Kind::kData, id,
                      "It starts first, and so gets new containers without the "
                      "files that it has written outside volumes");
    }
  }
}

void AnnounceLostFiles(Review& review) {
  for (const auto& [id, entry] : review.change.specs) {
    if (!entry.Restarts() || RunsOnce(*entry.after)) continue;
    const Workload& workload = *review.state.FindWorkload(id);
    if (workload.instances.Live() == 0) continue;
    bool hides_files = false;
    for (const auto& [source, mount] : NewVolumesOf(review, entry)) {
      const std::string& path = mount->container_path;
      if (!entry.after->app() || !path.starts_with('/') ||
          std::ranges::any_of(VolumesOf(*entry.before), [&](const auto& old) {
            return old.container_path.starts_with('/') &&
                   IsWithin(path, old.container_path);
          }))
        continue;
      hides_files = true;
      review.Announce(
          Consequence::Kind::kData, id,
          StrCat("The new volume ", source.name,
                 " does not get the files that "
                 "it has written to ",
                 path,
                 problems::AdviceUnless(
                     ObstaclesOfInstances(review.state, workload),
                     "; save them first with $", problems::Remedy::kSaveFiles,
                     StrCat(id, ":", path))));
    }
    const std::string paths = UnmountedPathsOf(workload);
    if (hides_files || paths.empty() ||
        ImageVolumesOf(*entry.after) == ImageVolumes::kDiscard ||
        (PoliciesOf(*entry.after).keeps_files_in_restart &&
         !ConfigDiffers(*entry.before, *entry.after)))
      continue;
    review.Announce(
        Consequence::Kind::kData, id,
        StrCat("The files that it has written to its image's VOLUME ", paths,
               " are lost, because nothing is mounted there"));
  }
}

void CheckWrittenFiles(Review& review) {
  for (const auto& [id, entry] : review.change.specs) {
    if (!entry.before ||
        (entry.after && !ConfigDiffers(*entry.before, *entry.after)))
      continue;
    const Workload& workload = *review.state.FindWorkload(id);
    // One replica stands for all that have changed the same upload.
    std::set<WritableUploads::value_type> lost;
    std::string continued;
    for (const auto& [slot, written] : workload.written_uploads) {
      for (const auto& upload : written.digests) {
        if (lost.contains(upload)) continue;
        if (!ContinuesAnyOf(*entry.before, {upload})) {
          // A rollback can return to a copy that was left behind.
          if (entry.after && ContinuesAnyOf(*entry.after, {upload}))
            continued = upload.first;
        } else if (CheckWrittenUpload(review, entry, written, upload)) {
          continued = upload.first;
        } else {
          lost.insert(upload);
        }
      }
    }
    if (continued.empty() || !entry.Restarts() ||
        workload.instances.Live() == 0 || entry.after->instances != 1 ||
        CapacityOf(*entry.after).minimum_healthy == 0)
      continue;
    review.Announce(Consequence::Kind::kOutage, id,
                    StrCat("It is down until a new instance is ready on the "
                           "same host, because it has changed ",
                           continued, ", which that instance continues"));
  }
}

// A project may have come from Docker, where the volumes have data. The command
// speaks of directories itself, and an anonymous volume has no name to recall.
void AnnounceNewVolumes(Review& review) {
  if (!review.intent.project) return;
  std::set<std::string> named;
  for (const SpecChange& entry : review.defined) {
    const std::string& id = entry.after->id;
    if (entry.before || entry.after->instances == 0 ||
        HasReplicaVolumes(*entry.after))
      continue;
    for (const auto& [source, mount] : NewVolumesOf(review, entry)) {
      if (StandsForDirectory(source.name) ||
          source.name.starts_with(id + "/") ||
          !named.insert(source.name).second)
        continue;
      review.Announce(
          Consequence::Kind::kData, id,
          StrCat("The volume ", source.name, " is new, and has no data yet"));
    }
  }
}

}  // namespace quorate::marathon
