// The fixtures of the suites for io::LocalHost and io::Units. A world
// instantiates them with a factory of its own.

#ifndef QUORATE_IO_CONTRACT_LOCAL_HOST_H_
#define QUORATE_IO_CONTRACT_LOCAL_HOST_H_

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "io/local_host.h"

namespace quorate::io::contract {

struct HostUnderTest {
  LocalHost& host;        // It has the programs `echo` and `false`.
  std::string directory;  // It is empty, and its path is real.
  std::string
      unit;  // It is installed, and its program runs until it is stopped.
};

// Calls its argument as a command of a new host.
using OnHost = void (*)(const std::function<void(const HostUnderTest&)>&);

class LocalHostContract : public testing::TestWithParam<OnHost> {};
class UnitsContract : public testing::TestWithParam<OnHost> {};

}  // namespace quorate::io::contract

#endif  // QUORATE_IO_CONTRACT_LOCAL_HOST_H_
