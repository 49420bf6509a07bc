// The master's answers below /hosts and /join.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_HOSTS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_HOSTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

// GET /join/authority
struct ClusterAuthority {
  static constexpr char kSubject[] = "the cluster's authority";
  std::string certificate;
  int64_t time = 0;  // The master's Unix time.

  void Read(const Field& field) {
    field.Required("certificate", certificate);
    field.Required("time", time);
  }
};

struct JoinedHost {
  std::string name;
  std::string ip;
  std::string role;  // "agent" or "master".
  std::string joined;
  std::vector<std::string> agent_ids;  // Admitted or unreachable.
  bool connected = false;              // Whether its agent is.
  // As the host last reported them to this leader.
  bool knows_masters = false;
  std::string certificate_expires;
  std::string release;  // Of Quorate. Empty until the host reports it.
  std::vector<std::string> former_ips;
  bool silent = false;  // Its agent is suspected to have failed.

  void Read(const Field& field) {
    field.Required("name", name);
    field.Required("ip", ip);
    field.Required("role", role);
    field.Required("joined", joined);
    field.Required("agent_ids", agent_ids);
    field.Required("connected", connected);
    field.Required("knows_masters", knows_masters);
    field.Optional("certificate_expires", certificate_expires);
    field.Optional("release", release);
    field.Optional("former_ips", former_ips);
    field.Optional("silent", silent);
  }
};

// GET /hosts
struct HostList {
  static constexpr char kSubject[] = "the list of hosts";
  std::vector<JoinedHost> hosts;

  void Read(const Field& field) { field.Required("hosts", hosts); }
};

// POST /join-tokens
struct JoinTokenInfo {
  static constexpr char kSubject[] = "the join token";
  std::string id;
  std::string role;
  std::string creator;
  std::string expires;
  std::string token;  // Empty in a list.

  void Read(const Field& field) {
    field.Required("id", id);
    field.Required("role", role);
    field.Required("creator", creator);
    field.Required("expires", expires);
    field.Optional("token", token);
  }
};

// GET /join-tokens
struct JoinTokenList {
  static constexpr char kSubject[] = "the list of join tokens";
  std::vector<JoinTokenInfo> tokens;

  void Read(const Field& field) { field.Required("tokens", tokens); }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_HOSTS_H_
