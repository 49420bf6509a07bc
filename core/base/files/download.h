// Sends a whole file as an HTTP response.

#ifndef QUORATE_CORE_BASE_FILES_DOWNLOAD_H_
#define QUORATE_CORE_BASE_FILES_DOWNLOAD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/http/server.h"
#include "io/environment.h"

namespace quorate::files {

// A file up to this size is sent with a Content-Length. A larger one is read
// piece by piece and sent in chunks.
inline constexpr uint64_t kMaxWholeDownloadBytes = 1 << 20;

// An attached path, and the rest of the requested path: "" or "/stdout".
struct Attached {
  std::string root;
  std::string rest;
};

// A path without symlinks that lies inside the attached path.
struct Location {
  std::string path;
};

// Returns NotFound also for a path that leads outside the attached one. This
// and the next two functions block, so run them on a WorkQueue.
absl::StatusOr<Location> Resolve(io::Disk& disk, const Attached& attached);

// Returns InvalidArgument for anything but a regular file.
absl::StatusOr<std::unique_ptr<io::File>> OpenFile(io::Disk& disk,
                                                   const Location& location);

struct Download {
  std::string name;
  std::unique_ptr<io::File> file;
  uint64_t size = 0;
  std::string beginning;  // Up to kMaxWholeDownloadBytes.
};

// Opens the file and reads its beginning.
absl::StatusOr<std::unique_ptr<Download>> PrepareDownload(
    io::Disk& disk, const Location& location);

// Sends files at the pace of the peers.
class Transfers {
 public:
  static constexpr size_t kMaxTransfers = 100;

  explicit Transfers(io::Environment& environment);
  // Aborts the transfers that are incomplete.
  ~Transfers();

  // Answers 503 when a transfer would be needed and there are too many.
  void Add(std::unique_ptr<Download> download, http::Responder responder);

 private:
  class Transfer;

  io::Environment& environment_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Transfer>> running_;
};

}  // namespace quorate::files

#endif  // QUORATE_CORE_BASE_FILES_DOWNLOAD_H_
