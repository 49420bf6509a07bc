#include "sim/models/provisioning/images.h"

#include <xxhash.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/protocol/wire/built_images.h"
#include "io/status_macros.h"
#include "sim/models/provisioning/backend.h"
#include "sim/world/containers.h"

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
  writer.StartObject().Key("os").String("linux");
  writer.Key("architecture").String(image.architecture);
  writer.Key("config").StartObject().Key("Volumes").StartObject();
  for (const std::string& path : image.volumes) writer.Key(path).Raw("{}");
  writer.EndObject();
  writer.Key("Cmd").StartArray().String("/bin/sh").String("-c");
  writer.String(image.command).EndArray();
  if (!image.health_check.empty()) {
    writer.Key("Healthcheck").StartObject().Key("Test").StartArray();
    writer.String("CMD-SHELL").String(image.health_check).EndArray();
    writer.Key("Interval").Raw("5000000000").EndObject();
  }
  writer.EndObject().EndObject();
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

// Reports one megabyte at each interval until the download has ended.
class PullJob final : public io::Job {
 public:
  void ReportProgress(io::Clock& clock,
                      const std::function<void(uint64_t)>& report) {
    progress = clock.RunAfter(std::chrono::seconds(2), [this, &clock, report] {
      report(bytes_ += 1 << 20);
      ReportProgress(clock, report);
    });
  }

  std::unique_ptr<io::Job> download;
  io::Timer progress;

 private:
  uint64_t bytes_ = 0;
};

class Images final : public io::Images, private Backend {
 public:
  using Backend::Backend;

  absl::Status CheckAvailable() override { return absl::OkStatus(); }

  std::unique_ptr<io::Job> Pull(const io::PullSpec& spec,
                                io::Job::Done done) override {
    ++remote_.requests[spec.reference];
    Remote::Image image = Find(spec);
    // The conversion to an OCI manifest drops it.
    if (!spec.keep_digest) image.health_check.clear();
    // As skopeo does, it decides at the start which layers it can skip.
    std::set<std::string> present;
    for (const std::string& layer : image.layers) {
      if (disk_.Stat(BlobPath(spec, layer)).ok()) present.insert(layer);
    }
    auto job = std::make_unique<PullJob>();
    if (spec.on_progress != nullptr && !image.stalls) {
      job->ReportProgress(clock_, spec.on_progress);
    }
    job->download = Start(
        image.behavior,
        [this, spec, image, present] {
          return WriteLayout(spec, image, present);
        },
        [job = job.get(), done = std::move(done)](const absl::Status& status) {
          job->progress.Cancel();
          done(status);
        });
    return job;
  }

  std::unique_ptr<io::Job> Inspect(const io::PullSpec& spec, Document document,
                                   const OnDocument& done) override {
    const Remote::Image image = Find(spec);
    const std::string& name = spec.reference;
    std::string text =
        document == Document::kManifest ? ManifestOf(image) : ConfigOf(image);
    // The agent compares the digest of the manifest with that in the name.
    if (const auto built = wire::BuiltImage::FromName(name);
        built && document == Document::kManifest) {
      for (auto& [ip, disk] : remote_.built) {
        if (disk.contains(built->project) &&
            disk[built->project].manifests.contains(built->digest))
          text = disk[built->project].manifests[built->digest];
      }
    }
    // The registry keeps the image under its digest when the tag moves.
    if (image.behavior.error.ok() && !absl::StrContains(name, '@')) {
      remote_.images[absl::StrCat(
          name.substr(0, name.rfind(':')), "@sha256:",
          absl::BytesToHexString(crypto::Sha256(ManifestOf(image))))] = image;
    }
    Remote::Behavior behavior = {.error = image.behavior.error};
    if (image.stalls) behavior.delay = image.behavior.delay;
    return Start(behavior, absl::OkStatus,
                 [done, text](const absl::Status& status) {
                   status.ok() ? done(text) : done(status);
                 });
  }

