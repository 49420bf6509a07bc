// Decides whether the cluster network is encrypted, and turns that on without
// cutting a path. Pure.
//
//  1. Hosts send in clear and accept both forms, and try WireGuard with each
//     peer.
//  2. When every host has heard every other, all send through WireGuard.
//  3. When all do so, they refuse traffic in clear.

#ifndef QUORATE_CORE_MASTER_HOSTS_ENCRYPTION_H_
#define QUORATE_CORE_MASTER_HOSTS_ENCRYPTION_H_

#include <optional>
#include <string>
#include <vector>

#include "core/network/addresses/addresses.h"
#include "core/network/overlay/overlay.pb.h"

namespace quorate::master {

struct EncryptionFacts {
  struct Host {
    std::string name;
    overlay::Address address = 0;
    overlay::Address subnet = 0;
    bool reachable = true;
    const overlay::Report* report = nullptr;  // Null unless it is connected.
  };

  std::optional<bool> flag;  // --cluster_network_encryption.
  overlay::Settings stored;
  std::vector<Host> hosts;
  // The other masters that are not known to encrypt by default.
  std::vector<std::string> older_masters;
};

struct EncryptionStep {
  // These are the next values of the Settings.
  bool encrypted = false;
  bool pending = false;
  // While `pending`: what the change waits for, and the remedy.
  std::string obstacle = {};
  // False for a wait that is usual in an upgrade, or is reported elsewhere.
  bool is_fault = false;
};

EncryptionStep NextEncryptionStep(const EncryptionFacts& facts);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_ENCRYPTION_H_
