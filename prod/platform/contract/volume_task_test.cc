#include "core/marathon/volumes/testing/volume_task_contract.h"
#include "gtest/gtest.h"
#include "prod/local/probe.h"
#include "prod/platform/contract/contract_world.h"

namespace quorate::marathon {
namespace {

std::unique_ptr<io::contract::ContractWorld> NewProbedWorld() {
  VolumeTaskContract::why_no_snapshots = prod::WhySkip("mounts");
  return prod::NewContractWorld();
}

}  // namespace

INSTANTIATE_TEST_SUITE_P(Prod, VolumeTaskContract,
                         testing::Values(&NewProbedWorld));

}  // namespace quorate::marathon
