#include "core/agent/launch_steps/download_step.h"

#include <chrono>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/protocol/volumes/archive.h"
#include "core/protocol/volumes/file_options.h"
#include "core/protocol/volumes/files.pb.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kRetryInterval = std::chrono::seconds(1);
constexpr int kAttemptsBeforeReport = 5;
constexpr int kMaxAttempts = 300;

}  // namespace

// Runs again after each archive, until none is missing.
void FileDownloadStep::Prepare(Launch& launch, Done done) {
  for (const mesos::v1::Volume& volume : launch.config.container.volumes()) {
    const auto& source = volume.source().docker_volume();
    if (source.driver() != volumes::kFilesDriver ||
        volume.source().has_secret() ||
        launch.archives.contains(source.name())) {
      continue;
    }
    const Launch* executor = &launch;
    while (executor->parent != nullptr) executor = executor->parent;
    const auto framework =
        executor->config.environment.find("MESOS_FRAMEWORK_ID");
    if (framework == executor->config.environment.end() ||
        launch.archives.size() == volumes::kMaxFileMounts) {
      return done(
          absl::InvalidArgumentError("Only a framework's container can mount "
                                     "uploaded files, and at most 64"));
    }
    const Key key(framework->second, source.name());
    Download& download = downloads_[key];
    download.waiters[launch.config.id] = {&launch, std::move(done)};
    if (download.attempts == 0) Ask(key);
    return;
  }
  done(absl::OkStatus());
}

void FileDownloadStep::Cancel(const Launch& launch) {
  for (auto it = downloads_.begin(); it != downloads_.end(); ++it) {
    const auto waiter = it->second.waiters.extract(launch.config.id);
    if (waiter.empty()) continue;
    if (it->second.waiters.empty()) downloads_.erase(it);
    return waiter.mapped().done(
        absl::CancelledError("The download of files was cancelled"));
  }
}

void FileDownloadStep::Ask(const Key& key) {
  Download& download = downloads_.at(key);
  if (++download.attempts > kMaxAttempts) {
    return Finish(key, absl::DeadlineExceededError(
                           absl::StrCat("The framework has not sent the files ",
                                        key.second, " in five minutes")));
  }
  download.retry = clock_.RunAfter(kRetryInterval, [this, key] { Ask(key); });
  volumes::FileRequest request;
  request.set_name(key.second);
  request.set_offset(download.text.size());
  send_(key.first, request.SerializeAsString());
  if (download.attempts != kAttemptsBeforeReport) return;
  for (const auto& [id, waiter] : download.waiters) {
    if (const auto& report = waiter.launch->report_progress)
      report("Waiting for the framework to send the task's files");
  }
}

void FileDownloadStep::OnMessage(const std::string& framework_id,
                                 const std::string& data) {
  volumes::FileChunk chunk;
  if (!chunk.ParseFromString(data)) return;
  const std::string& name = chunk.request().name();
  const Key key(framework_id, name);
  const auto found = downloads_.find(key);
  if (found == downloads_.end()) return;
  Download& download = found->second;
  if (chunk.request().offset() != download.text.size()) return;
  if (chunk.data().empty()) {
    return Finish(key, absl::NotFoundError(absl::StrCat(
                           "The framework does not have the files ", name,
                           "; deploy the app's file again")));
  }
  download.text += chunk.data();
  download.attempts = 0;
  if (!chunk.last() && download.text.size() <= volumes::kMaxArchiveTextBytes)
    return Ask(key);
  Finish(key, name.ends_with(volumes::DigestOfArchive(download.text))
                  ? absl::OkStatus()
                  : absl::DataLossError(
                        absl::StrCat("The files ", name, " arrived damaged")));
}

void FileDownloadStep::Finish(const Key& key, const absl::Status& status) {
  const auto finished = downloads_.extract(key);
  const auto text =
      std::make_shared<const std::string>(std::move(finished.mapped().text));
  for (auto& [id, waiter] : finished.mapped().waiters) {
    if (status.ok()) {
      waiter.launch->archives[finished.key().second] = text;
      Prepare(*waiter.launch, std::move(waiter.done));
    } else {
      waiter.done(status);
    }
  }
}

}  // namespace quorate::agent
