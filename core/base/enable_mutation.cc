#include "core/base/enable_mutation.h"

namespace quorate {
namespace {
Bug planted = Bug::kNone;
}  // namespace

bool Mutated(Bug bug) { return bug == planted; }
void EnableMutation(Bug bug) { planted = bug; }

}  // namespace quorate
