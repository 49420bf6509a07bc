#include "core/base/enable_mutation.h"

namespace quorate {
namespace {
Bug enabled_mutation = Bug::kNone;
}  // namespace

bool Mutated(Bug bug) { return bug == enabled_mutation; }
void EnableMutation(Bug bug) { enabled_mutation = bug; }

}  // namespace quorate
