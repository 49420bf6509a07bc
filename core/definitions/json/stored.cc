#include "core/definitions/json/stored.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/value.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/json/field.h"
#include "core/definitions/json/object.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/write.h"
#include "core/network/discovery/service.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// Every record starts with this number. Increase it when an older release
// would misread the record.
constexpr int kFormat = 1;

void WriteStoredSpec(const RunSpec& spec, ObjectWriter& out) {
  ObjectWriter object = out.Object(spec.app() ? "app" : "pod");
  WriteSpec(spec, object);
  WriteVersionInfo(spec, object);
  if (spec.claims_since != Version())
    object.Put("claimsSince", spec.claims_since);
  if (spec.contested_claims.empty()) return;
  ObjectWriter claims = object.Object("contestedClaims");
  for (const auto& [claim, since] : spec.contested_claims) {
    claims.Put(claim, since);
  }
}

// Release 3.0 stored one time for all claims of a definition.
void DateOlderClaims(RunSpec& spec) {
  if (spec.claims_since == Version() || !spec.contested_claims.empty()) return;
  for (const std::string& claim : ClaimsOf(spec))
    spec.contested_claims[claim] = spec.claims_since;
  spec.contested_claims[discovery::kNameClaim] = spec.claims_since;
}

RunSpecPtr ReadStoredSpec(const Field& record) {
  const bool is_pod = record["pod"].present();
  const Field field = record[is_pod ? "pod" : "app"].Required();
  RunSpec spec = is_pod ? ReadPod(field, {.default_host_port = false})
                        : ReadApp(field, {.default_port_index = false});
  field["version"].Required().Read(spec.version);
  const Field info = field["versionInfo"];
  info["lastScalingAt"].Required().Read(spec.last_scaling_at);
  info["lastConfigChangeAt"].Required().Read(spec.config);
  field["claimsSince"].Read(spec.claims_since);
  for (const auto& [claim, since] : field["contestedClaims"].Members()) {
    since.Read(spec.contested_claims[claim]);
  }
  DateOlderClaims(spec);
  return std::make_shared<const RunSpec>(std::move(spec));
}

void WriteStoredGroup(const GroupSpec& group, ObjectWriter& out) {
  out.Put("id", group.id).Put("dependencies", group.dependencies);
  out.Put("enforceRole", group.enforce_role).Put("version", group.version);
}

GroupSpec ReadStoredGroup(const Field& field) {
  GroupSpec group;
  field["id"].Required().Read(group.id);
  field["dependencies"].Read(group.dependencies);
  field["enforceRole"].Read(group.enforce_role);
  field["version"].Required().Read(group.version);
  return group;
}

// A change is a sequence of lines, each a JSON record of its own, so that its
// size is not bounded by the JSON reader's limit on one document.
enum class Line { kSpecBefore, kSpecAfter, kGroupBefore, kGroupAfter };
constexpr absl::string_view kLineNames[] = {"specBefore", "specAfter",
                                            "groupBefore", "groupAfter"};

template <typename T>
void AppendLine(Line line, const T& value,
                void (*write)(const T&, ObjectWriter&), std::string& text) {
  text += '\n';
  text += ObjectText([&](ObjectWriter& out) {
    out.Put("format", kFormat).Put("entry", NameOf(line, kLineNames));
    write(value, out);
  });
}

void ReadLine(const Field& field, Change& change) {
  Line line = Line::kSpecBefore;
  if (!field["entry"].Required().ReadEnum(line, kLineNames)) return;
  if (line == Line::kSpecBefore || line == Line::kSpecAfter) {
    const RunSpecPtr spec = ReadStoredSpec(field);
    SpecChange& entry = change.specs[spec->id];
    (line == Line::kSpecBefore ? entry.before : entry.after) = spec;
  } else {
    const GroupSpec group = ReadStoredGroup(field);
    GroupChange& entry = change.groups[group.id];
    (line == Line::kGroupBefore ? entry.before : entry.after) = group;
  }
}

constexpr absl::string_view kPurposeNames[] = {
    "edit", "files", "commit", "stop", "start", "rollback", "undo"};
constexpr absl::string_view kRestoredConfigNames[] = {"none", "earlier",
                                                      "undone"};

void WriteMeaning(const Change& change, ObjectWriter& out) {
  const Purpose& purpose = change.purpose;
  out.Put("kind", NameOf(purpose.kind, kPurposeNames));
  out.PutIfSet("requester", purpose.requester);
  out.PutIfSet("subject", purpose.subject).PutIfSet("project", purpose.project);
  out.PutIfSet("message", purpose.message);
  if (purpose.target.number != 0) out.Put("target", purpose.target.number);
  if (purpose.target.is_partial) out.Put("partial", true);
  if (change.declares_replicas) out.Put("declaresReplicas", true);
  out.PutEachIfAny(
      "restored", change.restored, [](const auto& each, ObjectWriter& item) {
        item.Put("id", each.first).Put("revision", each.second.revision);
        item.Put("config", NameOf(each.second.config, kRestoredConfigNames));
      });
}

