// The security settings of a master, an agent, Marathon or Chronos.

#ifndef QUORATE_CORE_SECURITY_AUTH_CONFIG_H_
#define QUORATE_CORE_SECURITY_AUTH_CONFIG_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorate::auth {

class Cipher;

// The text of a setting at startup, and the file that it came from.
struct Source {
  std::string text;
  // If not empty, the file is read again every kReloadInterval.
  std::string path = {};
};

struct Config {
  // The principals that may call this process, and their secrets.
  std::optional<Source> credentials;
  std::optional<Source> acls;
  // What this process presents to the master.
  std::optional<Source> credential;
  // If not empty, `credential` holds only the secret of this principal.
  std::string principal;
  // Shared by the replicas of one log. A replica presents the first entry and
  // accepts all of them.
  std::optional<Source> replica_credential;
  // Signs executor tokens. Empty: executors get none.
  std::string token_key;

  // Which clients must authenticate.
  bool http_readonly = false;
  bool http_readwrite = false;
  bool frameworks = false;
  bool executors = false;
  bool agents = false;
  bool replicas = false;

  // The file for the audit log. Empty: the process's log.
  std::string audit_log;
  // Further origins ("https://mesos.example.com") whose pages may make changes.
  std::vector<std::string> allowed_origins;

  // On a master: the keys of the stored secrets, and the cipher for them.
  std::optional<Source> secrets_key;
  std::shared_ptr<const Cipher> cipher;
  // Whether `credential` may hold an access token; see ParseLogin.
  bool credential_may_be_token = false;
  // On a master: the teams, whose members get more than the ACLs allow.
  std::optional<Source> rights;
  // Further public networks ("203.0.113.0/24") that are served without a login;
  // see perimeter/perimeter.h.
  std::vector<std::string> trusted_networks = {};

  bool authenticates() const {
    return http_readonly || http_readwrite || frameworks || executors || agents;
  }
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_CONFIG_H_
