#include "core/agent/images/image_store.h"

#include <glog/logging.h>
#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/images/credentials.h"
#include "core/agent/images/pull_messages.h"
#include "core/base/logging.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr int kMaxWorkloadsPerImage = 256;
constexpr char kWorkloadHolder[] = "workload ";

std::string KeyOf(const std::string& reference, const std::string& holder,
                  bool with_health) {
  const std::string text =
      absl::StrCat(reference, with_health ? " health " : " ", holder);
  const XXH128_hash_t hash = XXH3_128bits(text.data(), text.size());
  return absl::StrCat(absl::Hex(hash.high64, absl::kZeroPad16),
                      absl::Hex(hash.low64, absl::kZeroPad16));
}

std::string OwnCredentials(const ImageStore::Request& request) {
  return CredentialsForRegistry(request.credentials,
                                request.reference.registry);
}

// Those whose images a task may use. A new pull belongs to the first. The
// holder of an anonymous pull is empty, and credentials begin with a brace.
std::vector<std::string> HoldersOf(const ImageReference& reference,
                                   const std::string& all,
                                   const ImageRights& rights) {
  constexpr char kCluster[] = "cluster";
  const std::string own = CredentialsForRegistry(all, reference.registry);
  std::vector<std::string> holders;
  if (rights.shared_login)
    holders = {all.empty() ? "" : kCluster, kCluster, ""};
  if (!rights.team.empty())
    holders.insert(holders.end(), {"team " + rights.team, kCluster, ""});
  // Without a login for its registry, the image may come from a mirror with any
  // of the other logins, so it must not be stored as an anonymous pull. Earlier
  // versions had only these holders.
  holders.insert(holders.end(), {own.empty() ? all : own, own, all});
  if (!rights.workload.empty())
    holders.push_back(kWorkloadHolder + rights.workload);
  return holders;
}

bool HasKey(const StoredImage& image, const std::string& key) {
  return image.key() == key ||
         std::ranges::count(image.workload_keys(), key) > 0;
}

// Whether one of `holders` may run the image.
bool IsUsable(const StoredImage& image, const std::vector<std::string>& holders,
              bool with_health) {
  // The versions that recorded no platform recorded no HEALTHCHECK either.
  const bool any_key_will_do =
      !with_health || (image.keeps_digest() && image.has_platform());
  return std::ranges::any_of(holders, [&](const std::string& holder) {
    return HasKey(image, KeyOf(image.reference(), holder, true)) ||
           (any_key_will_do &&
            HasKey(image, KeyOf(image.reference(), holder, false)));
  });
}

absl::StatusOr<double> FreeFraction(io::Disk& disk, const std::string& path) {
  ASSIGN_OR_RETURN(const uint64_t free, disk.FreeBytes(path));
  ASSIGN_OR_RETURN(const uint64_t total, disk.TotalBytes(path));
  return total == 0 ? 1.0 : static_cast<double>(free) / total;
}

}  // namespace

ImageStore::ImageStore(io::Environment& environment, io::Images& backend,
                       ImageOptions options, io::Duration stall_timeout)
    : environment_(environment),
      backend_(backend),
      options_(std::move(options)),
      stall_timeout_(stall_timeout),
      files_(backend, options_.store_dir),
      queue_(environment, "image-store"),
      trash_queue_(environment, "image-trash"),
      unpacker_(backend, environment.random(), files_, queue_) {
  for (const std::string& name : options_.gc_excluded_images) {
    const auto reference = ParseImageReference(name, options_.default_registry);
    if (reference.ok()) excluded_.insert(reference->ToString());
  }
}

void ImageStore::Retain(const std::string& container_id, StoredImage image) {
  in_use_[container_id] = std::move(image);
}

