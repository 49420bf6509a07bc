#include "core/agent/images/reference.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::agent {
namespace {

constexpr size_t kMaxNameBytes = 255;
constexpr size_t kMaxTagBytes = 128;
constexpr char kDockerHub[] = "docker.io";

// True if `text` is not empty and has only letters, digits and `others`.
bool ConsistsOf(absl::string_view text, absl::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains(others, c);
  });
}

bool IsRepository(absl::string_view repository) {
  for (absl::string_view part : absl::StrSplit(repository, '/')) {
    if (!ConsistsOf(part, "._-") || !absl::ascii_isalnum(part.front()) ||
        !absl::ascii_isalnum(part.back()) ||
        std::ranges::any_of(part, absl::ascii_isupper)) {
      return false;
    }
  }
  return repository.size() <= kMaxNameBytes;
}

bool IsTag(absl::string_view tag) {
  return ConsistsOf(tag, "._-") && tag.size() <= kMaxTagBytes &&
         tag.front() != '.' && tag.front() != '-';
}

absl::string_view HostOf(absl::string_view registry) {
  return registry.substr(0, registry.find(':'));
}

}  // namespace

std::string ImageReference::ToString() const {
  return absl::StrCat(registry, "/", repository, digest.empty() ? ":" : "@",
                      digest.empty() ? tag : digest);
}

absl::StatusOr<ImageReference> ParseImageReference(
    absl::string_view name, absl::string_view default_registry) {
  const auto invalid = [name](absl::string_view reason) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid image name '", name.substr(0, 2 * kMaxNameBytes),
                     "': ", reason));
  };
  if (absl::StrContains(name, "://")) return invalid("remove the URL scheme");
  ImageReference result{.registry = std::string(default_registry)};
  if (const size_t at = name.find('@'); at != name.npos) {
    result.digest = std::string(name.substr(at + 1));
    if (!IsDigest(result.digest)) {
      return invalid("a digest is 'sha256:' and 64 hexadecimal digits");
    }
    name = name.substr(0, at);
  }
  const absl::string_view first = name.substr(0, name.find('/'));
  if (first.size() < name.size() &&
      (first == "localhost" || first.find_first_of(".:") != first.npos)) {
    if (!IsRegistry(first)) return invalid("a registry is HOST or HOST:PORT");
    result.registry = absl::AsciiStrToLower(first);
    name.remove_prefix(first.size() + 1);
  }
  const size_t colon = name.find(':');
  const absl::string_view tag =
      colon == name.npos ? "latest" : name.substr(colon + 1);
  if (!IsTag(tag)) {
    return invalid("a tag has 1 to 128 letters, digits, '_', '.' and '-'");
  }
  if (result.digest.empty()) result.tag = std::string(tag);
  result.repository = std::string(name.substr(0, colon));
  if (!IsRepository(result.repository)) {
    return invalid(
        "a repository has 1 to 255 lower-case letters and digits, separated "
        "by '/', '.', '_' or '-'");
  }
  if (result.registry == "index.docker.io" ||
      result.registry == "registry-1.docker.io") {
    result.registry = kDockerHub;
  }
  if (result.registry == kDockerHub &&
      !absl::StrContains(result.repository, '/')) {
    result.repository.insert(0, "library/");
  }
  return result;
}

bool IsRegistry(absl::string_view host_and_port) {
  const absl::string_view host = HostOf(host_and_port);
  if (!ConsistsOf(host, ".-") || !absl::ascii_isalnum(host.front()) ||
      host.size() > kMaxNameBytes) {
    return false;
  }
  if (host == host_and_port) return true;
  const absl::string_view digits = host_and_port.substr(host.size() + 1);
  int port = 0;
  return ConsistsOf(digits, "") && absl::SimpleAtoi(digits, &port) &&
         port > 0 && port <= 65535;
}

bool IsLoopbackRegistry(absl::string_view host_and_port) {
  const absl::string_view host = HostOf(host_and_port);
  return host == "localhost" ||
         (absl::StartsWith(host, "127.") &&
          host.find_first_not_of("0123456789.") == host.npos);
}

bool IsDigest(absl::string_view text) {
  return absl::ConsumePrefix(&text, "sha256:") && text.size() == 64 &&
         text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace quorate::agent
