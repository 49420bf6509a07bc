// The scripts of Swarm.Stack, whose subjects the model lacks. Each file states
// what it checks.

#ifndef QUORATE_SIM_SWARMS_STACK_FEATURES_H_
#define QUORATE_SIM_SWARMS_STACK_FEATURES_H_

#include <memory>

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack {

std::unique_ptr<Feature> NewBatchWork(Stack& stack);
std::unique_ptr<Feature> NewConnections(Stack& stack);
std::unique_ptr<Feature> NewCrowding(Stack& stack);
std::unique_ptr<Feature> NewDiskHog(Stack& stack);
std::unique_ptr<Feature> NewDockerNames(Stack& stack);
std::unique_ptr<Feature> NewGreedyTeam(Stack& stack);
std::unique_ptr<Feature> NewHttps(Stack& stack);
std::unique_ptr<Feature> NewNetwork(Stack& stack);
std::unique_ptr<Feature> NewPlacement(Stack& stack);
std::unique_ptr<Feature> NewPolicies(Stack& stack);
std::unique_ptr<Feature> NewQuotas(Stack& stack);
std::unique_ptr<Feature> NewReadiness(Stack& stack);
std::unique_ptr<Feature> NewReleases(Stack& stack);
std::unique_ptr<Feature> NewScripts(Stack& stack);

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_SWARMS_STACK_FEATURES_H_
