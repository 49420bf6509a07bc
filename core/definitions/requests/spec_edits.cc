#include "core/definitions/requests/spec_edits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/write.h"
#include "core/definitions/requests/admission.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/client/codes.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using json::Value;

// The stored members that a partial update keeps. A deprecated field in the
// update replaces the current field that it is converted to.
Value::Object KeptMembers(const RunSpec& stored, const Value& update) {
  Value::Object kept = json::Parse(SpecToJson(stored)).value().members();
  kept.erase("residency");
  if (!update["uris"].is_null()) kept.erase("fetch");
  if (!update["ports"].is_null()) kept.erase("portDefinitions");
  if (!update["ipAddress"].is_null() ||
      !update["container"]["docker"]["network"].is_null()) {
    kept.erase("networks");
  }
  if (!update["ipAddress"]["discovery"]["ports"].items().empty() &&
      stored.app()->container) {
    Value::Object container = kept["container"].members();
    container.erase("portMappings");
    kept["container"] = Value(std::move(container));
  }
  return kept;
}

RunSpec ReadMerged(Admission& admission, const std::string& id,
                   const Field& update, const RunSpec* stored) {
  Value::Object members;
  if (stored != nullptr) members = KeptMembers(*stored, update.value());
  for (const auto& [key, value] : update.value().members()) {
    if (!value.is_null()) members[key] = value;
  }
  members["id"] = Value(id);
  if (stored != nullptr && update.value()["portDefinitions"].is_null()) {
    // The stored port definitions are void if the app leaves the host network.
    Problems ignored;
    const Value probe(members);
    if (ReadApp(Field(probe, ignored)).network_mode() !=
        NetworkSpec::Mode::kHost) {
      members.erase("portDefinitions");
    }
  }
  const Value merged(std::move(members));
  return ReadApp(admission.Open(merged, update.path()));
}

absl::Status RestoreVersion(const EditContext& context, Admission& admission,
                            const std::string& id, const Field& update) {
  const bool has_more =
      std::ranges::any_of(update.value().members(), [](const auto& member) {
        return member.first != "id" && member.first != "version" &&
               !member.second.is_null();
      });
  if (has_more) {
    admission.invalid().Add(
        update["version"].path(),
        "The 'version' field may only be combined with the 'id' field. Remove "
        "it, or use partialUpdate=false.");
    return absl::OkStatus();
  }
  Version version;
  if (!update["version"].Read(version)) return absl::OkStatus();
  const RunSpecPtr earlier = context.find_version(id, version);
  if (!earlier) {
    return absl::NotFoundError(absl::StrCat(
        "App '", id, "' does not exist in version ", FormatTimestamp(version)));
  }
  RunSpec spec = *earlier;
  admission.Admit(spec, update.path());
  return absl::OkStatus();
}

// Returns NotFound. Other errors are left in `admission`.
absl::Status Update(const EditContext& context, Admission& admission,
                    const std::string& id, const Field& update,
                    UpdateMode mode) {
  if (!update.IsObject()) return absl::OkStatus();
  RunSpecPtr stored = context.catalog.FindSpec(id);
  if (stored && !stored->app()) stored = nullptr;
  if (!stored && mode == UpdateMode::kPatch) {
    return absl::NotFoundError(absl::StrCat("App '", id, "' does not exist"));
  }
  if (mode == UpdateMode::kReplace) stored = nullptr;
  if (stored && update["version"].present()) {
    return RestoreVersion(context, admission, id, update);
  }
  RunSpec spec = ReadMerged(admission, id, update, stored.get());
  admission.Admit(spec, update.path(), update.value());
  return absl::OkStatus();
}

absl::StatusOr<Change> Create(const EditContext& context, Admission& admission,
                              RunSpec& spec, const Value& body) {
  admission.Admit(spec, "", body);
  const RunSpecPtr stored = context.catalog.FindSpec(spec.id);
  if (stored && !admission.malformed()) {
    return client::WithCodes(absl::AlreadyExistsError(absl::StrCat(
                                 stored->app() ? "An app" : "A pod",
                                 " with id [", spec.id, "] already exists.")),
                             {"id-taken"});
  }
  return std::move(admission).Finish();
}

}  // namespace

absl::StatusOr<Change> CreateApp(const EditContext& context, const Value& body,
                                 RunSpec* as_sent) {
  Admission admission(context);
  RunSpec spec = ReadApp(admission.Open(body));
  absl::StatusOr<Change> change = Create(context, admission, spec, body);
  spec.version = context.version;
  if (as_sent != nullptr) *as_sent = std::move(spec);
  return change;
}

absl::StatusOr<Change> UpdateApp(const EditContext& context,
                                 const std::string& id, const Value& body,
                                 UpdateMode mode) {
  Admission admission(context);
  RETURN_IF_ERROR(Update(context, admission, id, admission.Open(body), mode));
  return std::move(admission).Finish();
}

absl::StatusOr<Change> UpdateApps(const EditContext& context, const Value& body,
                                  UpdateMode mode) {
  Admission admission(context);
  for (const Field& update : admission.Open(body).Items()) {
    std::string id;
    if (!update["id"].Required().Read(id)) continue;
    RETURN_IF_ERROR(Update(context, admission, ResolveId(id), update, mode));
  }
  return std::move(admission).Finish();
}

absl::StatusOr<Change> CreatePod(const EditContext& context,
                                 const Value& body) {
  Admission admission(context);
  RunSpec spec = ReadPod(admission.Open(body));
  return Create(context, admission, spec, body);
}

absl::StatusOr<Change> UpdatePod(const EditContext& context,
                                 const std::string& id, const Value& body) {
  Admission admission(context);
  RunSpec spec = ReadPod(admission.Open(body));
  if (!admission.malformed() && spec.id != id) {
    return absl::InvalidArgumentError(absl::StrCat(
        "'", id, "' does not match the definition's id '", spec.id, "'"));
  }
  admission.Admit(spec, "", body);
  return std::move(admission).Finish();
}

}  // namespace quorate::marathon
