#include "prod/containers/fetcher/program/extract.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/containers/fetcher/program/download.h"
#include "prod/containers/tools/archives.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {

absl::Status ExtractArchive(int in, uint64_t max_bytes) {
  ASSIGN_OR_RETURN(auto reader,
                   ArchiveReader::Open(in, ArchiveReader::Format::kTarOrZip));
  ArchiveWriter writer(ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_NODOTDOT |
                           ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                           ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS,
                       max_bytes, TooLargeError(max_bytes));
  while (true) {
    ASSIGN_OR_RETURN(archive_entry* const next, reader.Next());
    archive_entry* entry = next;
    if (entry == nullptr) return writer.Close();
    const std::string path = archive_entry_pathname(entry);
    if (path.empty()) continue;  // The sandbox keeps its mode.
    const mode_t type = archive_entry_filetype(entry);
    if (type == AE_IFCHR || type == AE_IFBLK) {
      return absl::InvalidArgumentError(
          absl::StrCat("cannot extract '", path, "': it is a device file"));
    }
    RETURN_IF_ERROR(writer.Extract(reader, entry));
  }
}

absl::Status Decompress(int in, int out, uint64_t max_bytes) {
  ASSIGN_OR_RETURN(auto reader,
                   ArchiveReader::Open(in, ArchiveReader::Format::kRaw));
  ASSIGN_OR_RETURN(archive_entry* const entry, reader.Next());
  if (!reader.compressed()) {
    return absl::InvalidArgumentError(
        "it is not compressed; set extract to false to keep it as it is");
  }
  std::vector<char> buffer(1 << 20);
  for (uint64_t bytes = 0; entry != nullptr;) {
    const la_ssize_t n =
        archive_read_data(reader.get(), buffer.data(), buffer.size());
    if (n < 0) return ArchiveError(reader.get(), "cannot decompress it");
    if (n == 0) break;
    if ((bytes += n) > max_bytes) return TooLargeError(max_bytes);
    RETURN_IF_ERROR(WriteAll(out, absl::string_view(buffer.data(), n)));
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
