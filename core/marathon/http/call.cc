#include "core/marathon/http/call.h"

#include <ranges>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/text/text.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/problem.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/http/responses.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// Deriving the id lets every leader recognize the request. It is empty for a
// request without an id.
std::string DeploymentIdFor(const http::Request& request) {
  const std::string key =
      request.headers.Get("Quorate-Request-Id").value_or("");
  if (key.empty()) return "";
  const std::string text =
      absl::StrCat(request.principal.value_or(""), "\n", key, "\n",
                   request.method, request.path, "\n", request.body);
  std::string id = absl::BytesToHexString(crypto::Sha256(text)).substr(0, 32);
  for (const size_t dash : {8U, 13U, 18U, 23U}) id.insert(dash, "-");
  return id;
}

}  // namespace

std::optional<http::Response> AnswerIfRepeated(const Call& call) {
  const std::string id = DeploymentIdFor(call.request);
  if (id.empty() || (!call.state().deployments.contains(id) &&
                     call.state().FindOutcome(id) == nullptr))
    return std::nullopt;
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("deploymentId", id).Put("repeated", true);
    out.Put("changes", std::vector<std::string>());
  });
}

absl::Status Affect(const Call& call, const std::string& id) {
  call.affected.insert(id);
  return call.caller.Check(call.query.Flag("wipe") ? rights::Right::kAdminister
                                                   : rights::Right::kDeploy,
                           id);
}

absl::Status AffectDefinition(const Call& call, const json::Value& definition) {
  if (definition["id"].is_null()) return absl::OkStatus();
  return Affect(call, ResolveId(definition["id"].AsString()));
}

absl::Status CheckChange(const Call& call, const Change& change) {
  RETURN_IF_ERROR(Authorize(call.caller, call.catalog(), change,
                            call.engine.options().mesos_user));
  for (const auto& [id, entry] : change.specs) call.affected.insert(id);
  return absl::OkStatus();
}

std::function<bool(const rights::Caller&)> AudienceFor(rights::Right right,
                                                       std::string id) {
  return [right, id = std::move(id)](const rights::Caller& caller) {
    return caller.May(right, id);
  };
}

http::Response DeploymentResult(const Submitted& submitted) {
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("version", submitted.change->version);
    out.Put("deploymentId", submitted.deployment_id);
  });
}

Purpose PurposeOf(const Call& call, Purpose::Kind kind, std::string project) {
  constexpr size_t kMaxMessageBytes = 200;
  // A follower sends the subject of its commit.
  const std::string message = call.query.Last("message").value_or(
      call.query.Last("subject").value_or(""));
  return {.kind = kind,
          .requester = call.request.principal.value_or(""),
          .subject = call.id,
          .project = std::move(project),
          .message = Abbreviate(text::ValidUtf8(message), kMaxMessageBytes)};
}

Intent IntentOf(const Call& call, bool force_by_default) {
  const Query& query = call.query;
  Intent intent{.purpose = PurposeOf(call, Purpose::Kind::kEdit),
                .dry_run = query.Flag("dryRun"),
                .verify = query.Flag("verify"),
                .force = query.Flag("force", force_by_default),
                .strict = query.Flag("strict"),
                .replace_volumes = query.Flag("replaceVolumes")};
  intent.moves_marathon = intent.dry_run && query.Flag("movesMarathon");
  if (intent.dry_run && !query.Last("force") && !force_by_default)
    intent.force.reset();
  return intent;
}

absl::StatusOr<Admitted> Admit(const Call& call, const RequestEdit& edit,
                               const Intent& intent) {
  return call.steps.Admit(call, edit, intent);
}

