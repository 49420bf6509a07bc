// The fixtures of the suites. Each suite is a library of its own that holds
// the tests of one fixture; a test program links those that it instantiates.

#ifndef QUORATE_IO_CONTRACT_SUITES_H_
#define QUORATE_IO_CONTRACT_SUITES_H_

#include <functional>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "io/contract/world.h"

namespace quorate::io::contract {

// This exceeds the duration of any operation, even on a busy machine.
inline constexpr Duration kTimeout = std::chrono::seconds(60);

// Runs `turns` turns of the event loop of process 0, a millisecond each. Tests
// use it to check, as far as possible, that something does *not* happen.
void Settle(ContractWorld& world, int turns = 5);

class ContractTest : public testing::TestWithParam<ContractWorldFactory> {
 protected:
  ContractTest() : world_(GetParam()()) {}

  ContractWorld& world() { return *world_; }
  Environment& environment(int process = 0) {
    return world_->environment(process);
  }
  bool Await(const std::function<bool()>& done) {
    return world_->RunUntil(done, kTimeout);
  }
  void Settle() { contract::Settle(*world_); }

 private:
  std::unique_ptr<ContractWorld> world_;
};

class ClockContract : public ContractTest {};

class NetworkContract : public ContractTest {};

class DiskContract : public ContractTest {
 protected:
  // Runs `work` on a work queue of process 0, where disk calls belong.
  void OnWorkQueue(const std::function<void(Disk&)>& work);
  // Returns a path in the directory of process 0.
  std::string Path(const std::string& name) {
    return world().directory(0) + "/" + name;
  }
};

class WorkQueueContract : public ContractTest {};

class RandomContract : public ContractTest {};

class CoordinationContract : public ContractTest {};

// Tests coordination with several servers, some of which stop.
class EnsembleContract : public ContractTest {};

class ContainersContract : public ContractTest {};

}  // namespace quorate::io::contract

#endif  // QUORATE_IO_CONTRACT_SUITES_H_
