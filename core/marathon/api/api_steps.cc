#include "core/marathon/api/api_steps.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/problem.h"
#include "core/marathon/api/admission/admission.h"
#include "core/marathon/engine/deployments/takeover.h"
#include "core/marathon/engine/instances/route_watch.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/http/event_stream.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/apps.h"
#include "core/marathon/http/views/deployments.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/projects/records/project.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/files.h"
#include "core/network/haproxy/problems.h"

namespace quorate::marathon {
namespace {

// Empty for the removal of an app, which ends in app_terminated_event.
absl::string_view EventFor(const SpecChange& entry) {
  if (!entry.after) return entry.before->pod() ? "pod_deleted_event" : "";
  if (entry.after->app()) return "api_post_event";
  return entry.before ? "pod_updated_event" : "pod_created_event";
}

void PublishWhenDurable(const Call& call, const ChangePtr& change) {
  if (call.events.subscribers() == 0) return;
  call.engine.WhenDurable([&events = call.events, change,
                           ip = call.request.peer.ip, uri = call.request.path] {
    for (const auto& item : change->specs) {
      const SpecChange& entry = item.second;
      if (EventFor(entry).empty()) continue;
      const bool has_definition = entry.after && entry.after->app();
      events.Publish(
          EventFor(entry), change->version,
          [&](ObjectWriter& out) {
            out.Put("clientIp", ip).Put("uri", uri);
            if (!has_definition) return;
            ObjectWriter app = out.Object("appDefinition");
            WriteVersionedSpec(*entry.after, app);
          },
          AudienceFor(
              has_definition ? rights::Right::kRead : rights::Right::kMonitor,
              item.first));
    }
  });
}

// The definitions that a request has changed, and the one that it has sent
// again without a change.
std::vector<std::string> IdsSentBy(const Call& call, const Change& change) {
  std::vector<std::string> ids = IdsDefinedBy(change);
  if (!change.specs.contains(call.id) && call.catalog().FindSpec(call.id)) {
    ids.push_back(call.id);
  }
  return ids;
}

// A note on a conflict names the other app.
WarningsById ForCaller(const Call& call, WarningsById warnings) {
  if (call.Reads(kRootId)) return warnings;
  for (auto& [id, own] : warnings) {
    for (std::string& note : own.notes) {
      note = WithoutOthersIds(call.caller, call.catalog(), note);
    }
  }
  return warnings;
}

// Warns of a recent instance that became ready without an expected port.
void NoteClosedPort(const Call& call, const std::string& id,
                    WarningsById& warnings) {
  for (const auto& [key, each] :
       call.state().FindWorkload(id)->instances.all()) {
    if (each.closed_port == 0 || each.awaits_ports || each.decommissioned ||
        call.clock.WallNow() - each.staged_at > std::chrono::hours(1))
      continue;
    return warnings[id].Add(
        "port-given-up",
        absl::StrCat(
            "A new instance counted as ready without listening on port ",
            each.closed_port,
            ", as its predecessor did. If callers need that port, roll back "
            "and "
            "add a healthcheck."));
  }
}

// During a deployment, the port may be about to open.
void NoteUnusedPorts(const Call& call, const std::string& id,
                     WarningsById& warnings) {
  const Workload& workload = *call.state().FindWorkload(id);
  if (!workload.deployment_id.empty()) return;
  const std::set<int> ports = call.engine.routes().UnusedPortsOf(workload);
  if (ports.empty()) return;
  warnings[id].Add(
      "unused-port",
      absl::StrCat("It does not listen on the published port",
                   ports.size() == 1 ? " " : "s ", absl::StrJoin(ports, ", "),
                   "; if that stays so, correct 'ports' or 'expose'."));
}

void NoteCutOffBalancers(const Call& call, const std::string& id,
                         WarningsById& warnings) {
  const Workload& workload = *call.state().FindWorkload(id);
  for (const std::string& name : call.engine.routes().CutOffBalancers(workload))
    warnings[id].Add(
        "balancer-cut-off",
        absl::StrCat("The load balancer ", name,
                     " cannot connect to it, so its clients there get no "
                     "answer; check the network between the hosts."));
}

// The warnings of admission come first, because only this answer has them.
WarningsById Joined(const SentencesById& of_admission, WarningsById lasting,
                    const SentencesById& codes = {}) {
  for (const auto& [id, sentences] : of_admission) {
    Warnings& own = lasting[id];
    const Warnings later = own;
    own.notes = sentences;
    own.codes = codes.contains(id) ? codes.at(id) : std::vector<std::string>();
    for (size_t i = 0; i < later.notes.size(); ++i) {
      if (std::ranges::count(sentences, later.notes[i]) == 0)
        own.Add(later.codes.at(i), later.notes[i]);
    }
  }
  return lasting;
}

void WriteConsequence(const Consequence& each, ObjectWriter& out) {
  constexpr const char* kKinds[] = {"outage", "data", "exposure"};
  out.Put("kind", kKinds[static_cast<int>(each.kind)]);
  out.Put("id", each.id).Put("message", each.sentence).Put("code", each.code);
}

bool MovesHeads(const State& state, const Change& change) {
  return change.purpose.kind == Purpose::Kind::kRollback &&
         std::ranges::any_of(change.restored, [&](const auto& each) {
           return state.revisions.at(each.first).head != each.second.revision;
         });
}

// The services that a user might expect `change` to start, and that it leaves
// stopped.
std::vector<std::string> ServicesLeftStopped(const State& state,
                                             const Change& change) {
  const Purpose& purpose = change.purpose;
  std::vector<std::string> ids;
  if (purpose.project.empty() || purpose.kind == Purpose::Kind::kStop ||
      purpose.kind == Purpose::Kind::kEdit)
    return ids;
  for (const auto& [id, spec] : ServicesOf(state.catalog, purpose.project)) {
    const RunSpecPtr& after =
        change.specs.contains(id) ? change.specs.at(id).after : spec;
    const RevisionTree& tree = state.revisions.at(id);
    if (after && after->instances == 0 && IsWithin(id, purpose.subject) &&
        (tree.StaysStopped() ||
         (purpose.kind == Purpose::Kind::kStart && tree.current().ran > 0)))
      ids.push_back(id);
  }
  return ids;
}

// With restores=VERSION, the new definition has that version's configuration
// and revision, as after the rollback of a deployment.
absl::StatusOr<Change> AsRestoration(const Call& call, Change change) {
  const std::optional<std::string> text = call.query.Last("restores");
  if (!text) return change;
  const std::optional<Version> version = ParseTimestamp(*text);
  const RunSpecPtr earlier =
      version ? FindVersion(call.state(), call.id, *version) : nullptr;
  const auto entry = change.specs.find(call.id);
  const RunSpecPtr wanted = entry == change.specs.end()
                                ? call.catalog().FindSpec(call.id)
                                : entry->second.after;
  if (!earlier || !wanted || ConfigDiffers(*earlier, *wanted)) {
    return InvalidField(
        "/",
        "the parameter 'restores' must name a kept version that differs from "
        "this definition at most in its number of instances");
  }
  if (entry == change.specs.end()) return change;
  change.restored[call.id] = {RevisionOf(call.state().revisions, *earlier)};
  if (entry->second.Restarts()) RestoreConfig(*earlier, change);
  return change;
}

}  // namespace

absl::StatusOr<Admitted> ApiSteps::Admit(const Call& call,
                                         const RequestEdit& edit,
                                         const Intent& intent) const {
  const State& state = call.state();
  const EditContext context{
      .catalog = state.catalog,
      .rules = call.rules,
      .version = call.engine.NextVersion(),
      .find_version =
          [&](const std::string& id, Version earlier) {
            return FindVersion(state, id, earlier);
          },
      .revision_of = std::bind_front(RevisionOf, std::cref(state.revisions)),
      .changes_since =
          [&](Version earlier) { return ChangesSince(state, earlier); },
      .keep_instances = call.query.Flag("keepInstances")};
  return marathon::Admit({call.engine, call.volumes.files, call.volumes.survey,
                          call.rules, call.caller, intent},
                         context, [&](const EditContext& noting) {
                           absl::StatusOr<Change> change = edit(noting);
                           if (!change.ok()) return change;
                           for (const auto& [id, entry] : change->specs) {
                             if (call.Reads(id)) call.affected.insert(id);
                           }
                           return AsRestoration(call, *std::move(change));
                         });
}

http::Response ApiSteps::DryRunResponse(const Call& call,
                                        const Admitted& admitted,
                                        bool changes_version) const {
  const State& state = call.state();
  const Change& change = admitted.change;
  WarningsById warnings = Joined(
      admitted.warnings,
      ForCaller(call, FindWarnings(state, change, IdsSentBy(call, change))),
      admitted.warning_codes);
  const Takeover takeover = PlanTakeover(state, change, /*verify=*/false);
  for (const auto& [id, entry] : takeover.abandoned.specs) {
    warnings[id].Add(
        "abandoned-upgrade",
        "Stopping it gives up the upgrade that was not promoted, and restores "
        "the earlier definition.");
  }
  http::Response response = ObjectResponse([&](ObjectWriter& out) {
    WriteDryRun(state, change, warnings, out);
    WriteMissingFiles(call, change, out);
    out.PutEachIfAny("warnings", admitted.warnings,
                     [&](const auto& own, ObjectWriter& item) {
                       item.Put("id", own.first).Put("warnings", own.second);
                       item.Put("codes", admitted.warning_codes.at(own.first));
                     });
    out.PutEachIfAny("consequences", admitted.consequences, WriteConsequence);
    out.PutIfSet("leftStopped", ServicesLeftStopped(state, change));
    if (changes_version || MovesHeads(state, change))
      out.Put("changesRevisions", true);
    out.Put("volumeRetentionSeconds",
            call.engine.options().volume_retention / std::chrono::seconds(1));
  });
  for (const std::string& value : WarningHeaders(warnings, /*stored=*/false)) {
    response.headers.Add("Warning", value);
  }
  return response;
}

http::Response ApiSteps::Acknowledge(const Call& call,
                                     const Submitted& submitted,
                                     const Render& render,
                                     const SentencesById& of_admission) const {
  PublishWhenDurable(call, submitted.change);
  http::Response response = render(submitted);
  response.headers.Set("Marathon-Deployment-Id", submitted.deployment_id);
  const WarningsById warnings = Joined(
      of_admission,
      ForCaller(call, call.warnings.Find(call.state(),
                                         IdsSentBy(call, *submitted.change))));
  for (const std::string& value : WarningHeaders(warnings, /*stored=*/true)) {
    LOG(WARNING) << "answering with the warning " << value;
    response.headers.Add("Warning", value);
  }
  return response;
}

WarningsById ApiSteps::WarningsOf(const Call& call,
                                  const std::vector<std::string>& ids) const {
  WarningsById warnings = call.warnings.Find(call.state(), ids);
  for (const std::string& id : ids) {
    const RunSpecPtr spec = call.catalog().FindSpec(id);
    if (!spec) continue;
    NoteClosedPort(call, id, warnings);
    NoteUnusedPorts(call, id, warnings);
    NoteCutOffBalancers(call, id, warnings);
    if (!call.ingress.balancers.empty()) {
      for (const auto& note :
           call.ingress.balancers.NotesOf(id, warnings[id].notes))
        warnings[id].Add(CodeOf(haproxy::ReportedCause(note.code)), note.text);
    }
    if (call.ingress.issuer != nullptr && !CertifiedNamesOf(*spec).empty()) {
      call.ingress.issuer->AddNotes(*spec, warnings[id].notes);
      warnings[id].Classify("certificate");
    }
  }
  return ForCaller(call, std::move(warnings));
}

}  // namespace quorate::marathon
