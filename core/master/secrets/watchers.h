// Tells the frameworks that ask which secrets are stored; see
// wire::kSecretNames.

#ifndef QUORATE_CORE_MASTER_SECRETS_WATCHERS_H_
#define QUORATE_CORE_MASTER_SECRETS_WATCHERS_H_

#include <set>
#include <string>

#include "core/master/state/context.h"

namespace quorate::master {

class SecretWatchers {
 public:
  // `context` outlives this object.
  explicit SecretWatchers(Context& context) : context_(context) {}

  void Add(const std::string& framework_id);
  // The registry may have gained or lost the secret `name`.
  void OnChanged(const std::string& name);

 private:
  Context& context_;
  std::set<std::string> framework_ids_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_WATCHERS_H_
