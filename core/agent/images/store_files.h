// The image store's directory:
//
//   images/KEY-ID     a StoredImage
//   layers/HEX/       an unpacked layer
//   blobs/sha256/HEX  the same layer as it was downloaded, so that a pull of
//                     another image skips it
//   staging/, trash/  unfinished additions and removals
//
// Invariants, also after a power loss: a directory in layers/ is complete, and
// every layer of a record in images/ exists. An entry with any other form of
// name is left alone, since the operator may have chosen a directory in use.
//
// All calls but the path accessors block, and must run on one work queue.

#ifndef QUORATE_CORE_AGENT_IMAGES_STORE_FILES_H_
#define QUORATE_CORE_AGENT_IMAGES_STORE_FILES_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/agent/images/image.pb.h"
#include "io/disk.h"
#include "io/images.h"

namespace quorate::agent {

class StoreFiles {
 public:
  StoreFiles(io::Images& backend, std::string root)
      : backend_(backend), root_(std::move(root)) {}

  static std::string NameOf(const StoredImage& image) {
    return image.key() + "-" + image.id();
  }
  const std::string& root() const { return root_; }
  std::string Blobs() const { return root_ + "/blobs"; }
  std::string Blob(const std::string& hex) const {
    return Blobs() + "/sha256/" + hex;
  }
  std::string Layer(const std::string& hex) const {
    return root_ + "/layers/" + hex;
  }
  std::string Staging(const std::string& name) const {
    return root_ + "/staging/" + name;
  }

  // Creates and locks the store, and returns its images. Discards records that
  // are damaged or lack a layer.
  absl::StatusOr<std::vector<StoredImage>> Open(io::Disk& disk);

  // Moves an unpacked layer into place.
  absl::Status AddLayer(io::Disk& disk, const std::string& staged,
                        const std::string& hex) const;
  absl::Status AddImage(io::Disk& disk, const StoredImage& image) const;

  // Removes all images but `images` and all layers but `layers`, and empties
  // staging/. No pull may be in progress. Directories are moved to the trash,
  // where their names start with the unique `trash_name`.
  absl::Status Prune(io::Disk& disk, const std::set<std::string>& images,
                     const std::set<std::string>& layers,
                     const std::string& trash_name) const;
  // As Prune, while pulls are downloading. Keeps the entries `staging` of
  // staging/. Of layers and blobs it removes only `unused_layers`, because a
  // pull may have added the others.
  absl::Status PruneDuringPulls(io::Disk& disk,
                                const std::set<std::string>& images,
                                const std::set<std::string>& unused_layers,
                                const std::set<std::string>& staging,
                                const std::string& trash_name) const;
  // Deletes what Prune has moved. It can take long, and may run on another work
  // queue.
  absl::Status EmptyTrash(io::Disk& disk) const;

 private:
  absl::StatusOr<StoredImage> ReadImage(io::Disk& disk,
                                        const std::string& name) const;

  io::Images& backend_;
  const std::string root_;
  std::unique_ptr<io::FileLock> lock_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_STORE_FILES_H_
