#include "core/protocol/volumes/archive.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"

namespace quorate::volumes {
namespace {

constexpr size_t kMaxPathBytes = 1024;
constexpr size_t kMaxFileNameBytes = 255;
constexpr int kMaxDepth = 32;

bool IsPathText(absl::string_view text) {
  return !text.empty() && text.size() <= kMaxPathBytes &&
         text.find('\0') == text.npos;
}

// These two return the problem, or "".
const char* ReadEntry(const json::Value& item, FileEntry& entry) {
  const size_t keys = item["data"].is_string() ? 3 : 2;
  if (!item["path"].is_string() || item.members().size() != keys)
    return "must have 'path' and either 'link', 'mode', or 'mode' and 'data'";
  if (item["link"].is_string() && keys == 2) {
    entry.type = FileEntry::Type::kLink;
    entry.data = std::string(item["link"].AsString());
    return IsPathText(entry.data) ? "" : "must link to 1 to 1,024 bytes";
  }
  const std::optional<uint32_t> mode = ParseFileMode(item["mode"].AsString());
  if (!mode) return R"(needs a 'mode' from "0" to "0777")";
  entry.mode = *mode;
  if (keys == 2) entry.type = FileEntry::Type::kDirectory;
  return absl::Base64Unescape(item["data"].AsString(), &entry.data)
             ? ""
             : "has 'data' that is not in base64";
}

const char* CheckPlace(const Archive& earlier, const std::string& path,
                       const FileEntry& entry) {
  if (earlier.contains(path)) return "occurs twice";
  if (path.empty())
    return entry.type == FileEntry::Type::kLink ? "must not be a link" : "";
  const size_t slash = path.rfind('/');
  const std::string name = path.substr(slash + 1);
  if (!IsPathText(path) || std::ranges::count(path, '/') >= kMaxDepth ||
      name.size() > kMaxFileNameBytes) {
    return "must have at most 1,024 bytes, in at most 32 names of 255 bytes";
  }
  if (slash == 0 || name.empty() || name == "." || name == "..")
    return "must be a relative path without '.' and '..'";
  const auto parent =
      earlier.find(path.substr(0, slash == path.npos ? 0 : slash));
  return parent != earlier.end() &&
                 parent->second.type == FileEntry::Type::kDirectory
             ? ""
             : "must follow the directory that holds it";
}

absl::Status TooLarge() {
  return absl::InvalidArgumentError(
      "an upload may have at most 8 MiB in 4,096 files and directories; put "
      "more into the image, or use 'fetch'");
}

}  // namespace

std::string EncodeArchive(const Archive& archive) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartArray();
  for (const auto& [path, entry] : archive) {
    out.StartObject();
    if (entry.type == FileEntry::Type::kFile)
      out.Key("data").String(absl::Base64Escape(entry.data));
    if (entry.type == FileEntry::Type::kLink) {
      out.Key("link").String(entry.data);
    } else {
      out.Key("mode").String(absl::StrCat("0", entry.mode >> 6 & 7,
                                          entry.mode >> 3 & 7, entry.mode & 7));
    }
    out.Key("path").String(path).EndObject();
  }
  out.EndArray();
  return text;
}

absl::StatusOr<Archive> DecodeArchive(absl::string_view text) {
  if (text.size() > kMaxArchiveTextBytes) return TooLarge();
  const absl::StatusOr<json::Value> list = json::Parse(text);
  if (!list.ok()) return absl::InvalidArgumentError(list.status().message());
  if (list->items().empty())
    return absl::InvalidArgumentError(
        "an upload is a non-empty list of entries");
  Archive archive;
  size_t bytes = 0;
  for (const json::Value& item : list->items()) {
    std::string path(item["path"].AsString());
    FileEntry entry;
    absl::string_view problem = ReadEntry(item, entry);
    if (problem.empty()) problem = CheckPlace(archive, path, entry);
    if (!problem.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the entry '", absl::CHexEscape(path.substr(0, 200)), "' ", problem));
    }
    bytes += path.size() + entry.data.size();
    if (bytes > kMaxFileBytes || archive.size() == kMaxFileEntries)
      return TooLarge();
    archive.emplace(std::move(path), std::move(entry));
  }
  return archive;
}

std::string DigestOfArchive(absl::string_view text) {
  return "sha256:" + absl::BytesToHexString(crypto::Sha256(text));
}

bool IsArchiveDigest(absl::string_view text) {
  return absl::ConsumePrefix(&text, "sha256:") && text.size() == 64 &&
         std::ranges::all_of(text, absl::ascii_isxdigit);
}

std::optional<uint32_t> ParseFileMode(absl::string_view text) {
  absl::ConsumePrefix(&text, "0o");
  if (text.empty()) return std::nullopt;
  uint32_t mode = 0;
  for (const char digit : text) {
    if (digit < '0' || digit > '7' || mode > 077) return std::nullopt;
    mode = mode * 8 + (digit - '0');
  }
  return mode;
}

}  // namespace quorate::volumes
