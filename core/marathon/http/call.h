// One request as its handler sees it, and the steps that handlers share.

#ifndef QUORATE_CORE_MARATHON_HTTP_CALL_H_
#define QUORATE_CORE_MARATHON_HTTP_CALL_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/message.h"
#include "core/base/json/value.h"
#include "core/definitions/requests/context.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/http/admitted.h"
#include "core/marathon/http/intent.h"
#include "core/marathon/http/query.h"
#include "core/marathon/http/views/warnings.h"
#include "core/security/rights/caller.h"
#include "io/clock.h"

namespace quorate::framework_host {
class FrameworkHost;
}

namespace quorate::marathon {

class EventStream;
class SharedSteps;

// A handler can use a feature only if its directory may include that parts.h.
struct IngressParts;
struct OperationParts;
struct ProjectParts;
struct VolumeParts;

struct Call {
  Engine& engine;
  VolumeParts& volumes;
  OperationParts& operations;
  ProjectParts& projects;
  IngressParts& ingress;
  const SharedSteps& steps;
  EventStream& events;
  WarningCache& warnings;
  framework_host::FrameworkHost& shell;
  io::Clock& clock;
  const SpecRules& rules;

  const http::Request& request;
  rights::Caller caller;
  std::set<std::string>& affected;  // For the audit log.
  Query query;
  std::string id;    // The app, pod or group in the path; "/" if it has none.
  std::string name;  // The task, instance, version or deployment in the path.
  json::Value body;  // Null unless the route takes a body.

  const State& state() const { return engine.state(); }
  const Catalog& catalog() const { return engine.state().catalog; }
  bool Reads(absl::string_view other_id) const {
    return caller.May(rights::Right::kRead, other_id);
  }
};

// Notes that the request changes `id`, and checks that the caller may. This
// must precede any answer that depends on `id`, even on whether it exists.
absl::Status Affect(const Call& call, const std::string& id);

// The same for the id of a definition in the body. An edit reports a missing
// id.
absl::Status AffectDefinition(const Call& call, const json::Value& definition);

// Checks the caller's rights and bounds for the reversal of a deployment, which
// no other check may prevent.
absl::Status CheckChange(const Call& call, const Change& change);

// For EventStream::Publish: the subscribers that have `right` for `id`.
std::function<bool(const rights::Caller&)> AudienceFor(rights::Right right,
                                                       std::string id);

// The name of a lookup of images or host paths in `group`.
inline std::string LookupKey(const std::string& group, const Query& query) {
  return group + " " + query.Last("lookup").value_or("");
}

using Render = std::function<http::Response(const Submitted&)>;

// The steps that consult every feature, and are therefore implemented above
// them all. Handlers call the functions of the same names below.
class SharedSteps {
 public:
  virtual absl::StatusOr<Admitted> Admit(const Call& call,
                                         const RequestEdit& edit,
                                         const Intent& intent) const = 0;
  virtual http::Response DryRunResponse(const Call& call,
                                        const Admitted& admitted,
                                        bool changes_version) const = 0;
  virtual http::Response Acknowledge(
      const Call& call, const Submitted& submitted, const Render& render,
      const SentencesById& of_admission) const = 0;
  virtual WarningsById WarningsOf(
      const Call& call, const std::vector<std::string>& ids) const = 0;

 protected:
  ~SharedSteps() = default;
};

// {"version": ..., "deploymentId": ...}
http::Response DeploymentResult(const Submitted& submitted);

// Names the deployment that the same request, with the same Quorate-Request-Id,
// has started. No value if there is none.
std::optional<http::Response> AnswerIfRepeated(const Call& call);

// `project` is the one that the request concerns as a whole, if any.
Purpose PurposeOf(const Call& call, Purpose::Kind kind,
                  std::string project = "");

// From the parameters dryRun, force, verify, strict and replaceVolumes.
Intent IntentOf(const Call& call, bool force_by_default = false);

// Runs the admission checks on `edit` of the current catalog.
absl::StatusOr<Admitted> Admit(const Call& call, const RequestEdit& edit,
                               const Intent& intent);

http::Response DryRunResponse(const Call& call, const Admitted& admitted,
                              bool changes_version = false);

// Submits `edit` if it is admitted, or only describes it in a dry run.
// `render` makes the response to an accepted change.
http::Response Deploy(const Call& call, const RequestEdit& edit,
                      const Render& render, const Intent& intent);
inline http::Response Deploy(const Call& call, const RequestEdit& edit,
                             const Render& render = DeploymentResult,
                             bool force_by_default = false) {
  return Deploy(call, edit, render, IntentOf(call, force_by_default));
}

// Publishes the events of an accepted change, and adds the headers
// Marathon-Deployment-Id and Warning to what `render` returns.
http::Response Acknowledge(const Call& call,
                           const absl::StatusOr<Submitted>& submitted,
                           const Render& render = DeploymentResult,
                           const SentencesById& of_admission = {});

// The warnings of the stored definitions `ids`, including what the load
// balancers have reported.
WarningsById WarningsOf(const Call& call, const std::vector<std::string>& ids);

// The stored definition that the path names. NotFound if there is none of the
// right kind that the caller may read.
absl::StatusOr<RunSpecPtr> FindApp(const Call& call);
absl::StatusOr<RunSpecPtr> FindPod(const Call& call);

// The apps at any depth below `group` that the caller may read, sorted by id.
std::vector<RunSpecPtr> AppsBelow(const Call& call, absl::string_view group);

// The kept versions of the stored definition `spec`, newest first.
std::vector<Version> VersionsOf(const State& state, const RunSpec& spec);

// Null unless the version is kept and is of the same kind as the current one.
RunSpecPtr FindVersion(const State& state, const std::string& id,
                       Version version);

// The version of `spec` that call.name gives. NotFound if it is not kept.
absl::StatusOr<RunSpecPtr> FindNamedVersion(const Call& call,
                                            const RunSpec& spec);

// The changes after `version` as one. Empty unless `version` is that of a kept
// change or of the state before the oldest kept change.
std::optional<Change> ChangesSince(const State& state, Version version);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_CALL_H_
