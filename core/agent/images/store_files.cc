#include "core/agent/images/store_files.h"

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// The names of layers, staged entries and images, and of the former two in the
// trash.
bool IsNameOfStore(std::string name) {
  std::ranges::replace_if(name, absl::ascii_isxdigit, '0');
  const std::string digest(64, '0');
  const std::string uuid = "00000000-0000-0000-0000-000000000000";
  return name == digest || name == uuid ||
         name.starts_with(std::string(32, '0') + "-" + digest) ||
         name == uuid + "-" + digest || name == uuid + "-" + uuid;
}

absl::StatusOr<std::vector<std::string>> ListStored(
    io::Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(std::vector<std::string> names, disk.List(directory));
  std::erase_if(names, std::not_fn(IsNameOfStore));
  return names;
}

// Applies `remove` to each of the store's entries in `directory` that is not in
// `keep`, and makes that durable.
absl::Status RemoveOthers(
    io::Disk& disk, const std::string& directory,
    const std::set<std::string>& keep,
    const std::function<absl::Status(const std::string& path,
                                     const std::string& name)>& remove) {
  ASSIGN_OR_RETURN(const auto names, ListStored(disk, directory));
  for (const std::string& name : names) {
    if (keep.contains(name)) continue;
    RETURN_IF_ERROR(remove(absl::StrCat(directory, "/", name), name));
  }
  return disk.SyncDirectory(directory);
}

}  // namespace

absl::StatusOr<std::vector<StoredImage>> StoreFiles::Open(io::Disk& disk) {
  absl::Status status;
  for (const char* name :
       {"images", "layers", "blobs/sha256", "staging", "trash"}) {
    status.Update(
        backend_.MakePrivateDirectory(absl::StrCat(root_, "/", name)));
  }
  if (!status.ok()) return status;
  if (lock_ == nullptr) {
    auto lock = disk.Lock(root_ + "/lock");
    if (!lock.ok()) {
      return launch_spec::Annotate(
          "each agent needs a --docker_store_dir of its own", lock.status());
    }
    lock_ = *std::move(lock);
  }
  ASSIGN_OR_RETURN(const auto names, ListStored(disk, root_ + "/images"));
  std::vector<StoredImage> images;
  for (const std::string& name : names) {
    absl::StatusOr<StoredImage> image = ReadImage(disk, name);
    if (image.ok()) {
      images.push_back(*std::move(image));
    } else if (!absl::IsNotFound(image.status())) {
      return image.status();
    }
  }
  return images;
}

// NotFound if the record is unusable.
absl::StatusOr<StoredImage> StoreFiles::ReadImage(
    io::Disk& disk, const std::string& name) const {
  ASSIGN_OR_RETURN(const auto bytes,
                   disk.ReadFile(absl::StrCat(root_, "/images/", name)));
  StoredImage image;
  if (!image.ParseFromString(bytes) || NameOf(image) != name) {
    return absl::NotFoundError("not an image record");
  }
  for (const std::string& hex : image.layers()) {
    ASSIGN_OR_RETURN(const auto layer, disk.Stat(Layer(hex)));
  }
  return image;
}

absl::Status StoreFiles::AddLayer(io::Disk& disk, const std::string& staged,
                                  const std::string& hex) const {
  return disk.Rename(staged, Layer(hex));
}

absl::Status StoreFiles::AddImage(io::Disk& disk,
                                  const StoredImage& image) const {
  RETURN_IF_ERROR(disk.SyncDirectory(root_ + "/layers"));
  return disk.WriteFileDurably(absl::StrCat(root_, "/images/", NameOf(image)),
                               image.SerializeAsString());
}

absl::Status StoreFiles::Prune(io::Disk& disk,
                               const std::set<std::string>& images,
                               const std::set<std::string>& layers,
                               const std::string& trash_name) const {
  const auto remove = [&](const std::string& path, const std::string&) {
    return disk.RemoveTree(path);
  };
  const auto discard = [&](const std::string& path, const std::string& name) {
    return disk.Rename(path,
                       absl::StrCat(root_, "/trash/", trash_name, "-", name));
  };
  // Records go first, and a layer leaves layers/ before its files are deleted.
  RETURN_IF_ERROR(RemoveOthers(disk, root_ + "/images", images, remove));
  RETURN_IF_ERROR(RemoveOthers(disk, root_ + "/layers", layers, discard));
  RETURN_IF_ERROR(RemoveOthers(disk, Blobs() + "/sha256", layers, remove));
  return RemoveOthers(disk, root_ + "/staging", {}, discard);
}

absl::Status StoreFiles::PruneDuringPulls(
    io::Disk& disk, const std::set<std::string>& images,
    const std::set<std::string>& unused_layers,
    const std::set<std::string>& staging, const std::string& trash_name) const {
  const auto remove = [&](const std::string& path, const std::string&) {
    return disk.RemoveTree(path);
  };
  const auto discard = [&](const std::string& path, const std::string& name) {
    return disk.Rename(path,
                       absl::StrCat(root_, "/trash/", trash_name, "-", name));
  };
  RETURN_IF_ERROR(RemoveOthers(disk, root_ + "/images", images, remove));
  for (const std::string& hex : unused_layers) {
    const absl::Status discarded = discard(Layer(hex), hex);
    if (!discarded.ok() && !absl::IsNotFound(discarded)) return discarded;
    RETURN_IF_ERROR(RemoveIfPresent(disk, Blob(hex)));
  }
  return RemoveOthers(disk, root_ + "/staging", staging, discard);
}

absl::Status StoreFiles::EmptyTrash(io::Disk& disk) const {
  ASSIGN_OR_RETURN(const auto names, ListStored(disk, root_ + "/trash"));
  // Prune may just have moved a layer here. That must be durable first.
  absl::Status status = disk.SyncDirectory(root_ + "/layers");
  if (!status.ok()) return status;
  for (const std::string& name : names) {
    status.Update(disk.RemoveTree(absl::StrCat(root_, "/trash/", name)));
  }
  return status;
}

}  // namespace quorate::agent
