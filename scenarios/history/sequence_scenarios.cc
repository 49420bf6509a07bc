#include "scenarios/scenario.h"
#include "sim/user/sequences/sequences.h"

namespace quorate::scenarios {
namespace {

// Three commands have the results that the specification predicts.
const Registration three_commands({"Sequences.OfThree", nullptr,
                                   sim::stack::EnumerateThreeCommands,
                                   sim::stack::RunCommands});

// Twelve drawn commands have the results that the specification predicts.
const Registration twelve_commands({"Swarm.Commands", nullptr,
                                    sim::stack::DrawTwelveCommands,
                                    sim::stack::RunCommands});

}  // namespace
}  // namespace quorate::scenarios
