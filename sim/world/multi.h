// Multi-operations of the model ensemble.

#ifndef QUORATE_SIM_WORLD_MULTI_H_
#define QUORATE_SIM_WORLD_MULTI_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/coordination.h"
#include "sim/world/znode_tree.h"

namespace quorate::sim {

// Returns the single change that applies all `operations` to `tree` for a
// session with these `credentials`, or the error of the first operation that
// fails.
absl::StatusOr<ZnodeTree::Change> PrepareMulti(
    const ZnodeTree& tree, const std::string& credentials,
    const std::vector<io::CoordinationSession::Operation>& operations);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_MULTI_H_