http::Response Deploy(const Call& call, const RequestEdit& edit,
                      const Render& render, const Intent& intent) {
  absl::StatusOr<Admitted> admitted = Admit(call, edit, intent);
  if (intent.dry_run)
    return admitted.ok()
               ? DryRunResponse(call, *admitted, intent.changes_version)
               : ErrorResponse(admitted.status());
  // The engine also counts the refusals.
  const absl::StatusOr<Submitted> submitted = call.engine.SubmitAs(
      DeploymentIdFor(call.request),
      [&](const Catalog&, Version) -> absl::StatusOr<Change> {
        RETURN_IF_ERROR(admitted.status());
        return std::move(admitted->change);
      },
      intent.force == true, intent.verify);
  if (!submitted.ok()) return ErrorResponse(submitted.status());
  return Acknowledge(call, submitted, render, admitted->warnings);
}

http::Response DryRunResponse(const Call& call, const Admitted& admitted,
                              bool changes_version) {
  return call.steps.DryRunResponse(call, admitted, changes_version);
}

http::Response Acknowledge(const Call& call,
                           const absl::StatusOr<Submitted>& submitted,
                           const Render& render,
                           const SentencesById& of_admission) {
  if (!submitted.ok()) return ErrorResponse(submitted.status());
  return call.steps.Acknowledge(call, *submitted, render, of_admission);
}

WarningsById WarningsOf(const Call& call, const std::vector<std::string>& ids) {
  return call.steps.WarningsOf(call, ids);
}

absl::StatusOr<RunSpecPtr> FindApp(const Call& call) {
  RunSpecPtr spec = call.catalog().FindSpec(call.id);
  if (spec && spec->app() && call.Reads(call.id)) return spec;
  return absl::NotFoundError(
      absl::StrCat("App '", call.id, "' does not exist"));
}

absl::StatusOr<RunSpecPtr> FindPod(const Call& call) {
  RunSpecPtr spec = call.catalog().FindSpec(call.id);
  if (spec && spec->pod() && call.Reads(call.id)) return spec;
  return absl::NotFoundError(
      absl::StrCat("Pod '", call.id, "' does not exist"));
}

std::vector<RunSpecPtr> AppsBelow(const Call& call, absl::string_view group) {
  std::vector<RunSpecPtr> apps = call.catalog().SpecsBelow(group);
  std::erase_if(apps, [&](const RunSpecPtr& spec) {
    return !spec->app() || !call.Reads(spec->id);
  });
  return apps;
}

std::vector<Version> VersionsOf(const State& state, const RunSpec& spec) {
  std::vector<Version> versions = {spec.version};
  for (const auto& [version, earlier] :
       std::views::reverse(state.FindWorkload(spec.id)->versions)) {
    if (version < spec.version && earlier->body.index() == spec.body.index()) {
      versions.push_back(version);
    }
  }
  return versions;
}

RunSpecPtr FindVersion(const State& state, const std::string& id,
                       Version version) {
  const RunSpecPtr current = state.catalog.FindSpec(id);
  if (!current) return nullptr;
  if (current->version == version) return current;
  const auto& versions = state.FindWorkload(id)->versions;
  const auto it = versions.find(version);
  if (it == versions.end() ||
      it->second->body.index() != current->body.index()) {
    return nullptr;
  }
  return it->second;
}

absl::StatusOr<RunSpecPtr> FindNamedVersion(const Call& call,
                                            const RunSpec& spec) {
  if (const std::optional<Version> version = ParseTimestamp(call.name)) {
    if (RunSpecPtr found = FindVersion(call.state(), spec.id, *version)) {
      return found;
    }
  }
  return absl::NotFoundError(
      absl::StrCat(spec.app() ? "App '" : "Pod '", spec.id,
                   "' does not exist in version ", call.name));
}

std::optional<Change> ChangesSince(const State& state, Version version) {
  bool known = version == state.catalog.version();
  Change since;
  for (const ChangePtr& change : state.changes) {
    known |= change->version == version;
    if (change->version <= version) continue;
    const auto root = change->groups.find(kRootId);
    known |= root != change->groups.end() && root->second.before &&
             root->second.before->version == version;
    Append(*change, since);
  }
  if (!known) return std::nullopt;
  return since;
}

}  // namespace quorate::marathon
