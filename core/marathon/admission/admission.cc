#include "core/marathon/admission/admission.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/admission/checks.h"
#include "core/marathon/engine/deployments/migrations.h"
#include "core/marathon/engine/deployments/preconditions.h"
#include "core/marathon/engine/deployments/takeover.h"
#include "core/marathon/engine/volumes/file_store.h"
#include "core/marathon/requests/authorization.h"
#include "core/marathon/spec/encoding.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/state/shortages.h"
#include "core/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

void CheckRightToForce(Review& review) {
  if (review.intent.force != true) return;
  for (const std::string& lock : LocksOf(review.state, review.change)) {
    const Change& locked = *review.state.deployments.at(lock).plan->change;
    if (MayAllOf(review.caller, rights::Right::kDeploy, locked)) continue;
    for (const auto& [id, entry] : locked.specs) {
      if (!review.change.specs.contains(id)) continue;
      review.Refuse(rights::NotAuthorized(
          absl::StrCat("'", id,
                       "' is locked by a deployment that also changes the apps "
                       "of others; wait until it ends")));
    }
  }
}

// A dry run precedes the uploads, and answers with the list of them. A
// rollback has nothing to upload.
void CheckUploads(Review& review) {
  if (review.intent.dry_run && !review.intent.is_rollback) return;
  for (const MissingUpload& missing :
       FindMissingUploads(review.engine, review.change)) {
    if (review.engine.files().Has(UploadName(missing.app_id, missing.digest)))
      continue;
    review.Refuse(InvalidField(
        "/container/volumes",
        absl::StrCat("Marathon does not have the files for '", missing.path,
                     "' of ", missing.app_id,
                     "; they were never uploaded for this app, or have made "
                     "room for newer ones. Deploy the file with their 'source' "
                     "by 'mesos deploy'")));
  }
}

void CheckExternalVolumes(Review& review) {
  if (!review.intent.project) return;
  for (const std::string& name : review.intent.project->external_volumes) {
    if (review.caller.May(rights::Right::kRead, name) &&
        !review.state.CopiesOf(name).empty())
      continue;
    review.Object(
        name, absl::StrCat("the external volume does not exist; run ",
                           problems::Advice(
                               problems::Remedy::kCreateExternalVolume, name)));
  }
}

void CheckExternalSecrets(Review& review) {
  if (!review.intent.project) return;
  for (const SpecChange& entry : review.defined) {
    for (const auto& [key, source] : entry.after->secrets) {
      if (!review.intent.project->external_secrets.contains(source)) continue;
      // A master of 3.1 does not say which secrets it has.
      if (!review.state.stored_secrets)
        review.Warn(entry.after->id, MissingSecretText(source));
      if (LacksSecret(review.state, *entry.after, source))
        review.Lint(entry.after->id, MissingSecretText(source));
    }
  }
}

void CheckPersistentVolumes(Review& review) {
  review.Refuse(KeepsVolumes(review.change));
}

bool MayBeForced(const Intent& intent) {
  return intent.force.value_or(!intent.project);
}

void CheckLocks(Review& review) {
  if (!MayBeForced(review.intent))
    review.Refuse(CheckUnlocked(review.state, review.change));
}

void CheckOneShots(Review& review) {
  review.Refuse(CheckStepsHaveRun(review.state, review.change));
}

void CheckIndexes(Review& review) {
  if (!MayBeForced(review.intent))
    review.Refuse(KeepsWorkingIndexes(review.state, review.change));
}

void CheckRunningDeployments(Review& review) {
  review.Refuse(
      CheckDeploymentLimit(review.state, review.change,
                           review.engine.options().max_running_deployments));
}

using AdmissionCheck = void (*)(Review&);

// These follow the validation and the caller's rights. They also run if the
// validation has failed, so that one answer names all that must be corrected.
constexpr AdmissionCheck kDefinitionChecks[] = {
    CheckReplacedVolumes,   // No app swaps its volume for a new, empty one,
    CheckRemovedMounts,     // starts without its data,
    CheckInheritedVolumes,  // or gets that of a deleted app unawares.
    CheckRestoredMounts,    // No rollback returns to a deleted volume.
    CheckEarlierWriters,    // No volume gets a second writer: later,
    CheckWritersTogether,   // in the same change,
    CheckServicesLeftOut,   // or because a service was renamed.
    CheckExternalVolumes,   // The cluster has the volumes,
    CheckExternalSecrets,   // the secrets,
    CheckHostPorts,         // the fixed ports
    CheckUploads,           // and the files that the definitions name.
    CheckPublishedPorts,    // No other app has a port that a service publishes.
    CheckUdpPorts,          // The same holds for UDP.
    CheckDaemonPorts,       // Nor does a daemon have it.
    CheckUnofferedPorts,    // A port with `mode: host` is free on enough hosts.
    CheckBindAddresses,     // A load balancer has the address of a port.
    CheckRedirections,  // No route redirects to an HTTPS that nobody serves.
    CheckSidecars,      // A sidecar has a network to share.
    CheckMemoryShare,   // A team keeps to its share of Marathon's memory
    CheckPortShare,     // and of the service ports.
};

