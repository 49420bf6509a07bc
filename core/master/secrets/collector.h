// Decides which automatic secrets to delete. `mesos deploy` stores each value
// of a Compose secret as the automatic secret STEM.HASH. Storing or restoring a
// secret by name makes it an ordinary one, which is never collected.

#ifndef QUORATE_CORE_MASTER_SECRETS_COLLECTOR_H_
#define QUORATE_CORE_MASTER_SECRETS_COLLECTOR_H_

#include <functional>
#include <map>
#include <string>

#include "core/master/state/context.h"
#include "core/protocol/problems/report.h"

namespace quorate::master {

// Ends the `updater` of an automatic secret. The mark is stored.
inline constexpr char kAutomaticMark[] = ": automatic";

inline bool IsAutomaticSecret(const registry::Registry::Secret& secret) {
  return secret.updater().ends_with(kAutomaticMark);
}

inline std::string StemOfSecret(const std::string& name) {
  return name.substr(0, name.rfind('.'));
}

class SecretCollector {
 public:
  struct Store {
    std::function<void(const std::string& name,
                       std::function<void(const problems::SecretSearch&)> done)>
        find_users;
    // Whether room is so short that the old versions of apps lose their values.
    std::function<bool(const std::string& name)> is_crowded;
    std::function<void(const std::string& name)> collect;
  };

  // `context` outlives this object.
  SecretCollector(Context& context, Store store);

  // Looks soon, and then regularly while there are automatic secrets.
  void Wake();

 private:
  struct Value {
    std::string nonce;  // Changes whenever the value is stored.
    io::Instant last_use;
  };
  using Searches = std::map<std::string, problems::SecretSearch>;

  bool IsCandidate(const registry::Registry::Secret& secret) const;
  void Ask();
  void Decide(const Searches& searches);

  Context& context_;
  const Store store_;
  std::map<std::string, Value> values_;
  bool is_woken_ = false;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_COLLECTOR_H_
