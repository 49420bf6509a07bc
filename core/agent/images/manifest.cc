#include "core/agent/images/manifest.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "core/agent/images/reference.h"
#include "core/base/json/value.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// Docker stops at 127 layers. All must fit into the options of one mount.
constexpr size_t kMaxLayers = 190;
constexpr uint64_t kMaxDocumentBytes = 8 << 20;

absl::StatusOr<json::Value> ReadJson(
    io::Disk& disk, const std::string& path,
    absl::StatusCode if_malformed = absl::StatusCode::kInvalidArgument) {
  ASSIGN_OR_RETURN(const io::FileInfo info, disk.Stat(path));
  if (info.size > kMaxDocumentBytes) {
    return absl::InvalidArgumentError("it is larger than 8 MB");
  }
  ASSIGN_OR_RETURN(const std::string text, disk.ReadFile(path));
  auto value = json::Parse(text);
  if (!value.ok()) return absl::Status(if_malformed, value.status().message());
  return value;
}

// The digest becomes a file name, so it is validated first.
absl::StatusOr<std::string> HexDigest(const json::Value& descriptor) {
  const absl::string_view digest = descriptor["digest"].AsString();
  if (!IsDigest(digest)) {
    return absl::InvalidArgumentError("its digest is not a SHA-256 digest");
  }
  return std::string(digest.substr(digest.find(':') + 1));
}

absl::StatusOr<json::Value> ReadBlob(
    io::Disk& disk, const std::string& blob_directory,
    const json::Value& descriptor,
    absl::StatusCode if_malformed = absl::StatusCode::kInvalidArgument) {
  ASSIGN_OR_RETURN(const std::string hex, HexDigest(descriptor));
  return ReadJson(disk, absl::StrCat(blob_directory, "/sha256/", hex),
                  if_malformed);
}

absl::Status AddLayers(const json::Value& manifest, StoredImage* image) {
  const json::Value::Array& descriptors = manifest["layers"].items();
  if (descriptors.empty() || descriptors.size() > kMaxLayers) {
    return absl::InvalidArgumentError(
        absl::StrCat("the image has ", descriptors.size(), " layers; 1 to ",
                     kMaxLayers, " are supported"));
  }
  std::vector<std::string> layers;
  for (const json::Value& descriptor : descriptors) {
    const absl::StatusOr<std::string> hex = HexDigest(descriptor);
    if (!hex.ok()) return launch_spec::Annotate("invalid layer", hex.status());
    std::erase(layers, *hex);
    layers.push_back(*hex);
  }
  image->mutable_layers()->Add(layers.begin(), layers.end());
  return absl::OkStatus();
}

void AddStrings(const json::Value& array,
                google::protobuf::RepeatedPtrField<std::string>* out) {
  for (const json::Value& item : array.items()) {
    out->Add(std::string(item.AsString()));
  }
}

void ReadHealth(const json::Value& config, StoredImage& image) {
  const json::Value& check = config["Healthcheck"];
  const json::Value::Array& test = check["Test"].items();
  if (test.size() < 2) return;
  const bool in_shell = test[0].AsString() == "CMD-SHELL";
  if (!in_shell && test[0].AsString() != "CMD") return;
  StoredImage::Health& health = *image.mutable_health();
  if (in_shell) AddStrings(config["Shell"], health.mutable_arguments());
  if (in_shell && health.arguments().empty()) {
    health.add_arguments("/bin/sh");
    health.add_arguments("-c");
  }
  for (size_t i = 1; i < test.size(); ++i)
    health.add_arguments(std::string(test[i].AsString()));
  health.set_interval_ns(check["Interval"].AsInt());
  health.set_timeout_ns(check["Timeout"].AsInt());
  health.set_start_period_ns(check["StartPeriod"].AsInt());
  health.set_retries(check["Retries"].AsInt());
}

}  // namespace

absl::StatusOr<StoredImage> ReadImageLayout(io::Disk& disk,
                                            const std::string& layout_directory,
                                            const std::string& blob_directory) {
  const auto index = ReadJson(disk, layout_directory + "/index.json");
  if (!index.ok())
    return launch_spec::Annotate("cannot read the index", index.status());
  const json::Value& descriptor = (*index)["manifests"][size_t{0}];
  const auto manifest =
      ReadBlob(disk, blob_directory, descriptor, absl::StatusCode::kAborted);
  if (!manifest.ok()) {
    return launch_spec::Annotate("cannot read the manifest", manifest.status());
  }
  if ((*manifest)["schemaVersion"].AsInt() == 1) {
    return absl::UnimplementedError("its manifest has Docker's schema 1");
  }
  const auto document = ReadBlob(disk, blob_directory, (*manifest)["config"]);
  if (!document.ok()) {
    return launch_spec::Annotate("cannot read the configuration",
                                 document.status());
  }
  const absl::string_view os = (*document)["os"].AsString();
  if (!os.empty() && os != "linux") {
    return absl::InvalidArgumentError(
        absl::StrCat("the image is for ", os, ", not for Linux"));
  }
  StoredImage image;
  image.set_id(*HexDigest(descriptor));
  RETURN_IF_ERROR(AddLayers(*manifest, &image));
  ReadImageConfiguration(*document, image);
  return image;
}

void ReadImageConfiguration(const json::Value& document, StoredImage& image) {
  if (!document["architecture"].AsString().empty())
    image.set_platform(absl::StrCat(document["os"].AsString("linux"), "/",
                                    document["architecture"].AsString()));
  const json::Value& config = document["config"];
  AddStrings(config["Entrypoint"], image.mutable_entrypoint());
  AddStrings(config["Cmd"], image.mutable_cmd());
  AddStrings(config["Env"], image.mutable_env());
  image.set_working_dir(std::string(config["WorkingDir"].AsString()));
  image.set_user(std::string(config["User"].AsString()));
  image.set_stop_signal(std::string(config["StopSignal"].AsString()));
  for (const auto& [path, ignored] : config["Volumes"].members()) {
    image.add_volumes(path);
  }
  ReadHealth(config, image);
  for (const auto& [port, ignored] : config["ExposedPorts"].members())
    image.add_ports(port);
}

}  // namespace quorate::agent
