#include "core/protocol/launch_spec/uri.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::launch_spec {
namespace {

using Action = io::FetchTarget::Action;

constexpr size_t kMaxUriBytes = 16 << 10;
constexpr const char* kSchemes[] = {"http", "https", "ftp", "ftps"};
constexpr const char* kArchiveSuffixes[] = {
    ".tar",    ".tar.gz", ".tgz",     ".tar.bz2", ".tbz2",
    ".tar.xz", ".txz",    ".tar.zst", ".tzst",    ".zip"};

// Empty for a plain path.
std::string SchemeOf(absl::string_view uri) {
  const size_t end = uri.find("://");
  if (end == uri.npos || uri.find('/') < end) return "";
  return absl::AsciiStrToLower(uri.substr(0, end));
}

absl::StatusOr<std::string> SourceOf(absl::string_view uri,
                                     const std::string& frameworks_home) {
  const std::string scheme = SchemeOf(uri);
  if (std::ranges::find(kSchemes, scheme) != std::end(kSchemes)) {
    return std::string(uri);
  }
  if (scheme == "file") {
    uri = absl::StripPrefix(uri.substr(sizeof("file://") - 1), "localhost");
    if (absl::StartsWith(uri, "/")) return std::string(uri);
    return absl::InvalidArgumentError(
        "a file URI needs an absolute path, as in file:///path");
  }
  if (!scheme.empty()) {
    return absl::UnimplementedError(
        absl::StrCat("the scheme '", scheme,
                     "' is not supported; use http, https, ftp, ftps or file"));
  }
  if (absl::StartsWith(uri, "/")) return std::string(uri);
  if (!frameworks_home.empty()) return absl::StrCat(frameworks_home, "/", uri);
  return absl::InvalidArgumentError(
      "a relative path needs the agent flag --frameworks_home; use an "
      "absolute path or a URL");
}

// The last component of the source's path.
absl::string_view BaseName(absl::string_view source) {
  if (!absl::StartsWith(source, "/")) {
    source = source.substr(0, source.find_first_of("?#"));
    source.remove_prefix(source.find("://") + 3);
    if (!absl::StrContains(source, '/')) return "";
  }
  return source.substr(source.rfind('/') + 1);
}

absl::StatusOr<std::string> FileOf(const std::string& output_file,
                                   const std::string& source) {
  if (output_file.empty()) {
    const absl::string_view name = BaseName(source);
    if (!name.empty() && name != "." && name != "..") return std::string(name);
    return absl::InvalidArgumentError(
        "it does not end in a file name; set output_file");
  }
  absl::StatusOr<std::string> file = NormalizePath(output_file);
  if (!file.ok() || file->empty() || absl::StartsWith(*file, "/")) {
    return absl::InvalidArgumentError(
        absl::StrCat("output_file '", output_file,
                     "' must be a relative path inside the sandbox"));
  }
  return file;
}

Action ActionOf(const mesos::v1::CommandInfo::URI& uri,
                absl::string_view file) {
  if (uri.executable()) return Action::kCopyExecutable;
  if (!uri.extract()) return Action::kCopy;
  for (const char* suffix : kArchiveSuffixes) {
    if (absl::EndsWithIgnoreCase(file, suffix)) return Action::kExtract;
  }
  return absl::EndsWithIgnoreCase(file, ".gz") ? Action::kDecompress
                                               : Action::kCopy;
}

}  // namespace

absl::StatusOr<FetchItem> PlanFetch(const mesos::v1::CommandInfo::URI& uri,
                                    const std::string& frameworks_home) {
  const absl::string_view value = absl::StripAsciiWhitespace(uri.value());
  if (value.empty() || value.size() > kMaxUriBytes ||
      std::ranges::any_of(value, absl::ascii_iscntrl)) {
    return absl::InvalidArgumentError(
        absl::StrCat("A URI must have 1 to ", kMaxUriBytes,
                     " bytes and no control characters"));
  }
  const std::string context =
      absl::StrCat("Cannot fetch '", RedactUri(value), "'");
  const absl::StatusOr<std::string> source = SourceOf(value, frameworks_home);
  if (!source.ok()) return Annotate(context, source.status());
  const absl::StatusOr<std::string> file = FileOf(uri.output_file(), *source);
  if (!file.ok()) return Annotate(context, file.status());
  return FetchItem{*source, *file, ActionOf(uri, *file), uri.cache()};
}

std::string RedactUri(absl::string_view uri) {
  const std::string scheme = SchemeOf(uri);
  if (scheme.empty()) return std::string(uri);
  uri.remove_prefix(scheme.size() + 3);
  uri = uri.substr(0, uri.find('?'));
  const size_t at = uri.substr(0, uri.find('/')).rfind('@');
  if (at != uri.npos) uri.remove_prefix(at + 1);
  return absl::StrCat(scheme, "://", uri);
}

}  // namespace quorate::launch_spec
