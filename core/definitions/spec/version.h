// Versions of definitions, and the text form of times in the API.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_VERSION_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_VERSION_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "io/clock.h"

namespace quorate::marathon {

// The wall time of a change, in whole milliseconds. Each change has a greater
// version than the one before it, even if the wall clock steps back.
using Version = io::WallTime;

// The version for a change made at `now` after the change `previous`.
Version NextVersion(Version previous, io::WallTime now);

// "2015-04-02T09:37:00.596Z".
std::string FormatTimestamp(io::WallTime time);

// Accepts RFC 3339 with any offset, and truncates to milliseconds.
std::optional<io::WallTime> ParseTimestamp(absl::string_view text);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_VERSION_H_
