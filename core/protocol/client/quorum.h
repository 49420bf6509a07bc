// What the replicas of the masters, Marathon and Chronos report on themselves.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_QUORUM_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_QUORUM_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct QuorumMember {
  std::string address;
  std::string state;
  std::string id;
  bool self = false;
  bool leads = false;
  bool votes = false;
  uint64_t learned_upto = 0;

  void Read(const Field& in);
};

struct QuorumProblem {
  std::string severity;  // "note", "warning" or "critical".
  std::string kind;
  std::string what;
  std::string master;
  std::string remedy;

  void Read(const Field& in);
};

// A master's /quorum.
struct Quorum {
  static constexpr char kSubject[] = "the master's /quorum";

  std::string phase;   // "leading", "following", ...
  std::string status;  // "healthy", "degraded", "unavailable".
  std::string address;
  std::string hostname;
  std::string version;
  std::string leader;  // Empty if it knows of none.
  uint64_t epoch = 0;
  uint64_t generation = 0;
  uint64_t voters = 0;
  std::optional<uint64_t> tolerates;  // Only the leader knows it.
  std::string cluster_id;
  std::vector<QuorumMember> members;
  std::vector<QuorumProblem> problems;
  std::string token_expires = {};  // Empty unless the caller's token ends soon.

  void Read(const Field& in);
};

struct Replica {
  std::string id;
  std::string state;
  // Empty once the member is not among the --peers.
  std::string address;
  bool votes = false;
  // What is wrong with a replica that has no vote, and what to do about it.
  std::string problem;
  std::string remedy;

  void Read(const Field& in);
};

// /quorate/replicas of Marathon or Chronos.
struct ReplicaList {
  static constexpr char kSubject[] = "the list of replicas";

  std::string leader;
  std::string store;  // "log" or "zookeeper".
  std::vector<Replica> replicas;
  // Describes the change of the members that is planned or under way, if any.
  std::string change;

  void Read(const Field& in);
};

// /version or /quorate/version. The original Mesos reports only a part of it.
struct Build {
  static constexpr char kSubject[] = "the daemon's version";

  std::string version;
  std::string git_sha;
  std::optional<std::string> quorate_version;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_QUORUM_H_
