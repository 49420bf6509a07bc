// Marathon's /v2/quorate/replicas.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_REPLICAS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_REPLICAS_H_

#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct AppReplica {
  std::string name;  // "/shop/pg-2".
  std::string state;
  std::string host;
  std::string task_id;
  std::vector<std::string> volumes;
  bool primary = false;
  bool unchecked = false;  // No health check has a result.

  void Read(const Field& in) {
    in.Required("name", name);
    in.Required("state", state);
    in.Optional("host", host);
    in.Optional("taskId", task_id);
    in.Required("volumes", volumes);
    in.Required("primary", primary);
    in.Optional("unchecked", unchecked);
  }
};

struct AppReplicaList {
  static constexpr char kSubject[] = "the list of replicas";

  std::vector<AppReplica> replicas;
  std::string reason;  // Why some are not healthy.

  void Read(const Field& in) {
    in.Required("replicas", replicas);
    in.Required("reason", reason);
  }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_REPLICAS_H_
