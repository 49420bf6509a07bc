#include "core/cli/migration/file/export_file.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/crc32c.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/base/text/text.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

constexpr char kFormat[] = "quorate-export";
constexpr char kGetAnother[] = "; copy the file or run 'mesos export' again";

// A kind of record is either `single` or a `list`.
struct Kind {
  const char* key;
  json::Value Export::* single = nullptr;
  Export::Records Export::* list = nullptr;
  const char* id = nullptr;
  bool unique = false;
};

constexpr Kind kKinds[] = {
    {"cluster", &Export::cluster},
    {"server", nullptr, &Export::servers, "address"},
    {"agent", nullptr, &Export::agents, "id", true},
    {"recovered_agent", nullptr, &Export::recovered_agents, "id"},
    {"framework", nullptr, &Export::frameworks, "id"},
    {"task", nullptr, &Export::tasks, "id"},
    {"executor", nullptr, &Export::executors, "executor_id"},
    {"role", nullptr, &Export::roles, "name"},
    {"weight", nullptr, &Export::weights, "role"},
    {"quota", nullptr, &Export::quotas, "role"},
    {"window", nullptr, &Export::windows},
    {"down_machine", nullptr, &Export::down_machines},
    {"marathon", &Export::marathon},
    {"plugin", nullptr, &Export::plugins, "id"},
    {"group", nullptr, &Export::groups, "id", true},
    {"app", nullptr, &Export::apps, "id", true},
    {"pod", nullptr, &Export::pods, "id", true},
    {"instance", nullptr, &Export::instances, "appId"},
    {"pod_instance", nullptr, &Export::pod_instances, "podId"},
    {"deployment", nullptr, &Export::deployments, "id"},
    {"chronos", &Export::chronos},
    {"job", nullptr, &Export::jobs, "name", true},
    {"omission", nullptr, &Export::omissions, "object"},
    {"upload", nullptr, &Export::uploads, "appId"},
};

std::string Excerpt(absl::string_view text) {
  return absl::StrCat("'", text::Escaped(text.substr(0, 200)), "'");
}

std::string ChecksumText(uint32_t crc) { return absl::StrFormat("%08x", crc); }

absl::Status CheckIds(const Export& cluster) {
  for (const Kind& kind : kKinds) {
    if (kind.id == nullptr) continue;
    std::set<absl::string_view> seen;
    for (const json::Value& record : cluster.*kind.list) {
      const json::Value& id = record[kind.id];
      if (!id.is_string()) {
        return absl::InvalidArgumentError(
            absl::StrCat("a record '", kind.key, "' lacks the string '",
                         kind.id, "': ", Excerpt(json::ToText(record))));
      }
      if (kind.unique && !seen.insert(id.AsString()).second) {
        return absl::InvalidArgumentError(absl::StrCat(
            "the ", kind.key, " ", Excerpt(id.AsString()), " appears twice"));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status CheckFileSize(size_t bytes) {
  if (bytes <= kMaxExportBytes) return absl::OkStatus();
  return absl::InvalidArgumentError("an export may have at most 1 GiB");
}

// Estimates the memory of the records, and limits it.
class RecordMemory {
 public:
  explicit RecordMemory(size_t limit) : limit_(limit) {}

  absl::Status Add(absl::string_view line, const json::Value& record) {
    plausible_ += kMaxGrowth * line.size();
    used_ += line.size() + TreeBytes(record);
    if (used_ > plausible_) {
      return absl::InvalidArgumentError(
          absl::StrCat("the records have far more values for their size than "
                       "those of a cluster",
                       kGetAnother));
    }
    if (used_ <= limit_) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("the records need more than the ", limit_ >> 20,
                     " MiB of memory that are left for them; raise 'ulimit "
                     "-v', or use a larger host"));
  }

 private:
  static constexpr size_t kMaxGrowth = 16;
  static constexpr size_t kMapNodeBytes = 72;

  static size_t TreeBytes(const json::Value& value) {
    size_t bytes = sizeof(value);
    for (const json::Value& item : value.items()) bytes += TreeBytes(item);
    for (const auto& [key, member] : value.members()) {
      bytes += kMapNodeBytes + TreeBytes(member);
    }
    return bytes;
  }

  const size_t limit_;
  size_t plausible_ = 128 << 20;
  size_t used_ = 0;
};

// Yields the lines that are not blank, without surrounding white space.
class Lines {
 public:
  explicit Lines(absl::string_view bytes) : rest_(bytes) {}

  // Returns an empty line at the end.
  absl::string_view Next() {
    absl::string_view line;
    while (line.empty() && !rest_.empty()) {
      const size_t end = std::min(rest_.find('\n'), rest_.size() - 1) + 1;
      line = absl::StripAsciiWhitespace(rest_.substr(0, end));
      rest_.remove_prefix(end);
      ++number_;
    }
    return line;
  }
  size_t number() const { return number_; }

 private:
  absl::string_view rest_;
  size_t number_ = 0;
};

absl::StatusOr<json::Value> ParseLine(absl::string_view line) {
  if (line.size() > kMaxRecordBytes) {
    return absl::InvalidArgumentError("a record may have at most 16 MiB");
  }
  return json::Parse(line);
}

absl::Status ReadHeader(absl::string_view line, Export& cluster) {
  const json::Value header = ParseLine(line).value_or(json::Value());
  if (header["format"].AsString() != kFormat) {
    return absl::InvalidArgumentError(absl::StrCat(
        "not a file of 'mesos export': ",
        line.empty()  ? "it is empty"
        : line == "{" ? "each record must be on one line, as 'jq -c' writes it"
        : absl::StartsWith(line, "\x1f\x8b") ? "unpack it with gunzip first"
        : absl::StrContains(line, '\0')
            ? "it is not UTF-8 text"
            : "its first line is " + Excerpt(line.substr(0, 60))));
  }
  const int64_t version = header["version"].AsInt();
  if (version > kExportVersionWithUploads) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the export has version ", version,
        ", and this program reads only up "
        "to ",
        kExportVersionWithUploads, "; use the release that wrote it"));
  }
  if (version < 1 || !header["time"].is_number()) {
    return absl::DataLossError(
        absl::StrCat("the header lacks its version or time", kGetAnother));
  }
  cluster.time = header["time"].AsDouble();
  return absl::OkStatus();
}

