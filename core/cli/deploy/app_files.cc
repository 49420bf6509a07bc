#include "core/cli/deploy/app_files.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/protocol/volumes/file_options.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using json::Value;

struct FileItem {
  std::string container_path;
  std::optional<std::string> source;
  std::optional<std::string> content;
  std::optional<std::string> secret;
  Value::Object options;
  bool writable = false;
};

FileItem ReadFileItem(const marathon::Field& field) {
  FileItem item;
  if (!field.IsObject()) return item;
  field["containerPath"].Required().Read(item.container_path);
  field["source"].Read(item.source);
  field["content"].Read(item.content);
  field["secret"].Read(item.secret);
  field["writable"].Read(item.writable);
  if (item.source.has_value() + item.content.has_value() +
          item.secret.has_value() !=
      1)
    field.Fail("must have exactly one of 'source', 'content' and 'secret'");
  if (item.source == "") field["source"].Fail("must not be empty");
  if (item.secret && item.writable) field.Fail("a secret cannot be writable");
  const auto set = [&](const char* key, const std::string& text) {
    const absl::Status valid = volumes::FileOptions().Set(key, text);
    if (!valid.ok()) field.Fail(valid.message());
    item.options[key] = Value(text);
  };
  if (field["mode"].value().is_number())
    field["mode"].Fail(R"(must be a string, such as "0644")");
  if (std::string mode; field["mode"].Read(mode)) set("mode", mode);
  for (const char* key : {"uid", "gid"}) {
    if (field[key].value().is_string()) field[key].Fail("must be a number");
    if (int64_t id = 0; field[key].Read(id)) set(key, absl::StrCat(id));
  }
  return item;
}

class FilePacker {
 public:
  FilePacker(const ReadSource& read,
             std::map<std::string, std::string>& uploads)
      : read_(read), uploads_(uploads) {}

  absl::Status Pack(Value& definition, Definition::Kind kind) {
    if (kind == Definition::Kind::kApp) return PackApp(definition);
    if (!definition["files"][size_t{0}]["containerPath"].is_null())
      return absl::InvalidArgumentError("only an app can have 'files'");
    if (kind != Definition::Kind::kGroup || !definition.is_object())
      return absl::OkStatus();
    Value::Object group = definition.members();
    for (const auto& [key, of] : {std::pair("apps", Definition::Kind::kApp),
                                  std::pair("pods", Definition::Kind::kPod),
                                  std::pair("groups", kind)}) {
      Value::Array members = definition[key].items();
      for (Value& member : members) RETURN_IF_ERROR(Pack(member, of));
      if (!members.empty()) group[key] = Value(std::move(members));
    }
    definition = Value(std::move(group));
    return absl::OkStatus();
  }

 private:
  absl::Status PackApp(Value& app) {
    if (app["files"].is_null()) return absl::OkStatus();
    const auto error = [&app](absl::string_view where, absl::string_view what) {
      return absl::InvalidArgumentError(Printable(
          absl::StrCat(app["id"].AsString(), ": ", where, ": ", what)));
    };
    if (!app["files"].is_array() ||
        app["files"].items().size() > volumes::kMaxFileMounts)
      return error("/files",
                   "must be a list of at most 64 files and directories");
    marathon::Problems problems;
    const marathon::Field field(app, problems);
    const std::vector<FileItem> items = field["files"].ReadEach(ReadFileItem);
    Value::Array mounts;
    for (const marathon::Field& volume : field["container"]["volumes"].Items())
      mounts.push_back(volume.value());
    if (!problems.empty()) {
      const marathon::Problem first =
          marathon::ProblemsOf(problems.ToStatus()).front();
      return error(first.path, first.error);
    }
    for (const FileItem& item : items) {
      const absl::StatusOr<std::string> name = NameOf(item, items);
      if (!name.ok())
        return error(item.container_path, name.status().message());
      mounts.push_back(MountOf(item, *name));
    }
    Value::Object container = app["container"].members();
    if (container.empty()) container["type"] = Value(std::string("MESOS"));
    container["volumes"] = Value(std::move(mounts));
    Value::Object packed = app.members();
    packed.erase("files");
    if (!items.empty()) packed["container"] = Value(std::move(container));
    app = Value(std::move(packed));
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> NameOf(const FileItem& item,
                                     const std::vector<FileItem>& all) {
    if (item.secret) return volumes::kSecretFilePrefix + *item.secret;
    ASSIGN_OR_RETURN(
        volumes::Archive archive,
        item.source ? read_(*item.source)
                    : volumes::Archive{{"",
                                        {.mode = item.writable ? 0644U : 0444U,
                                         .data = item.content.value_or("")}}});
    // A file that a secret covers is only its mount point, and may be its
    // value.
    for (const FileItem& other : all) {
      absl::string_view name = other.container_path;
      if (!other.secret ||
          !absl::ConsumePrefix(&name, item.container_path + "/"))
        continue;
      const auto covered = archive.find(std::string(name));
      if (covered != archive.end() &&
          covered->second.type == volumes::FileEntry::Type::kFile)
        covered->second.data.clear();
    }
    std::string text = volumes::EncodeArchive(archive);
    RETURN_IF_ERROR(volumes::DecodeArchive(text).status());
    std::string digest = volumes::DigestOfArchive(text);
    uploads_[digest] = std::move(text);
    return digest;
  }

  static Value MountOf(const FileItem& item, const std::string& name) {
    const Value::Object external = {
        {"provider", Value(std::string(volumes::kFilesProvider))},
        {"name", Value(name)},
        {"options", Value(item.options)}};
    return Value(
        Value::Object{{"containerPath", Value(item.container_path)},
                      {"mode", Value(std::string(item.writable ? "RW" : "RO"))},
                      {"external", Value(external)}});
  }

  const ReadSource& read_;
  std::map<std::string, std::string>& uploads_;
};

}  // namespace

absl::Status PackFiles(Definition& definition, const ReadSource& read,
                       std::map<std::string, std::string>& uploads) {
  return FilePacker(read, uploads).Pack(definition.value, definition.kind);
}

void TraceFiles(const marathon::Field& app) {
  app["files"].ReadEach(ReadFileItem);
}

}  // namespace quorate::cli