  std::unique_ptr<io::Job> CheckLogin(const Login& login,
                                      const io::Job::Done& done) override {
    Remote::Behavior behavior;
    if (remote_.passwords[login.registry] != login.password)
      behavior.error = absl::UnavailableError("invalid username/password");
    return Start(behavior, absl::OkStatus, done);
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
          ASSIGN_OR_RETURN(const std::string name, disk_.ReadFile(blob));
          if (HexDigest(name) != BaseName(blob)) {
            return absl::DataLossError("the archive is damaged");
          }
          ++remote_.layer_unpacks[name];
          return disk_.WriteFileDurably(directory + kLayerFile, name);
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

  // The file "origin" stands for the changes, and names their first container.
  absl::Status MountLastingRoot(const std::vector<std::string>& layers,
                                const std::string& bundle,
                                const std::string& previous, bool) override {
    absl::StatusOr<std::string> origin = std::string(BaseName(bundle));
    if (!previous.empty()) origin = disk_.ReadFile(previous + "/origin");
    const absl::Status written =
        disk_.WriteFileDurably(bundle + "/origin", origin.value_or("lost"));
    return written.ok() ? MountRoot(layers, bundle) : written;
  }

  absl::Status UnmountRoot(const std::string& bundle) override {
    remote_.mounts.erase(bundle);
    host_.containers().Release(BaseName(bundle), kMount);
    return absl::OkStatus();
  }

 private:
  // Any master serves what one of them has. The last layer is the command.
  Remote::Image FindBuilt(const wire::BuiltImage& name, bool has_login) const {
    const auto failing = [](const char* error) {
      return Remote::Image{
          .behavior = {.error = absl::UnavailableError(error)}};
    };
    if (!has_login) return failing("authentication required");
    for (const auto& [ip, disk] : remote_.built) {
      const auto found = disk.find(name.project);
      if (found == disk.end() || !found->second.manifests.contains(name.digest))
        continue;
      const json::Value manifest =
          json::Parse(found->second.manifests.at(name.digest)).value();
      Remote::Image image = {.layers = {}};
      for (const json::Value& layer : manifest["layers"].items()) {
        const std::string digest(layer["digest"].AsString());
        if (!found->second.blobs.contains(digest))
          host_.world().Fail("a built image has lost a layer");
        else
          image.layers.push_back(image.command =
                                     found->second.blobs.at(digest));
        if (image.command == "arm64") image.architecture = image.command;
      }
      return image;
    }
    return failing("manifest unknown");
  }

  Remote::Image Find(const io::PullSpec& spec) const {
    if (const auto built = wire::BuiltImage::FromName(spec.reference))
      return FindBuilt(
          *built, absl::StrContains(spec.credentials, wire::kBuiltRegistry));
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
    if (!remote_.registry_error.ok())
      image.behavior.error = remote_.registry_error;
    return image;
  }

  static std::string BlobPath(const io::PullSpec& spec,
                              const std::string& content) {
    return absl::StrCat(spec.blob_directory, "/sha256/", HexDigest(content));
  }

  // Like skopeo, this keeps an unfinished blob in the layout's directory.
  absl::Status PutBlob(const io::PullSpec& spec, const std::string& content) {
    const std::string unfinished = spec.layout_directory + "/oci-put-blob";
    RETURN_IF_ERROR(disk_.MakeDirectories(spec.layout_directory));
    RETURN_IF_ERROR(disk_.WriteFileDurably(unfinished, content));
    return disk_.Rename(unfinished, BlobPath(spec, content));
  }

  absl::Status WriteLayout(const io::PullSpec& spec, const Remote::Image& image,
                           const std::set<std::string>& skipped) {
    const auto path = std::bind_front(BlobPath, std::cref(spec));
    absl::Status status;
    for (const std::string& layer : image.layers) {
      if (skipped.contains(layer) || disk_.Stat(path(layer)).ok()) continue;
      ++remote_.layer_downloads[layer];
      status.Update(PutBlob(spec, layer));
    }
    for (const std::string& document : {ConfigOf(image), ManifestOf(image)}) {
      status.Update(PutBlob(spec, document));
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
