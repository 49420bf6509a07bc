// The images in this master's own registry.
//
// A manifest is accepted only when its repository has all of its blobs, and no
// write overlaps a collection, so an image that is held is complete. The
// registry checks each blob's digest. A collection may take the blobs of an
// unfinished upload, whose manifest then reports them as missing again.

#ifndef QUORATE_CORE_MASTER_BUILDS_LOCAL_IMAGES_H_
#define QUORATE_CORE_MASTER_BUILDS_LOCAL_IMAGES_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/master/builds/registry_program.h"
#include "core/master/builds/single_requests.h"
#include "io/environment.h"

namespace quorate::master {

inline constexpr char kDockerManifest[] =
    "application/vnd.docker.distribution.manifest.v2+json";
inline constexpr char kOciManifest[] =
    "application/vnd.oci.image.manifest.v1+json";

// Images are named by wire::BuiltImage::Key. A callback may run inside its
// call. After the error Unavailable, a request may be repeated.
class LocalImages {
 public:
  template <typename T>
  using Done = std::function<void(const absl::StatusOr<T>&)>;

  struct Part {
    std::string project;
    std::string upload;  // The result for the previous part; empty at first.
    std::string digest;  // That of the whole blob, with its last part only.
    std::string bytes;
  };

  // The references outlive this object. An image stays for `retention` after
  // it was last wanted.
  LocalImages(io::Environment& environment, RegistryProgram& program,
              io::Duration retention);

  static std::string KeyOf(const std::string& project,
                           const std::string& manifest);

  bool has_data() const { return program_.HasData(); }
  // Also begins the image's retention anew. An image may be held without being
  // known, until a PutManifest or a Keep has ended.
  bool Want(const std::string& key);

  // `done` gets the digests of the missing blobs. If there are none, the image
  // is held.
  void PutManifest(const std::string& project, const std::string& manifest,
                   Done<std::vector<std::string>> done);
  void Append(Part part, Done<std::string> done);

  // A label is "KEY-FINGERPRINT". It is stored as a tag once its image is held,
  // and ends with that image. Any other text is ignored.
  void AddLabel(const std::string& label);
  std::vector<std::string> LabelsOf(const std::string& key) const;

  // Learns which images are held, and deletes those whose retention has ended.
  // Does nothing while an earlier call is at work.
  void Keep(const std::set<std::string>& keys);

 private:
  using Keys = std::vector<std::string>;

  void Send(http::Request request, const SingleRequests::Done& done);
  void Write(http::Request request, const SingleRequests::Done& done);
  void StoreLabel(const std::string& label);
  void ListProjects(Keys projects);
  void ListImages(Keys projects, std::set<std::string> found);
  void OnListed(std::set<std::string> found);
  void Delete(Keys keys);
  void EndKeeping(const absl::Status& status);

  io::Clock& clock_;
  RegistryProgram& program_;
  const io::Duration retention_;
  std::set<std::string> held_;
  std::map<std::string, io::Instant> last_wanted_;
  std::map<std::string, bool>
      labels_;  // Whether each is stored, or on its way.
  int writes_ = 0;
  // Set while there may be blobs that no manifest names.
  std::optional<io::Instant> last_write_;
  enum class Phase { kIdle, kListing, kCollecting } phase_ = Phase::kIdle;
  std::unique_ptr<io::Job> collection_;
  SingleRequests requests_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BUILDS_LOCAL_IMAGES_H_
