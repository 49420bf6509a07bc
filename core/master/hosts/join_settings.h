// What a master needs to admit hosts that have a join token.

#ifndef QUORATE_CORE_MASTER_HOSTS_JOIN_SETTINGS_H_
#define QUORATE_CORE_MASTER_HOSTS_JOIN_SETTINGS_H_

#include "core/hosts/pki.h"
#include "core/security/auth/config.h"

namespace quorate::master {

struct JoinSettings {
  auth::Source shared_files;        // See hosts::kSharedFile.
  const hosts::Pki* pki = nullptr;  // Outlives the master.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_JOIN_SETTINGS_H_
