// The replacement of a cluster's keys, as one host carries it out.
//
// The leader makes a plan with a new authority and a seed, from which all other
// keys and passwords derive. It encrypts both for each master's host key, so a
// plan is no secret. Hosts then pass through three phases together. A host that
// was off may skip phases, and may repeat one after a crash.

#ifndef QUORATE_CORE_HOSTS_KEY_PLAN_H_
#define QUORATE_CORE_HOSTS_KEY_PLAN_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core/hosts/files.h"
#include "io/disk.h"

namespace quorate::hosts {

inline constexpr char kKeyPlanFile[] = "host/key_plan.json";
// These three are shared files. The first two appear with the first plan.
inline constexpr char kKeyVersionFile[] = "agent/key_version";
inline constexpr char kChainFile[] = "master/ca_chain.pem";
inline constexpr char kAuthorityKeyFile[] = "master/ca.key";

// A host or a client may miss this many replacements. It is the number of
// intermediate certificates that --ssl_verify_depth allows by default.
inline constexpr int kMaxMissedRotations = 4;

enum class KeyPhase {
  kAccept,  // Hosts accept the new keys beside the old ones.
  kUse,     // They present the new keys, and encrypt with them.
  kRetire,  // They refuse the old keys.
};
inline constexpr int64_t kKeyPhases = 3;

// A version counts phases. That of the keys from `mesos init` is 0.
inline KeyPhase PhaseOfKeys(int64_t version) {
  return static_cast<KeyPhase>(version % kKeyPhases);
}
int64_t KeyVersionOf(const Files& files);

struct KeyPlan {
  static constexpr char kSubject[] = "the plan for new keys";
  int64_t version = 0;
  std::string authority;  // The new one's certificate.
  // Follows each host's certificate, and leads to the earlier authorities.
  std::string chain;
  std::string envelope;  // Only a master's host gets one, in base64.
  // The certificate of the authority that it replaces. This tells a host which
  // of those that it trusts is the cluster's.
  std::string predecessor = {};

  void Read(const client::Field& field);
  json::Value ToJson() const;
  // Whether a host at this version must replace its certificate.
  bool Outdates(const std::string& certificate) const;
};

struct NewKeys {
  KeyPlan plan;         // Without an envelope.
  std::string secrets;  // The content of the envelopes.
};
// Fails if the shared files could not take the keys. `random` is
// Environment::random() itself.
absl::StatusOr<NewKeys> MakeKeys(const Pki& pki, const SharedFiles& shared,
                                 io::Random& random, int64_t version);

// Returns the shared files at the plan's version. An agent has no `secrets`.
// Authorities and passwords that the operator has added stay.
absl::StatusOr<Files> WithKeys(Files files, const KeyPlan& plan,
                               const std::string& secrets);

struct KeyDirectory {
  io::Disk& disk;
  std::string path;  // Ends with a slash.
  std::function<absl::Status(const std::string& path, const std::string& text)>
      replace;
};
// Carries out the plan in kKeyPlanFile, unless the files are at its version.
// `adopted` describes the files afterwards, also after an error. Blocks.
absl::Status AdoptKeys(const KeyDirectory& directory, const Pki& pki,
                       KeyPlan& adopted);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_KEY_PLAN_H_
