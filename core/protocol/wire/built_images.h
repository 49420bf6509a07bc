// The images that the masters store for projects with a `build`.
//
// A definition names one as "built.internal/shop/web@sha256:HEX". All services
// of a project share one repository, and so their layers. The masters therefore
// know that image by the key "shop@sha256:HEX". Its tags there are "HEX", and
// "HEX-FINGERPRINT" for each state of the sources that is known to give it.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_BUILT_IMAGES_H_
#define QUORATE_CORE_PROTOCOL_WIRE_BUILT_IMAGES_H_

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace quorate::wire {

// This name is never resolved. With a task, its agent gets a login for it whose
// password is the URL of a master, a blank and a secret.
inline constexpr char kBuiltRegistry[] = "built.internal";

// Marathon sends the master the keys of all images that it keeps, each on a
// line. kOldImageMark precedes those that only an older version needs.
inline constexpr char kKeptImages[] = "quorate/images";
inline constexpr char kOldImageMark = '-';

// A blob travels in parts of at most this size.
inline constexpr size_t kImagePartBytes = 4 << 20;

inline bool IsImageDigest(absl::string_view text) {
  return absl::ConsumePrefix(&text, "sha256:") && text.size() == 64 &&
         text.find_first_not_of("0123456789abcdef") == text.npos;
}

// The fingerprint of the sources that an image was built from.
inline bool IsSourceFingerprint(absl::string_view text) {
  return text.size() == 40 &&
         text.find_first_not_of("0123456789abcdef") == text.npos;
}

inline bool IsImageProject(absl::string_view text) {
  return !text.empty() && text.size() <= 200 && text.front() != '-' &&
         text.back() != '-' &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") ==
             text.npos;
}

struct BuiltImage {
  // Both return nothing for any other text.
  static std::optional<BuiltImage> FromKey(absl::string_view key) {
    const size_t at = key.find('@');
    const absl::string_view project =
        key.substr(0, std::min(at, key.find('/')));
    if (at == key.npos || !IsImageProject(project) ||
        !IsImageDigest(key.substr(at + 1)))
      return std::nullopt;
    return BuiltImage{std::string(project), std::string(key.substr(at + 1))};
  }
  static std::optional<BuiltImage> FromName(absl::string_view name) {
    if (!absl::ConsumePrefix(&name, kBuiltRegistry) ||
        !absl::ConsumePrefix(&name, "/"))
      return std::nullopt;
    return FromKey(name);
  }

  std::string Key() const { return project + "@" + digest; }

  std::string project;  // Without a slash.
  std::string digest;
};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_BUILT_IMAGES_H_
