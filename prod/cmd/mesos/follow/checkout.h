// Examines the files that git has checked out.

#ifndef QUORATE_PROD_CMD_MESOS_FOLLOW_CHECKOUT_H_
#define QUORATE_PROD_CMD_MESOS_FOLLOW_CHECKOUT_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace quorate::prod {

struct Checkout {
  std::string path;      // What to deploy.
  std::string env_file;  // The project's .env, which need not exist.
  std::string notes;     // Lines for the log.
};

// The paths of the submodules below `tree` that are not checked out.
absl::StatusOr<std::vector<std::string>> EmptySubmodules(
    const std::string& tree);

// The pointers of Git LFS and the empty submodules below `tree`, each with what
// it is.
absl::StatusOr<std::map<std::string, std::string>> UnfetchedPaths(
    const std::string& tree);

// `path` is relative to `tree`. Also removes the submodules' .git files, which
// would point out of a build's context.
absl::StatusOr<Checkout> FinishCheckout(const std::string& tree,
                                        const std::string& path);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_FOLLOW_CHECKOUT_H_
