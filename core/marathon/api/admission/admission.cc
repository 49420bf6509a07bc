#include "core/marathon/api/admission/admission.h"

#include <memory>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/marathon/api/admission/checks.h"
#include "core/marathon/engine/deployments/preconditions.h"
#include "core/marathon/engine/deployments/rollback_scope.h"
#include "core/marathon/engine/deployments/takeover.h"
#include "core/marathon/engine/rules/migrations.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/state/shortages.h"
#include "core/marathon/volumes/file_store.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/problems/remedies.h"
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
  if (review.intent.dry_run && !review.intent.is_rollback()) return;
  for (const MissingUpload& missing :
       FindMissingUploads(review.files, review.change)) {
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
      // The master may not have listed its secrets yet.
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

struct AdmissionCheck {
  void (*run)(Review&);
  const char* code;  // Clients act on it, so it never changes.
};

// These follow the validation and the caller's rights. They also run if the
// validation has failed, so that one answer names all that must be corrected.
constexpr AdmissionCheck kDefinitionChecks[] = {
    // No app swaps its volume for a new, empty one, starts without its data,
    // gets that of a deleted app unawares, or returns to a deleted volume.
    {CheckReplacedVolumes, "replaced-volume"},
    {CheckRemovedMounts, "removed-mount"},
    {CheckAbandonedVolumes, "abandoned-volume"},
    {CheckInheritedVolumes, "inherited-volume"},
    {CheckRestoredMounts, "deleted-volume"},
    // No service drops what it has written to an uploaded file.
    {CheckWrittenFiles, "written-files"},
    // No volume gets a second writer: later, in the same change, or because a
    // service was renamed.
    {CheckEarlierWriters, "earlier-writer"},
    {CheckWritersTogether, "two-writers"},
    {CheckServicesLeftOut, "service-left-out"},
    // The cluster has what the definitions name.
    {CheckExternalVolumes, "missing-volume"},
    {CheckExternalSecrets, "missing-secret"},
    {CheckHostPorts, "host-port"},
    {CheckUploads, "missing-upload"},
    // No other app and no daemon has a port that a service publishes.
    {CheckPublishedPorts, "taken-port"},
    {CheckUdpPorts, "taken-udp-port"},
    {CheckDaemonPorts, "daemon-port"},
    // A port with `mode: host` is free on enough hosts.
    {CheckUnofferedPorts, "host-port"},
    // A load balancer has the address of a port.
    {CheckBindAddresses, "bind-address"},
    // No route redirects to an HTTPS that nobody serves.
    {CheckRedirections, "no-https"},
    // A sidecar has a network to share.
    {CheckSidecars, "sidecar-network"},
    // A team keeps to its share of Marathon's memory and of the service ports.
    {CheckMemoryShare, "memory-share"},
    {CheckPortShare, "port-share"},
};

// These decide whether a valid change can be deployed now.
constexpr AdmissionCheck kDeploymentChecks[] = {
    // It cancels no deployment of another team, and destroys no persistent
    // volume. No deployment holds its apps, unless it is forced.
    {CheckRightToForce, "forbidden"},
    {CheckPersistentVolumes, "persistent-volume"},
    {CheckLocks, "locked"},
    // Its services have agents to run on, and the space to start again.
    {CheckConstraints, "constraints"},
    {CheckFullDisks, "full-disk"},
    // It skips no migration, and stops no index that is still needed.
    {CheckOneShots, "skipped-migration"},
    {CheckIndexes, "needed-replica"},
    // Its services have their volumes on one host.
    {CheckVolumeHosts, "volumes-apart"},
    // What it stops has its secrets to start again.
    {CheckSecretsOfStopped, "missing-secret"},
    // The team may start another deployment, and so may Marathon.
    {CheckDeploymentShare, "deployment-share"},
    {CheckRunningDeployments, "deployment-limit"},
};

// These refuse nothing, and say what the user will notice.
constexpr AdmissionCheck kAnnouncements[] = {
    // An app is down, or leaves data behind.
    {AnnounceOutages, "outage"},
    {AnnounceLeftData, "left-data"},
    // It gives its present data to an earlier image.
    {AnnounceDowngrades, kDowngradeCode},
    // It gives up the files of its containers, or loses them.
    {AnnounceDisposableFiles, "disposable-files"},
    {AnnounceLostFiles, "lost-files"},
    // It starts on a volume without data, or on another host than its files.
    {AnnounceNewVolumes, "new-volume"},
    {AnnounceFilesOnClosedHosts, "files-on-closed-host"},
    // It takes a port from the hosts, may collide with the cluster's, or serves
    // a site without TLS at first.
    {AnnounceKeptPorts, "cluster-ports"},
    {AnnouncePlainText, "plain-text"},
};

void RunChecks(std::span<const AdmissionCheck> checks, Review& review) {
  for (const AdmissionCheck& check : checks) {
    review.code = check.code;
    check.run(review);
  }
}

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
    spec->config = change.version;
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
  constexpr char kInvalid[] = "invalid";
  EditNotes notes{.names_unknown_keys = applicant.intent.strict};
  context.notes = &notes;
  context.caller = &applicant.caller;
  absl::StatusOr<Change> edited = edit(context);
  const absl::Status valid = client::WithCodes(
      WithOwnIds(applicant, edited.status()),
      {kInvalid,
       absl::IsNotFound(edited.status()) ? client::kNotFoundCode : kInvalid});
  if (!valid.ok() && !notes.invalid_change) return valid;
  Change& change = valid.ok() ? *edited : *notes.invalid_change;
  change.purpose = applicant.intent.purpose;
  const absl::Status allowed =
      Authorize(applicant.caller, context.catalog, change,
                applicant.engine.options().mesos_user);
  if (!allowed.ok())
    return valid.ok() ? client::WithCodes(allowed, {"forbidden"}) : valid;

  RepeatUnfinishedCanaries(applicant.engine.state(), change);
  Review review(applicant, change);
  review.code = kInvalid;
  review.Refuse(valid);
  RunChecks(kDefinitionChecks, review);
  if (valid.ok()) {
    RunChecks(kDeploymentChecks, review);
    RunChecks(kAnnouncements, review);
  }
  review.code = "no-effect";
  for (const auto& [id, sentences] : notes.warnings) {
    for (const std::string& each : sentences) review.Lint(id, each);
  }
  ASSIGN_OR_RETURN(Admitted admitted, std::move(review).Verdict());
  admitted.change = std::move(change);
  return admitted;
}

}  // namespace quorate::marathon