// Returns false if the record has none.
bool ReadMeaning(const Field& field, Change& change) {
  Purpose& purpose = change.purpose;
  field["requester"].Read(purpose.requester);
  field["subject"].Read(purpose.subject);
  field["project"].Read(purpose.project);
  field["message"].Read(purpose.message);
  field["target"].Read(purpose.target.number);
  field["partial"].Read(purpose.target.is_partial);
  field["declaresReplicas"].Read(change.declares_replicas);
  for (const Field& item : field["restored"].Items()) {
    std::string id;
    item["id"].Required().Read(id);
    item["revision"].Read(change.restored[id].revision);
    item["config"].ReadEnum(change.restored[id].config, kRestoredConfigNames);
  }
  return field["kind"].ReadEnum(purpose.kind, kPurposeNames);
}

// Releases up to 3.5 stored no meaning. A configuration that is older than its
// change was restored.
void InferRestoredConfigs(Change& change) {
  for (const auto& [id, entry] : change.specs) {
    if (entry.after && entry.after->config < change.version)
      RestoreConfig(*entry.after, change);
  }
}

// Parses one record and passes it to `read`.
template <typename Read>
absl::Status Decode(absl::string_view bytes, Read read) {
  const absl::StatusOr<json::Value> value = json::Parse(bytes);
  if (!value.ok()) {
    return absl::DataLossError(absl::StrCat("malformed stored definition: ",
                                            value.status().message()));
  }
  if (const int64_t format = (*value)["format"].AsInt(); format != kFormat) {
    return absl::DataLossError(absl::StrCat(
        "a stored definition has format ", format, ", but this release reads ",
        kFormat, "; run the release that wrote it"));
  }
  Problems problems;
  read(Field(*value, problems));
  if (problems.empty()) return absl::OkStatus();
  const Problem first = ProblemsOf(problems.ToStatus()).front();
  return absl::DataLossError(absl::StrCat(
      "malformed stored definition: ", first.path, ": ", first.error));
}

}  // namespace

std::string EncodeSpec(const RunSpec& spec) {
  return ObjectText([&](ObjectWriter& out) {
    WriteStoredSpec(spec, out.Put("format", kFormat));
  });
}

absl::StatusOr<RunSpecPtr> DecodeSpec(absl::string_view bytes) {
  RunSpecPtr spec;
  RETURN_IF_ERROR(
      Decode(bytes, [&](const Field& field) { spec = ReadStoredSpec(field); }));
  return spec;
}

std::string EncodeGroup(const GroupSpec& group) {
  return ObjectText([&](ObjectWriter& out) {
    WriteStoredGroup(group, out.Put("format", kFormat));
  });
}

absl::StatusOr<GroupSpec> DecodeGroup(absl::string_view bytes) {
  GroupSpec group;
  RETURN_IF_ERROR(Decode(
      bytes, [&](const Field& field) { group = ReadStoredGroup(field); }));
  return group;
}

std::string EncodeChange(const Change& change) {
  std::string text = ObjectText([&](ObjectWriter& out) {
    out.Put("format", kFormat).Put("version", change.version);
    WriteMeaning(change, out);
  });
  for (const auto& [id, entry] : change.specs) {
    if (entry.before) {
      AppendLine(Line::kSpecBefore, *entry.before, WriteStoredSpec, text);
    }
    if (entry.after) {
      AppendLine(Line::kSpecAfter, *entry.after, WriteStoredSpec, text);
    }
  }
  for (const auto& [id, entry] : change.groups) {
    if (entry.before) {
      AppendLine(Line::kGroupBefore, *entry.before, WriteStoredGroup, text);
    }
    if (entry.after) {
      AppendLine(Line::kGroupAfter, *entry.after, WriteStoredGroup, text);
    }
  }
  return text;
}

absl::StatusOr<Change> DecodeChange(absl::string_view bytes) {
  Change change;
  bool is_first = true, has_meaning = false;
  for (absl::string_view line : absl::StrSplit(bytes, '\n')) {
    const absl::Status status = Decode(line, [&](const Field& field) {
      if (std::exchange(is_first, false)) {
        field["version"].Required().Read(change.version);
        has_meaning = ReadMeaning(field, change);
      } else {
        ReadLine(field, change);
      }
    });
    if (!status.ok()) return status;
  }
  if (!has_meaning) InferRestoredConfigs(change);
  return change;
}

}  // namespace quorate::marathon