void ImageStore::Open(std::function<void(absl::Status)> done) {
  queue_.Run(
      [this](io::Disk& disk) { return files_.Open(disk); },
      [this, done = std::move(done)](
          const absl::StatusOr<std::vector<StoredImage>>& images) {
        if (images.ok() && !std::exchange(open_, true)) {
          for (const StoredImage& image : *images) {
            last_sequence_ = std::max(last_sequence_, image.sequence());
            images_[StoreFiles::NameOf(image)] = {image,
                                                  environment_.clock().Now()};
          }
          ScheduleCollection();
        }
        done(launch_spec::Annotate(
            "Cannot open the image store " + files_.root(), images.status()));
      });
}

void ImageStore::Acquire(const std::string& container_id, Request request,
                         OnImage done) {
  CHECK(open_);
  const std::string name = request.reference.ToString();
  const std::vector<std::string> holders =
      HoldersOf(request.reference, request.credentials, request.rights);
  const std::string key = KeyOf(name, holders.front(), request.with_health);
  const StoredImage* cached = nullptr;
  for (const auto& [file, entry] : images_) {
    const StoredImage& image = entry.image;
    // Under a digest, the registry can have nothing newer.
    const bool is_current =
        !request.force_pull ||
        (!request.reference.digest.empty() && image.keeps_digest());
    if (image.reference() == name && is_current &&
        IsUsable(image, holders, request.with_health) &&
        (cached == nullptr || image.sequence() > cached->sequence()))
      cached = &image;
  }
  if (cached != nullptr) return done(in_use_[container_id] = *cached);
  // A pull that has started may have resolved the tag before it was moved, so
  // a forced pull joins only one that is still waiting.
  auto pull = std::ranges::find_if(pulls_, [&](const Pull& other) {
    return other.key == key &&
           OwnCredentials(other.request) == OwnCredentials(request) &&
           !(request.force_pull && other.running);
  });
  if (pull == pulls_.end()) {
    pull = pulls_.insert(pull, {.key = key, .request = std::move(request)});
  }
  pull->waiters[container_id] = std::move(done);
  StartPulls();
}

void ImageStore::GrantToWorkload(const std::string& container_id,
                                 const std::string& workload,
                                 bool with_health) {
  const auto used = in_use_.find(container_id);
  if (workload.empty() || used == in_use_.end()) return;
  const auto stored = images_.find(StoreFiles::NameOf(used->second));
  if (stored == images_.end()) return;
  StoredImage& image = stored->second.image;
  const std::string key =
      KeyOf(image.reference(), kWorkloadHolder + workload, with_health);
  if (HasKey(image, key)) return;
  if (image.workload_keys_size() >= kMaxWorkloadsPerImage)
    image.mutable_workload_keys()->DeleteSubrange(0, 1);
  image.add_workload_keys(key);
  queue_.Run([this, record = image](
                 io::Disk& disk) { return files_.AddImage(disk, record); },
             [](const absl::Status& status) {
               LOG_IF(WARNING, !status.ok())
                   << "an image will need its login after a reboot: " << status;
             });
}

void ImageStore::Release(const std::string& container_id) {
  if (const auto used = in_use_.extract(container_id); !used.empty()) {
    const auto it = images_.find(StoreFiles::NameOf(used.mapped()));
    if (it == images_.end()) {
      has_leftovers_ = true;
    } else {
      it->second.last_use = environment_.clock().Now();
    }
    return;
  }
  for (Pull& pull : pulls_) pull.waiters.erase(container_id);
  std::erase_if(pulls_, [](const Pull& pull) { return pull.waiters.empty(); });
  StartPulls();
}

const StoredImage* ImageStore::FindCopy(const ImageReference& reference) const {
  return FindCopy(reference, options_.docker_config, {.shared_login = true});
}

const StoredImage* ImageStore::FindCopy(const ImageReference& reference,
                                        const std::string& all,
                                        const ImageRights& rights) const {
  const std::string name = reference.ToString();
  const std::vector<std::string> holders = HoldersOf(reference, all, rights);
  const StoredImage* latest = nullptr;
  for (const auto& [file, entry] : images_) {
    const StoredImage& image = entry.image;
    if ((image.reference() == name || image.tagged_reference() == name) &&
        IsUsable(image, holders, /*with_health=*/false) &&
        (latest == nullptr || image.sequence() > latest->sequence()))
      latest = &image;
  }
  return latest;
}