// These decide whether a valid change can be deployed now.
constexpr AdmissionCheck kDeploymentChecks[] = {
    CheckRightToForce,        // It cancels no deployment of another team.
    CheckPersistentVolumes,   // It destroys no persistent volume.
    CheckLocks,               // No deployment holds its apps, unless forced.
    CheckConstraints,         // Its services have agents to run on.
    CheckFullDisks,           // What it stops has the space to start again.
    CheckOneShots,            // It skips no migration.
    CheckIndexes,             // It stops no index that is still needed.
    CheckVolumeHosts,         // Its services have their volumes on one host.
    CheckSecretsOfStopped,    // What it stops has its secrets to start again.
    CheckDeploymentShare,     // The team may start another deployment,
    CheckRunningDeployments,  // and so may Marathon.
};

// These refuse nothing, and say what the user will notice.
constexpr AdmissionCheck kAnnouncements[] = {
    AnnounceOutages,             // An app is down,
    AnnounceLeftData,            // leaves data behind,
    AnnounceDisposableFiles,     // gives up the files of its containers,
    AnnounceLostFiles,           // loses them,
    AnnounceWrittenFiles,        // loses its changes of uploaded ones,
    AnnounceNewVolumes,          // or starts on a volume without data,
    AnnounceFilesOnClosedHosts,  // or on another host than its files.
    AnnounceTakenUdpPorts,       // It takes a port from the hosts,
    AnnounceKeptPorts,           // may collide with the cluster's,
    AnnouncePlainText,           // or serves a site without TLS at first.
};

// New settings finish an upgrade that was stopped halfway. A version with
// canaries may spread only by a promotion, so its upgrade starts again.
void RepeatUnfinishedCanaries(const State& state, Change& change) {
  for (auto& [id, entry] : change.specs) {
    if (!entry.before || !entry.after || entry.Restarts()) continue;
    const Workload& workload = *state.FindWorkload(id);
    if (workload.canary || !HasOutdatedInstances(workload) ||
        !UpgradePolicyOf(*entry.after).canaries ||
        !ConfigDiffers(*entry.before, *entry.after))
      continue;
    auto spec = std::make_shared<RunSpec>(*entry.after);
    spec->last_config_change_at = change.version;
    entry.after = std::move(spec);
  }
}

// The error for a cycle of dependencies names all of its apps.
absl::Status WithOwnIds(const Applicant& applicant, const absl::Status& error) {
  Problems problems;
  for (const auto& [path, text] : ProblemsOf(error)) {
    problems.Add(path,
                 path == "/dependencies"
                     ? WithoutOthersIds(applicant.caller,
                                        applicant.engine.state().catalog, text)
                     : text);
  }
  return problems.AttachTo(error);
}

}  // namespace

absl::StatusOr<Admitted> Admit(const Applicant& applicant, EditContext context,
                               const RequestEdit& edit) {
  EditNotes notes{.names_unknown_keys = applicant.intent.strict};
  context.notes = &notes;
  context.caller = &applicant.caller;
  absl::StatusOr<Change> edited = edit(context);
  const absl::Status valid = WithOwnIds(applicant, edited.status());
  if (!valid.ok() && !notes.invalid_change) return valid;
  Change& change = valid.ok() ? *edited : *notes.invalid_change;
  const absl::Status allowed =
      Authorize(applicant.caller, context.catalog, change,
                applicant.engine.options().mesos_user);
  if (!allowed.ok()) return valid.ok() ? allowed : valid;

  RepeatUnfinishedCanaries(applicant.engine.state(), change);
  Review review(applicant, change);
  review.Refuse(valid);
  for (const AdmissionCheck check : kDefinitionChecks) check(review);
  if (valid.ok()) {
    for (const AdmissionCheck check : kDeploymentChecks) check(review);
    for (const AdmissionCheck check : kAnnouncements) check(review);
  }
  for (const auto& [id, sentences] : notes.warnings) {
    for (const std::string& each : sentences) review.Lint(id, each);
  }
  std::vector<Consequence> consequences = std::move(review.consequences);
  ASSIGN_OR_RETURN(SentencesById warnings, std::move(review).Verdict());
  return Admitted{std::move(change), std::move(warnings),
                  std::move(consequences)};
}

std::vector<MissingUpload> FindMissingUploads(Engine& engine,
                                              const Change& change) {
  std::vector<MissingUpload> missing;
  for (const auto& [id, entry] : change.specs) {
    if (!entry.after) continue;
    for (const auto& [digest, path] : UploadsOf(*entry.after)) {
      if (!engine.files().uploads().contains(UploadName(id, digest)) &&
          !(entry.before && UploadsOf(*entry.before).contains(digest))) {
        missing.push_back({id, digest, path});
      }
    }
  }
  return missing;
}

}  // namespace quorate::marathon
