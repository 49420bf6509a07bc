#include "core/agent/images/image_pull.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/images/manifest.h"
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
                     io::Duration timeout, Done done)
    : context_(context),
      spec_(std::move(spec)),
      record_(std::move(record)),
      done_(std::move(done)) {
  spec_.blob_directory = context_.files.Blobs();
  spec_.layout_directory =
      context_.files.Staging(context_.environment.random().Uuid());
  deadline_ = context_.environment.clock().RunAfter(timeout, [this, timeout] {
    Finish(absl::DeadlineExceededError(
        absl::StrCat("it took longer than the agent's --image_pull_timeout of ",
                     flags::ValueToText(timeout))));
  });
  context_.queue.Run([path = spec_.layout_directory](
                         io::Disk& disk) { return disk.MakeDirectories(path); },
                     WhileAlive([this](const absl::Status& made) {
                       if (!made.ok()) return Finish(made);
                       Download();
                     }));
}

void ImagePull::Download() {
  download_ = context_.backend.Pull(spec_, [this](const absl::Status& status) {
    if (!status.ok()) return Finish(status);
    ReadManifest();
  });
}

void ImagePull::ReadManifest() {
  context_.queue.Run(
      [layout = spec_.layout_directory, blobs = spec_.blob_directory](
          io::Disk& disk) { return ReadImageLayout(disk, layout, blobs); },
      WhileAlive([this](const absl::StatusOr<StoredImage>& image) {
        if (!image.ok()) return Finish(image.status());
        record_.MergeFrom(*image);
        UnpackFrom(0);
      }));
}

void ImagePull::UnpackFrom(int layer) {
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
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace quorate::agent