std::string ImageStore::Progress(const std::string& container_id) const {
  for (const Pull& pull : pulls_) {
    if (!pull.waiters.contains(container_id)) continue;
    return absl::StrCat(
        "Pulling image '", pull.request.reference.ToString(), "': ",
        pull.running ? pull.running->Progress() : "waiting for other pulls");
  }
  return "";
}

const ImageStore::Entry* ImageStore::Find(const std::string& key) const {
  const Entry* current = nullptr;
  for (auto it = images_.lower_bound(key);
       it != images_.end() && it->second.image.key() == key; ++it) {
    if (current == nullptr ||
        it->second.image.sequence() > current->image.sequence()) {
      current = &it->second;
    }
  }
  return current;
}

void ImageStore::StartPulls() {
  std::set<std::string> running;  // At most one pull runs for each key.
  std::map<std::string, size_t> by_registry;
  for (const Pull& pull : pulls_) {
    if (!pull.running) continue;
    running.insert(pull.key);
    ++by_registry[pull.request.reference.registry];
  }
  for (Pull& pull : pulls_) {
    if (running.size() >= kMaxConcurrentPulls) break;
    const ImageReference& reference = pull.request.reference;
    size_t& count = by_registry[reference.registry];
    if (count >= kMaxPullsPerRegistry || !running.insert(pull.key).second)
      continue;
    ++count;
    LOG_IF(INFO, LogsInfo()) << "pulling image " << reference.ToString();
    StoredImage record;
    record.set_reference(reference.ToString());
    record.set_key(pull.key);
    if (const Entry* earlier = Find(pull.key))
      *record.mutable_workload_keys() = earlier->image.workload_keys();
    if (!pull.request.tagged_reference.empty())
      record.set_tagged_reference(pull.request.tagged_reference);
    record.set_sequence(++last_sequence_);
    record.set_keeps_digest(pull.request.force_pull);
    io::PullSpec spec{
        .reference = record.reference(),
        .credentials = pull.request.credentials,
        .insecure = IsLoopbackRegistry(reference.registry) ||
                    options_.insecure_registries.contains(reference.registry),
        .keep_digest = record.keeps_digest() || pull.request.with_health};
    has_leftovers_ = true;
    pull.running = std::make_unique<ImagePull>(
        ImagePull::Context{environment_, backend_, files_, unpacker_, queue_},
        std::move(spec), std::move(record), options_.pull_timeout,
        [this, key = pull.key](const absl::StatusOr<StoredImage>& image) {
          OnPulled(key, image);
        },
        stall_timeout_);
  }
  CollectIfDue();
}

void ImageStore::OnPulled(const std::string& key,
                          const absl::StatusOr<StoredImage>& image) {
  const auto it = std::ranges::find_if(pulls_, [&](const Pull& pull) {
    return pull.key == key && pull.running;
  });
  // A manifest of schema 1 is usable only after a conversion, which changes its
  // digest.
  if (absl::IsUnimplemented(image.status()) &&
      (it->request.force_pull || it->request.with_health)) {
    it->request.force_pull = it->request.with_health = false;
    const auto failed = std::move(it->running);
    return StartPulls();
  }
  const Pull pull = std::move(*it);
  pulls_.erase(it);
  absl::StatusOr<StoredImage> result = image;
  if (image.ok()) {
    images_[StoreFiles::NameOf(*image)] = {*image, environment_.clock().Now()};
    for (const auto& [id, done] : pull.waiters) in_use_[id] = *image;
  } else {
    result =
        ExplainPullError(pull.request.reference,
                         !OwnCredentials(pull.request).empty(), image.status());
  }
  StartPulls();
  for (const auto& [id, done] : pull.waiters) done(result);
}

