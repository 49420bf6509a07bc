// The syntax of values that Docker parameters, URIs and images share.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_VALUES_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_VALUES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::launch_spec {

// Parses a positive size such as "512", "1.5m", "2GB" or "4KiB". Each unit is
// `base` times the one before: Docker uses 1024 for memory and 1000 for logs.
std::optional<uint64_t> ParseDockerSize(absl::string_view text, int base);

// Parses "SIGQUIT", "quit", "SIGRTMIN+3" or a signal's number.
std::optional<int> ParseSignal(absl::string_view text);

// Whether `text` is not empty and has only printable ASCII other than spaces.
bool IsWord(absl::string_view text);

// Whether `text` is an IPv4 or IPv6 address.
bool IsIpAddress(const std::string& text);

// Removes empty components, "." and "..". The result of a relative path may be
// empty. InvalidArgument if ".." leaves the starting directory, or for a NUL.
absl::StatusOr<std::string> NormalizePath(absl::string_view path);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_VALUES_H_
