// The master's answer to /why, which explains why a framework gets no offers.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_OFFERS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_OFFERS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct OfferHolder {
  std::string id;
  std::string name;
  uint64_t agents = 0;

  void Read(const Field& in);
};

struct ExampleAgent {
  std::string hostname;

  void Read(const Field& in);
};

struct OfferObstacle {
  std::string reason;
  std::string message;
  uint64_t agents = 0;
  std::vector<ExampleAgent> examples;
  std::vector<OfferHolder> holders;

  void Read(const Field& in);
};

struct RoleObstacles {
  std::string role;
  std::vector<OfferObstacle> reasons;

  void Read(const Field& in);
};

struct OfferReport {
  static constexpr char kSubject[] = "the master's report on offers";

  std::string framework_id;
  std::string name;
  std::string summary;
  std::vector<RoleObstacles> roles;
  uint64_t roles_omitted = 0;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_OFFERS_H_
