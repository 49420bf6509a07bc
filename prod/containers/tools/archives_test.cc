#include "prod/containers/tools/archives.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <clocale>
#include <string>

namespace quorate::prod {
namespace {

using Format = ArchiveReader::Format;

// Returns a file with an archive of one entry, whose name is marked as UTF-8.
int ArchiveWith(int format, const std::string& name, const char* target) {
  setlocale(LC_CTYPE, "C.UTF-8");
  const int file = memfd_create("archive", 0);
  archive* out = archive_write_new();
  archive_write_set_format(out, format);
  archive_write_open_fd(out, file);
  archive_entry* entry = archive_entry_new();
  archive_entry_copy_pathname(entry, name.c_str());
  archive_entry_set_filetype(entry, target == nullptr ? AE_IFREG : AE_IFLNK);
  archive_entry_copy_symlink(entry, target);
  EXPECT_GE(archive_write_header(out, entry), ARCHIVE_WARN);
  archive_entry_free(entry);
  archive_write_free(out);
  lseek(file, 0, SEEK_SET);
  return file;
}

TEST(ArchiveReader, NamesInATarKeepTheirBytes) {
  for (const Format format : {Format::kTar, Format::kTarOrZip}) {
    for (const char* name :
         {"cafe\u0301", "caf\u00e9", "\u1112\u1161\u11ab", "caf\xe9"}) {
      const int file =
          ArchiveWith(ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE, name, name);
      ArchiveReader reader = ArchiveReader::Open(file, format).value();
      archive_entry* const entry = reader.Next().value();
      EXPECT_STREQ(archive_entry_pathname(entry), name);
      EXPECT_STREQ(archive_entry_symlink(entry), name);
      close(file);
    }
  }
}

TEST(ArchiveReader, NamesInAZipKeepTheirBytes) {
  for (const char* name : {"cafe\u0301", "caf\u00e9", "\u1112\u1161\u11ab"}) {
    for (const char* target : {name, static_cast<const char*>(nullptr)}) {
      const int file = ArchiveWith(ARCHIVE_FORMAT_ZIP, name, target);
      setlocale(LC_CTYPE, "C");
      auto reader = ArchiveReader::Open(file, Format::kTarOrZip).value();
      archive_entry* const entry = reader.Next().value();
      EXPECT_STREQ(archive_entry_pathname(entry), name);
      EXPECT_STREQ(archive_entry_symlink(entry), target);
      close(file);
    }
  }
}

}  // namespace
}  // namespace quorate::prod
