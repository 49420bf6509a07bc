#include "core/agent/images/image_pull.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/images/manifest.h"
#include "core/agent/images/pull_messages.h"
#include "core/base/http/timeout.h"
#include "core/flags/values.h"

namespace quorate::agent {

template <typename Callback>
auto ImagePull::WhileAlive(Callback callback) {
  return [alive = std::weak_ptr<bool>(alive_),
          callback = std::move(callback)](const auto& result) {
    if (!alive.expired()) callback(result);
  };
}

ImagePull::ImagePull(Context context, io::PullSpec spec, StoredImage record,
                     io::Duration timeout, Done done,
                     io::Duration stall_timeout)
    : context_(context),
      spec_(std::move(spec)),
      record_(std::move(record)),
      done_(std::move(done)),
      stall_timeout_(stall_timeout) {
  spec_.blob_directory = context_.files.Blobs();
  spec_.on_progress = [this](uint64_t bytes) {
    downloaded_bytes_ = bytes;
    ExpectData();
  };
  http::StartTimeout(
      context_.environment.clock(), timeout, deadline_, [this, timeout] {
        Finish(absl::DeadlineExceededError(absl::StrCat(
            "it took longer than the agent's --image_pull_timeout of ",
            flags::ValueToText(timeout))));
      });
  MakeStaging();
}

std::string ImagePull::Progress() const {
  if (!last_fault_.empty()) return "trying again after: " + last_fault_;
  if (!record_.has_id()) {
    return DownloadSizeText(downloaded_bytes_) + " downloaded so far";
  }
  return absl::StrCat("downloaded; ", unpacked_layers_, " of ",
                      record_.layers_size(), " layers are unpacked");
}

void ImagePull::OnLayersRemoved(const std::set<std::string>& layers) {
  removed_layers_.insert(layers.begin(), layers.end());
}

// The queue also makes the download wait for the removals before it.
void ImagePull::MakeStaging() {
  removed_layers_.clear();
  staging_name_ = context_.environment.random().Uuid();
  spec_.layout_directory = context_.files.Staging(staging_name_);
  context_.queue.Run([path = spec_.layout_directory](
                         io::Disk& disk) { return disk.MakeDirectories(path); },
                     WhileAlive([this](const absl::Status& made) {
                       if (!made.ok()) return Finish(made);
                       Download();
                     }));
}

void ImagePull::ExpectData() {
  http::StartTimeout(
      context_.environment.clock(), stall_timeout_, stall_, [this] {
        const std::string fault =
            absl::StrCat("the registry sent no data for ",
                         flags::ValueToText(stall_timeout_), ", after ",
                         DownloadSizeText(downloaded_bytes_));
        download_.reset();
        // Each such attempt takes long, so there are only two.
        if (!std::exchange(has_stalled_, true))
          return DownloadAgain(io::Duration::zero(), fault);
        Finish(absl::DeadlineExceededError(
            fault +
            "; check the registry and the network, or raise the "
            "agent's --fetcher_stall_timeout"));
      });
}

void ImagePull::Download() {
  ExpectData();
  download_ = context_.backend.Pull(spec_, [this](const absl::Status& status) {
    stall_.Cancel();
    if (status.ok()) return ReadManifest();
    const auto pause = attempts_.After(status.message());
    if (!pause) return Finish(status);
    DownloadAgain(*pause, std::string(status.message()));
  });
}

// The layers that are complete stay in the store.
void ImagePull::DownloadAgain(io::Duration pause, std::string fault) {
  last_fault_ = std::move(fault);
  LOG(WARNING) << "will pull " << spec_.reference << " again: " << last_fault_;
  retry_ = context_.environment.clock().RunAfter(pause, [this] {
    last_fault_.clear();
    MakeStaging();
  });
}

void ImagePull::ReadManifest() {
  context_.queue.Run(
      [layout = spec_.layout_directory, blobs = spec_.blob_directory](
          io::Disk& disk) { return ReadImageLayout(disk, layout, blobs); },
      WhileAlive([this](const absl::StatusOr<StoredImage>& image) {
        // Another pull of the same manifest rewrites its file in place, so that
        // is empty for a moment.
        if (absl::IsAborted(image.status())) {
          if (const auto pause = attempts_.After("unexpected EOF")) {
            retry_ = context_.environment.clock().RunAfter(
                *pause, [this] { ReadManifest(); });
            return;
          }
        }
        if (!image.ok()) return Finish(image.status());
        const auto removed = [this](const std::string& hex) {
          return removed_layers_.contains(hex);
        };
        if (std::ranges::any_of(image->layers(), removed)) return MakeStaging();
        record_.MergeFrom(*image);
        UnpackFrom(0);
      }));
}

void ImagePull::UnpackFrom(int layer) {
  unpacked_layers_ = layer;
  if (layer == record_.layers_size()) return Record();
  context_.unpacker.Ensure(
      record_.layers(layer),
      WhileAlive([this, layer](const absl::Status& status) {
        if (!status.ok()) return Finish(status);
        UnpackFrom(layer + 1);
      }));
}

void ImagePull::Record() {
  context_.queue.Run(
      [&files = context_.files, record = record_](io::Disk& disk) {
        return files.AddImage(disk, record);
      },
      WhileAlive([this](const absl::Status& status) {
        if (!status.ok()) return Finish(status);
        Finish(record_);
      }));
}

void ImagePull::Finish(absl::StatusOr<StoredImage> result) {
  alive_.reset();
  download_.reset();
  deadline_.Cancel();
  stall_.Cancel();
  retry_.Cancel();
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace quorate::agent
