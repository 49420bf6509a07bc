#include "core/protocol/client/quorum.h"

namespace quorate::client {

void QuorumMember::Read(const Field& in) {
  in.Required("address", address);
  in.Required("state", state);
  in.Optional("id", id);
  in.Optional("self", self);
  in.Optional("leads", leads);
  in.Optional("votes", votes);
  in.Optional("learned_upto", learned_upto);
}

void QuorumProblem::Read(const Field& in) {
  in.Required("severity", severity);
  in.Required("kind", kind);
  in.Required("what", what);
  in.Optional("master", master);
  in.Optional("remedy", remedy);
}

void Quorum::Read(const Field& in) {
  in.Required("phase", phase);
  in.Required("status", status);
  in.Optional("master.address", address);
  in.Optional("master.hostname", hostname);
  in.Optional("master.version", version);
  in.Optional("leader.address", leader);
  in.Optional("leader.epoch", epoch);
  in.Optional("generation", generation);
  in.Optional("voters", voters);
  in.Optional("tolerates", tolerates);
  in.Optional("cluster_id", cluster_id);
  in.Required("masters", members);
  in.Required("problems", problems);
  in.Optional("token_expires", token_expires);
}

void Replica::Read(const Field& in) {
  in.Required("id", id);
  in.Required("state", state);
  in.Optional("address", address);
  in.Required("votes", votes);
  in.Optional("problem", problem);
  in.Optional("remedy", remedy);
}

void ReplicaList::Read(const Field& in) {
  in.Required("leader", leader);
  in.Required("store", store);
  in.Required("replicas", replicas);
  in.Optional("change", change);
}

void Build::Read(const Field& in) {
  in.Optional("version", version);
  in.Optional("git_sha", git_sha);
  in.Optional("quorate_version", quorate_version);
}

}  // namespace quorate::client
