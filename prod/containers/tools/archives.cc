#include "prod/containers/tools/archives.h"

#include <unistd.h>

#include <algorithm>
#include <climits>
#include <clocale>
#include <cstring>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::prod {
namespace {

constexpr size_t kBlockBytes = 256 << 10;
// Charged for each entry, so that the limit also bounds empty files.
constexpr uint64_t kEntryBytes = 512;

std::string Relative(const char* name) {
  absl::string_view path = name != nullptr ? name : "";
  while (absl::ConsumePrefix(&path, "/") || absl::ConsumePrefix(&path, "./")) {
  }
  return std::string(path == "." ? "" : path);
}

// libarchive composes the Unicode of a zip's UTF-8 names under every option.
// Their bytes are in the entry's local header, which it has just read up to
// `end`, together with the target of a link.
void RestoreZipNames(int fd, int64_t end, archive_entry* entry) {
  enum { kFlags = 6, kMethod = 8, kNameSize = 26, kExtraSize = 28, kName = 30 };
  constexpr size_t kUtf8Flag = 1 << 11;
  std::string bytes(std::min<int64_t>(end, 3 * PATH_MAX), '\0');
  // A pipe cannot be read again, so its names stay composed.
  if (pread(fd, bytes.data(), bytes.size(), end - std::ssize(bytes)) !=
      std::ssize(bytes))
    return;
  bytes.erase(0, bytes.rfind("PK\3\4"));
  if (bytes.size() < kName) return;
  const auto number = [&bytes](size_t at) -> size_t {
    return static_cast<uint8_t>(bytes[at]) | static_cast<uint8_t>(bytes[at + 1])
                                                 << 8;
  };
  const size_t data = kName + number(kNameSize) + number(kExtraSize);
  const bool is_link = archive_entry_filetype(entry) == AE_IFLNK;
  if ((number(kFlags) & kUtf8Flag) == 0 ||
      (is_link ? data > bytes.size() : data != bytes.size()))
    return;
  const std::string name = bytes.substr(kName, number(kNameSize));
  // libarchive has replaced the separators of Windows.
  if (name.find('\\') == name.npos)
    archive_entry_copy_pathname(entry, name.c_str());
  if (is_link && number(kMethod) == 0)
    archive_entry_copy_symlink(entry, bytes.c_str() + data);
}

}  // namespace

absl::StatusOr<ArchiveReader> ArchiveReader::Open(int fd, Format format) {
  ArchiveReader reader;
  archive* handle = reader.get();
  archive_read_support_filter_gzip(handle);
  archive_read_support_filter_bzip2(handle);
  archive_read_support_filter_xz(handle);
  archive_read_support_filter_zstd(handle);
  if (format == Format::kRaw) {
    archive_read_support_format_raw(handle);
  } else {
    archive_read_support_format_tar(handle);
  }
  if (format == Format::kTarOrZip) {
    archive_read_support_format_zip(handle);
  } else {
    archive_read_support_format_empty(handle);
  }
  if (archive_read_open_fd(handle, fd, kBlockBytes) != ARCHIVE_OK) {
    return ArchiveError(handle, "cannot read the archive");
  }
  // In a UTF-8 locale, libarchive composes the Unicode of names, which renames
  // files. In "C" it keeps the bytes of a tar's names, but loses those of a
  // zip. Before the first entry, only its support for encryption reveals a zip.
  const bool is_zip =
      archive_read_format_capabilities(handle) != ARCHIVE_READ_FORMAT_CAPS_NONE;
  setlocale(LC_CTYPE, is_zip ? "C.UTF-8" : "C");
  if (is_zip && !reader.compressed()) reader.zip_fd_ = fd;
  return reader;
}

bool ArchiveReader::EndsWithoutPadding() {
  const char* error = archive_error_string(get());
  return ended_ = may_lack_padding_ && error != nullptr &&
                  absl::StartsWith(error, "Truncated input file");
}

absl::StatusOr<archive_entry*> ArchiveReader::Next() {
  if (ended_) return nullptr;
  archive_entry* entry = nullptr;
  const int result = archive_read_next_header(get(), &entry);
  if (result == ARCHIVE_EOF) return nullptr;
  // A warning is about a name outside the locale, whose bytes are kept.
  if (result != ARCHIVE_OK &&
      (result != ARCHIVE_WARN || archive_entry_pathname(entry) == nullptr)) {
    return ArchiveError(get(), "cannot read the archive");
  }
  if (zip_fd_ >= 0)
    RestoreZipNames(zip_fd_, archive_filter_bytes(get(), 0), entry);
  archive_entry_copy_pathname(entry,
                              Relative(archive_entry_pathname(entry)).c_str());
  if (const char* target = archive_entry_hardlink(entry)) {
    archive_entry_copy_hardlink(entry, Relative(target).c_str());
  }
  return entry;
}

ArchiveWriter::ArchiveWriter(int flags, uint64_t max_bytes,
                             absl::Status too_large)
    : max_bytes_(max_bytes), too_large_(std::move(too_large)) {
  archive_write_disk_set_options(disk_.get(), flags);
}

absl::Status ArchiveWriter::Extract(ArchiveReader& reader,
                                    archive_entry* entry) {
  const std::string context =
      absl::StrCat("cannot extract '",
                   absl::Utf8SafeCEscape(archive_entry_pathname(entry)), "'");
  archive* disk = disk_.get();
  // The declared size counts, because a sparse file can later be filled.
  const uint64_t declared = archive_entry_size(entry);
  if (declared > max_bytes_ || (bytes_ += kEntryBytes) > max_bytes_)
    return too_large_;
  if (archive_write_header(disk, entry) != ARCHIVE_OK)
    return ArchiveError(disk, context);
  for (uint64_t end = 0;;) {
    const void* block = nullptr;
    size_t size = 0;
    la_int64_t offset = 0;
    const int result =
        archive_read_data_block(reader.get(), &block, &size, &offset);
    if (result == ARCHIVE_EOF) break;
    if (result != ARCHIVE_OK) {
      if (end == declared && reader.EndsWithoutPadding()) break;
      return ArchiveError(reader.get(), context);
    }
    end = offset + size;
    if ((bytes_ += size) > max_bytes_) return too_large_;
    if (size > 0 && archive_write_data_block(disk, block, size, offset) < 0) {
      return ArchiveError(disk, context);
    }
  }
  // A warning is about an attribute that the file system does not support.
  if (archive_write_finish_entry(disk) < ARCHIVE_WARN)
    return ArchiveError(disk, context);
  return absl::OkStatus();
}

absl::Status ArchiveWriter::Close() {
  if (archive_write_close(disk_.get()) >= ARCHIVE_WARN) return absl::OkStatus();
  return ArchiveError(disk_.get(), "cannot finish the extraction");
}

absl::Status ArchiveError(archive* handle, const std::string& context) {
  const char* message = archive_error_string(handle);
  const int error = archive_errno(handle);
  // libarchive uses EILSEQ and EINVAL for faults of its own.
  const bool system = error > 0 && error != EILSEQ && error != EINVAL;
  return absl::InvalidArgumentError(absl::StrCat(
      context, ": ", message != nullptr ? message : "the data is damaged",
      system ? absl::StrCat(" (", strerror(error), ")") : ""));
}

}  // namespace quorate::prod
