// Passes a SandboxPath through fields that hold a plain path: the source and
// target of a Mount, and the directory and output files of a ContainerSpec.
//
// A guarded path is "<root>/././<relative>", which names the same file as the
// plain one. Containers::Launch resolves `relative` at the moment of use and
// fails if it meets a symbolic link, so a task cannot redirect the path after
// the agent has checked it.

#ifndef QUORATE_IO_GUARDED_PATH_H_
#define QUORATE_IO_GUARDED_PATH_H_

#include <optional>
#include <string>
#include <string_view>

#include "io/sandbox_path.h"

namespace quorate::io {

inline constexpr std::string_view kPathGuard = "/././";

// `path.relative` must be normalized.
inline std::string Guard(const SandboxPath& path) {
  return path.root + std::string(kPathGuard) + path.relative;
}

// Absent if `path` is not guarded.
inline std::optional<SandboxPath> ParseGuarded(const std::string& path) {
  const size_t guard = path.rfind(kPathGuard);
  if (guard == std::string::npos) return std::nullopt;
  return SandboxPath{path.substr(0, guard),
                     path.substr(guard + kPathGuard.size())};
}

// The plain form of a path that may be guarded.
inline std::string Unguard(const std::string& path) {
  const std::optional<SandboxPath> parsed = ParseGuarded(path);
  return parsed.has_value() ? parsed->ToString() : path;
}

}  // namespace quorate::io

#endif  // QUORATE_IO_GUARDED_PATH_H_
