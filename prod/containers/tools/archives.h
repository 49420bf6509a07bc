// Reads archives and writes their entries to disk, with libarchive.

#ifndef QUORATE_PROD_CONTAINERS_TOOLS_ARCHIVES_H_
#define QUORATE_PROD_CONTAINERS_TOOLS_ARCHIVES_H_

#include <archive.h>
#include <archive_entry.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace quorate::prod {

class ArchiveReader {
 public:
  enum class Format {
    kTar,
    kTarOrZip,
    kRaw,  // One nameless entry: the decompressed file.
  };

  // Reads from `fd`, which may be compressed with gzip, bzip2, xz or zstd.
  // Changes the process's locale, so that names keep their bytes.
  static absl::StatusOr<ArchiveReader> Open(int fd, Format format);

  // Null at the end. Leading slashes and "./" are removed from the entry's
  // path, which is empty for the top directory.
  absl::StatusOr<archive_entry*> Next();

  bool compressed() const { return archive_filter_count(archive_.get()) > 1; }
  archive* get() const { return archive_.get(); }

  // Lets a tar end right after an entry's data, as Go's reader does. The caller
  // must know by other means that the input is whole.
  void AllowMissingPadding() { may_lack_padding_ = true; }
  // After a failure to read beyond an entry's data: whether that was the end.
  bool EndsWithoutPadding();

 private:
  ArchiveReader() = default;

  int zip_fd_ = -1;  // Only for a zip that is not compressed as a whole.
  bool may_lack_padding_ = false;
  bool ended_ = false;

  std::unique_ptr<archive, int (*)(archive*)> archive_{archive_read_new(),
                                                       archive_read_free};
};

// Writes entries below the current directory.
class ArchiveWriter {
 public:
  // `flags` are ARCHIVE_EXTRACT_*. Extract fails with `too_large` once more
  // than `max_bytes` are written.
  ArchiveWriter(int flags, uint64_t max_bytes, absl::Status too_large);

  // Writes the entry that `reader` has just returned.
  absl::Status Extract(ArchiveReader& reader, archive_entry* entry);
  // Applies the modes and times of directories.
  absl::Status Close();
  // After an error, keeps the destructor from completing the last file.
  void Abandon() { archive_write_fail(disk_.get()); }

 private:
  std::unique_ptr<archive, int (*)(archive*)> disk_{archive_write_disk_new(),
                                                    archive_write_free};
  const uint64_t max_bytes_;
  const absl::Status too_large_;
  uint64_t bytes_ = 0;
};

// libarchive's message for the last failed call on `handle`.
absl::Status ArchiveError(archive* handle, const std::string& context);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_TOOLS_ARCHIVES_H_
