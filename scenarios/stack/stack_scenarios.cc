#include "scenarios/scenario.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {
namespace {

const Registration stack_swarm({"Swarm.Stack", nullptr,
                                sim::stack::DrawStackPlan,
                                sim::stack::RunStackSwarm});

}  // namespace
}  // namespace quorate::scenarios
