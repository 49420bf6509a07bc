// Pulls container images and turns their layers into root file systems. In
// production: skopeo, libarchive and overlayfs.

#ifndef QUORATE_IO_IMAGES_H_
#define QUORATE_IO_IMAGES_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/job.h"

namespace quorate::io {

struct PullSpec {
  std::string reference;  // "host/repository:tag" or "host/repository@digest".
  // The content of a Docker config.json. Empty: pull anonymously.
  std::string credentials;
  // Allows plain HTTP and certificates that cannot be verified.
  bool insecure = false;
  // An existing, empty directory that receives the index.json of an OCI image
  // layout with one manifest.
  std::string layout_directory;
  // Receives the manifest, the configuration and the layers, verified, as
  // "sha256/<hex>". Layers that are there already are not downloaded.
  std::string blob_directory;
  // Gets about the number of bytes that were downloaded so far, within a few
  // seconds after it has grown. It must not destroy the job. May be null.
  std::function<void(uint64_t)> on_progress;
  // Stores the manifest as the registry has it instead of converting it, so
  // that the image can be pulled again by the digest in the index.
  bool keep_digest = false;
};

// Below a bundle: the directory that holds only the container's changes to its
// root file system. It is missing if the backend cannot keep them apart.
inline constexpr char kRootChangesDirectory[] = "/upper";

class Images {
 public:
  virtual ~Images() = default;

  // OK if this process can use images. Otherwise says what is missing.
  virtual absl::Status CheckAvailable() = 0;

  virtual std::unique_ptr<Job> Pull(const PullSpec& spec, Job::Done done) = 0;

  // Unpacks a layer into a new directory. On success its content is durable.
  virtual std::unique_ptr<Job> Unpack(const std::string& blob,
                                      const std::string& directory,
                                      Job::Done done) = 0;

  // The remaining calls block: run them on a WorkQueue.

  // Creates a directory and its parents. Only the caller's user can enter it,
  // which keeps the setuid programs of images away from the host's users.
  virtual absl::Status MakePrivateDirectory(const std::string& path) = 0;

  // Provides `bundle`/rootfs as a writable union of `layers`, the lowest first.
  // Changes are stored in `bundle`. The mount outlives this process.
  virtual absl::Status MountRoot(const std::vector<std::string>& layers,
                                 const std::string& bundle) = 0;
  // Like MountRoot, but what the container syncs survives a loss of power. If
  // `previous` is not empty, the root begins with the changes of that bundle,
  // which has the same layers. They are copied if it is `in_use`, and otherwise
  // moved.
  virtual absl::Status MountLastingRoot(const std::vector<std::string>& layers,
                                        const std::string& bundle,
                                        const std::string& /*previous*/,
                                        bool /*in_use*/) {
    return MountRoot(layers, bundle);
  }
  // Unmounts `bundle`/rootfs. Returns OK if nothing is mounted.
  virtual absl::Status UnmountRoot(const std::string& bundle) = 0;

  // The host's architecture as images name it. Does not block.
  virtual std::string Architecture() { return "amd64"; }

  // Downloads one document of an image, unchanged and without blocking. The
  // manifest may be an index of platforms; the configuration is this host's.
  // The directories of `spec` are not used. Returns null if the backend cannot
  // do this.
  enum class Document { kManifest, kConfiguration };
  using OnDocument = std::function<void(const absl::StatusOr<std::string>&)>;
  virtual std::unique_ptr<Job> Inspect(const PullSpec& /*spec*/, Document,
                                       const OnDocument& /*done*/) {
    return nullptr;
  }

  // Asks a registry whether it accepts a login, as `docker login` does. Does
  // not block. Returns null if the backend cannot do this.
  struct Login {
    std::string registry;  // "HOST[:PORT]"
    std::string user;
    std::string password;
    bool insecure = false;  // As in PullSpec.
  };
  virtual std::unique_ptr<Job> CheckLogin(const Login&, const Job::Done&) {
    return nullptr;
  }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_IMAGES_H_
