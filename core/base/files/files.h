// Sandboxes and logs over HTTP: /files/browse, read, download and debug.
//
//   files::Files files(environment);
//   files.Attach("/master/log", "/var/log/mesos/mesos-master.INFO");
//   files.AddRoutes(router);
//
// A request names a virtual path. It is served if an attached name is that path
// or one of its parents, and if the target, with every symlink resolved, lies
// inside the attached path. Neither ".." nor a symlink that a task creates in
// its sandbox, at any moment, can lead outside.

#ifndef QUORATE_CORE_BASE_FILES_FILES_H_
#define QUORATE_CORE_BASE_FILES_FILES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/router.h"
#include "io/environment.h"

namespace quorate::files {

// The maximum number of bytes that one read returns.
inline constexpr uint64_t kMaxReadBytes = 16 * 4096;

// Requests that may wait for the disk; more are answered 503.
inline constexpr size_t kMaxPendingRequests = 1000;

struct Entry {
  std::string path;  // The virtual path.
  io::FileInfo info;
};

struct Content {
  uint64_t file_size = 0;
  uint64_t offset = 0;
  std::string data;
  // For Range::rotated: the position of the oldest byte that is kept.
  uint64_t begin = 0;
};

// The part of a file that a request's query selects.
struct Range {
  // If absent, the response has no data and gives the file's size as its
  // offset.
  std::optional<uint64_t> offset;
  uint64_t length = kMaxReadBytes;
  // The file and its rotated predecessors are read as one, and positions count
  // from the first byte that was ever written (log_index.h). The result begins
  // after `offset` if those bytes were deleted, and before it if the file was
  // truncated.
  bool rotated = false;
};

class Files {
 public:
  using OnEntries = std::function<void(absl::StatusOr<std::vector<Entry>>)>;
  using OnContent = std::function<void(absl::StatusOr<Content>)>;

  // `environment` outlives this.
  explicit Files(io::Environment& environment);
  // Pending requests are not answered, and no further callback runs.
  ~Files();

  // Serves the file or directory `path` under `name`, replacing any earlier
  // attachment of that name. Both are absolute.
  void Attach(absl::string_view name, absl::string_view path);
  void Detach(absl::string_view name);
  // `lookup` returns the path to serve under a name that is not attached.
  using Lookup =
      std::function<std::optional<std::string>(absl::string_view name)>;
  void SetFallback(Lookup lookup);

  // The router must not route requests after this object is destroyed.
  void AddRoutes(http::Router& router);

  // Browse lists the sorted entries of a directory, or none for a file. Both
  // methods fail with NotFound, InvalidArgument (a directory instead of a
  // file), ResourceExhausted or the disk's error. Read fails with Aborted if
  // rotations interfere with every attempt.
  void Browse(const std::string& path, OnEntries done);
  void Read(const std::string& path, const Range& range, OnContent done);

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

// Returns InvalidArgument with the text of a 400 response for a bad query. A
// missing parameter or -1 selects the default of Range.
absl::StatusOr<Range> ParseRange(
    const std::map<std::string, std::string>& query);

// Formats the mode like "-rw-r--r--".
std::string ModeText(const io::FileInfo& info);

}  // namespace quorate::files

#endif  // QUORATE_CORE_BASE_FILES_FILES_H_