void ImageStore::ScheduleCollection() {
  collection_timer_ = environment_.clock().RunAfter(options_.gc_interval,
                                                    [this] { CollectNow(); });
}

void ImageStore::CollectNow() {
  queue_.Run(
      [this](io::Disk& disk) { return FreeFraction(disk, files_.root()); },
      [this](const absl::StatusOr<double>& free) {
        LOG_IF(WARNING, !free.ok())
            << "cannot measure the image store's disk: " << free.status();
        due_collection_ = free.value_or(1) < options_.gc_disk_headroom;
        ScheduleCollection();
        CollectIfDue();
      });
}

void ImageStore::CollectIfDue() {
  if (!due_collection_.has_value() || !unpacker_.idle()) return;
  Collect(*std::exchange(due_collection_, std::nullopt));
}

bool ImageStore::IsGarbage(const Entry& entry, bool disk_is_low) const {
  if (Find(entry.image.key()) != &entry) return true;  // Its tag has moved.
  if (excluded_.contains(entry.image.reference())) return false;
  if (excluded_.contains(entry.image.tagged_reference())) {
    const auto tag = ParseImageReference(entry.image.tagged_reference(), "");
    if (tag.ok() && FindCopy(*tag) == &entry.image) return false;
  }
  return disk_is_low ||
         environment_.clock().Now() - entry.last_use >= options_.gc_delay;
}

void ImageStore::Collect(bool disk_is_low) {
  std::set<std::string> images;
  std::set<std::string> layers;
  const auto keep = [&](const StoredImage& image) {
    images.insert(StoreFiles::NameOf(image));
    layers.insert(image.layers().begin(), image.layers().end());
  };
  for (const auto& [id, image] : in_use_) keep(image);
  for (const Pull& pull : pulls_) {
    if (pull.running) keep(pull.running->record());
  }
  for (const auto& [name, entry] : images_) {
    // An older image of the same tag must not become the current one again.
    const bool shadows_one_in_use =
        Find(entry.image.key()) == &entry &&
        std::ranges::any_of(in_use_,
                            [&key = entry.image.key()](const auto& use) {
                              return use.second.key() == key;
                            });
    if (shadows_one_in_use || !IsGarbage(entry, disk_is_low)) keep(entry.image);
  }
  std::set<std::string> unused_layers;
  const size_t removed = std::erase_if(images_, [&](const auto& item) {
    if (images.contains(item.first)) return false;
    const StoredImage& image = item.second.image;
    LOG_IF(INFO, LogsInfo()) << "removing unused image " << image.reference();
    for (const std::string& hex : image.layers()) {
      if (!layers.contains(hex)) unused_layers.insert(hex);
    }
    return true;
  });
  if (has_leftovers_ || removed > 0) Prune(images, layers, unused_layers);
}

void ImageStore::Prune(const std::set<std::string>& images,
                       const std::set<std::string>& layers,
                       const std::set<std::string>& unused_layers) {
  std::set<std::string> staging;
  for (const Pull& pull : pulls_) {
    if (!pull.running) continue;
    staging.insert(pull.running->staging_name());
    pull.running->OnLayersRemoved(unused_layers);
  }
  has_leftovers_ = !staging.empty();
  const auto report = [this](const absl::Status& status) {
    if (status.ok()) return;
    has_leftovers_ = true;
    LOG(WARNING) << "failed to remove unused images; will retry: " << status;
  };
  queue_.Run(
      [=, this, name = environment_.random().Uuid()](io::Disk& disk) {
        if (staging.empty()) return files_.Prune(disk, images, layers, name);
        return files_.PruneDuringPulls(disk, images, unused_layers, staging,
                                       name);
      },
      [this, report](const absl::Status& pruned) {
        report(pruned);
        trash_queue_.Run(
            [this](io::Disk& disk) { return files_.EmptyTrash(disk); }, report);
      });
}

}  // namespace quorate::agent
