#include "sim/models/provisioning/backend.h"

#include <utility>

#include "io/status_macros.h"

namespace quorate::sim {
namespace {

struct TimerJob final : io::Job {
  io::Timer timer;
};

}  // namespace

Backend::Backend(Host& host, io::Environment& environment, Remote& remote)
    : host_(host),
      remote_(remote),
      disk_(
          host.files(), [](io::Duration) { return absl::OkStatus(); },
          [&environment] { return environment.clock().WallNow(); }),
      clock_(environment.clock()) {}

std::unique_ptr<io::Job> Backend::Start(const Remote::Behavior& behavior,
                                        std::function<absl::Status()> work,
                                        io::Job::Done done) {
  auto job = std::make_unique<TimerJob>();
  job->timer = clock_.RunAfter(
      behavior.delay,
      [error = behavior.error, work = std::move(work), done = std::move(done)] {
        done(error.ok() ? work() : error);
      });
  return job;
}

absl::Status Backend::WriteFile(const std::string& path,
                                const std::string& content) {
  RETURN_IF_ERROR(disk_.MakeDirectories(DirName(path)));
  const auto file = disk_.Open(path, io::Disk::Mode::kCreateEmpty);
  return file.ok() ? (*file)->Append(content) : file.status();
}

absl::Status Backend::OverwriteFile(const std::string& path,
                                    const std::string& content) {
  RETURN_IF_ERROR(disk_.MakeDirectories(DirName(path)));
  ASSIGN_OR_RETURN(const auto file, disk_.Open(path, io::Disk::Mode::kCreate));
  RETURN_IF_ERROR(file->WriteAt(0, content));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  return size > content.size() ? file->Truncate(content.size())
                               : absl::OkStatus();
}

}  // namespace quorate::sim
