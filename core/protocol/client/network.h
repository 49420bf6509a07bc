// The master's GET /network.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_NETWORK_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_NETWORK_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct NetworkReport {
  static constexpr char kSubject[] = "the master's report on the network";

  std::string range;  // Empty if the network is off.
  bool encrypted = false;
  uint64_t services = 0;
  std::map<std::string, std::string> subnets;  // By agent id.
  std::vector<std::string> problems;
  std::vector<std::string> warnings;

  void Read(const Field& in) {
    in.Optional("range", range);
    in.RequiredIf(!range.empty(), "encrypted", encrypted);
    in.RequiredIf(!range.empty(), "services", services);
    in.RequiredIf(!range.empty(), "subnets", subnets);
    in.Required("problems", problems);
    in.Optional("warnings", warnings);
  }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_NETWORK_H_
