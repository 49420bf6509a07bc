// Errors that the simulated file system and its processes' disks share.

#ifndef QUORATE_SIM_WORLD_ERRORS_H_
#define QUORATE_SIM_WORLD_ERRORS_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace quorate::sim {

inline absl::Status NoSuchPathError(absl::string_view path) {
  return absl::NotFoundError(absl::StrCat(path, " does not exist"));
}

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_ERRORS_H_
