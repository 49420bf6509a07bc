#include "core/marathon/contract/volume_task_contract.h"
#include "gtest/gtest.h"
#include "prod/contract/contract_world.h"

namespace quorate::marathon {

INSTANTIATE_TEST_SUITE_P(Prod, VolumeTaskContract,
                         testing::Values(&prod::NewContractWorld));

}  // namespace quorate::marathon