absl::Status AddRecord(const json::Value& line, Export& cluster) {
  if (line.members().size() != 1 ||
      !line.members().begin()->second.is_object()) {
    return absl::InvalidArgumentError(R"(expected {"KIND":{...}})");
  }
  const auto& [key, record] = *line.members().begin();
  const Kind* kind = std::ranges::find(kKinds, key, &Kind::key);
  if (kind == std::end(kKinds)) {
    return absl::InvalidArgumentError("unknown record " + Excerpt(key));
  }
  if (kind->list != nullptr) {
    (cluster.*kind->list).push_back(record);
  } else if (!std::exchange(cluster.*kind->single, record).is_null()) {
    return absl::InvalidArgumentError("a second record " + Excerpt(key));
  }
  return absl::OkStatus();
}

absl::Status CheckEnd(const json::Value& end, uint32_t crc, Lines& rest) {
  if (!end.members().empty() && end["crc32c"].AsString() != ChecksumText(crc)) {
    return absl::DataLossError(absl::StrCat(
        "the export is damaged: its checksum does not match", kGetAnother,
        R"(. If you edited it on purpose, make its last line {"end":{}})"));
  }
  if (rest.Next().empty()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the export is damaged: line ",
                                          rest.number(), " follows its end",
                                          kGetAnother));
}

}  // namespace

absl::StatusOr<std::string> EncodeExport(const Export& cluster) {
  RETURN_IF_ERROR(CheckIds(cluster));
  std::string bytes;
  json::JsonWriter header(&bytes);
  header.StartObject().Key("format").String(kFormat);
  header.Key("version").Int(
      cluster.uploads.empty() ? kExportVersion : kExportVersionWithUploads);
  header.Key("time").Double(cluster.time);
  header.EndObject();
  uint32_t crc = Crc32c(bytes);
  RecordMemory memory(SIZE_MAX);
  const auto append = [&](const char* key, const json::Value& record) {
    const std::string line =
        absl::StrCat("{\"", key, "\":", json::ToText(record), "}");
    const absl::Status readable =
        record.is_object() ? ParseLine(line).status()
                           : absl::InvalidArgumentError("it is not an object");
    if (!readable.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "cannot store ", Excerpt(line), ": ", readable.message()));
    }
    RETURN_IF_ERROR(memory.Add(line, record));
    crc = Crc32c(line, crc);
    absl::StrAppend(&bytes, "\n", line);
    return CheckFileSize(bytes.size());
  };
  for (const Kind& kind : kKinds) {
    if (kind.list != nullptr) {
      for (const json::Value& record : cluster.*kind.list) {
        RETURN_IF_ERROR(append(kind.key, record));
      }
    } else if (!(cluster.*kind.single).is_null()) {
      RETURN_IF_ERROR(append(kind.key, cluster.*kind.single));
    }
  }
  absl::StrAppend(&bytes, "\n", R"({"end":{"crc32c":")", ChecksumText(crc),
                  "\"}}\n");
  RETURN_IF_ERROR(CheckFileSize(bytes.size()));
  return bytes;
}

absl::StatusOr<Export> ParseExport(absl::string_view bytes) {
  return ParseExport(bytes, SIZE_MAX);
}

absl::StatusOr<Export> ParseExport(absl::string_view bytes,
                                   size_t memory_bytes) {
  RETURN_IF_ERROR(CheckFileSize(bytes.size()));
  const size_t usable = memory_bytes / 3 * 2;
  RecordMemory memory(usable - std::min(usable, bytes.size()));
  Lines lines(absl::StripPrefix(bytes, "\xEF\xBB\xBF"));
  absl::string_view line = lines.Next();
  Export cluster;
  RETURN_IF_ERROR(ReadHeader(line, cluster));
  uint32_t crc = Crc32c(line);
  while (!(line = lines.Next()).empty()) {
    const absl::StatusOr<json::Value> value = ParseLine(line);
    if (value.ok() && value->members().size() == 1 &&
        (*value)["end"].is_object()) {
      RETURN_IF_ERROR(CheckEnd((*value)["end"], crc, lines));
      RETURN_IF_ERROR(CheckIds(cluster));
      return cluster;
    }
    if (value.ok()) RETURN_IF_ERROR(memory.Add(line, *value));
    const absl::Status added =
        value.ok() ? AddRecord(*value, cluster) : value.status();
    if (!added.ok()) {
      const size_t number = lines.number();
      if (!value.ok() && lines.Next().empty()) break;
      return absl::DataLossError(absl::StrCat(
          "the export is damaged at line ", number, ": ",
          absl::StrReplaceAll(added.message(), {{" at line 1", ""}}),
          kGetAnother));
    }
    crc = Crc32c(line, crc);
  }
  return absl::DataLossError(absl::StrCat("the export is truncated at line ",
                                          lines.number(), kGetAnother));
}

}  // namespace quorate::migration
