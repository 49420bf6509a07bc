#include "sim/provisioning/images.h"

#include <xxhash.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/json/writer.h"
#include "sim/containers/containers.h"
#include "sim/provisioning/backend.h"

namespace quorate::sim {
namespace {

constexpr char kLayerFile[] = "/content";
constexpr char kMount[] = "rootfs mount";

// Has the form of a SHA-256 digest.
std::string HexDigest(const std::string& content) {
  std::string hex;
  for (int seed = 0; seed < 4; ++seed) {
    absl::StrAppend(&hex, absl::Hex(XXH64(content.data(), content.size(), seed),
                                    absl::kZeroPad16));
  }
  return hex;
}

std::string Descriptor(const std::string& content) {
  return absl::StrCat(R"({"digest":"sha256:)", HexDigest(content), "\"}");
}

std::string ConfigOf(const Remote::Image& image) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject().Key("os").String("linux").Key("config").StartObject();
  writer.Key("Cmd").StartArray().String("/bin/sh").String("-c");
  writer.String(image.command).EndArray().EndObject().EndObject();
  return text;
}

std::string ManifestOf(const Remote::Image& image) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject().Key("config").Raw(Descriptor(ConfigOf(image)));
  writer.Key("layers").StartArray();
  for (const std::string& layer : image.layers) writer.Raw(Descriptor(layer));
  writer.EndArray().EndObject();
  return text;
}

class Images final : public io::Images, private Backend {
 public:
  using Backend::Backend;

  absl::Status CheckAvailable() override { return absl::OkStatus(); }

  std::unique_ptr<io::Job> Pull(const io::PullSpec& spec,
                                io::Job::Done done) override {
    ++remote_.requests[spec.reference];
    Remote::Image image;
    if (const auto it = remote_.images.find(spec.reference);
        it != remote_.images.end()) {
      image = it->second;
    } else {
      image.behavior.error = absl::UnavailableError("manifest unknown");
    }
    if (!absl::StrContains(spec.credentials, image.credentials)) {
      image.behavior.error = absl::UnavailableError("authentication required");
    }
    return Start(
        image.behavior,
        [this, spec, image] { return WriteLayout(spec, image); },
        std::move(done));
  }

  std::unique_ptr<io::Job> Unpack(const std::string& blob,
                                  const std::string& directory,
                                  io::Job::Done done) override {
    // An interrupted job leaves an incomplete directory.
    const absl::Status made = disk_.MakeDirectories(directory);
    return Start(
        remote_.unpack,
        [this, blob, directory, made] {
          if (!made.ok()) return made;
          const absl::StatusOr<std::string> name = disk_.ReadFile(blob);
          if (!name.ok()) return name.status();
          if (HexDigest(*name) != BaseName(blob)) {
            return absl::DataLossError("the archive is damaged");
          }
          ++remote_.layer_unpacks[*name];
          return disk_.WriteFileDurably(directory + kLayerFile, *name);
        },
        std::move(done));
  }

  absl::Status MakePrivateDirectory(const std::string& path) override {
    return disk_.MakeDirectories(path);
  }

  absl::Status MountRoot(const std::vector<std::string>& layers,
                         const std::string& bundle) override {
    for (const std::string& layer : layers) {
      if (!IsLayer(host_, layer)) {
        host_.world().Fail(
            absl::StrCat(host_.name(), " mounts the incomplete layer ", layer));
      }
    }
    remote_.mounts[bundle] = layers;
    host_.containers().Hold(BaseName(bundle), kMount);
    return absl::OkStatus();
  }

  absl::Status UnmountRoot(const std::string& bundle) override {
    remote_.mounts.erase(bundle);
    host_.containers().Release(BaseName(bundle), kMount);
    return absl::OkStatus();
  }

 private:
  absl::Status WriteLayout(const io::PullSpec& spec,
                           const Remote::Image& image) {
    const auto path = [&](const std::string& content) {
      return absl::StrCat(spec.blob_directory, "/sha256/", HexDigest(content));
    };
    absl::Status status;
    for (const std::string& layer : image.layers) {
      if (disk_.Stat(path(layer)).ok()) continue;
      ++remote_.layer_downloads[layer];
      status.Update(disk_.WriteFileDurably(path(layer), layer));
    }
    for (const std::string& document : {ConfigOf(image), ManifestOf(image)}) {
      status.Update(disk_.WriteFileDurably(path(document), document));
    }
    status.Update(WriteFile(spec.layout_directory + "/index.json",
                            absl::StrCat(R"({"manifests":[)",
                                         Descriptor(ManifestOf(image)), "]}")));
    return status;
  }
};

}  // namespace

std::unique_ptr<io::Images> NewImages(Host& host, io::Environment& environment,
                                      Remote& remote) {
  return std::make_unique<Images>(host, environment, remote);
}

bool IsLayer(Host& host, const std::string& directory) {
  return host.files().Find(directory + kLayerFile, /*follow_last=*/true).ok();
}

}  // namespace quorate::sim
