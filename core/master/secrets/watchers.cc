#include "core/master/secrets/watchers.h"

#include "core/master/secrets/delivery.h"
#include "core/master/secrets/keyring.h"
#include "core/master/state/events.h"
#include "core/protocol/wire/secret_names.h"
#include "core/security/auth/secret_name.h"

namespace quorate::master {

void SecretWatchers::Add(const std::string& framework_id) {
  if (context_.keyring->empty()) return;
  std::erase_if(framework_ids_, [this](const std::string& id) {
    return context_.cluster.FindFramework(id) == nullptr;
  });
  framework_ids_.insert(framework_id);
  Framework& framework = *context_.cluster.FindFramework(framework_id);
  wire::SecretNames names;
  names.set_complete(true);
  for (const auto& [name, secret] : context_.registry->state().secrets()) {
    if (auth::CheckSecretName(name).ok() &&
        CheckSecretAcl(context_, framework.info, name).ok())
      names.add_stored(name);
  }
  SendMessage(framework, "", wire::kSecretNames, names.SerializeAsString());
}

void SecretWatchers::OnChanged(const std::string& name) {
  wire::SecretNames names;
  context_.registry->state().secrets().contains(name) ? names.add_stored(name)
                                                      : names.add_deleted(name);
  for (const std::string& id : framework_ids_) {
    Framework* framework = context_.cluster.FindFramework(id);
    if (framework != nullptr &&
        CheckSecretAcl(context_, framework->info, name).ok())
      SendMessage(*framework, "", wire::kSecretNames,
                  names.SerializeAsString());
  }
}

}  // namespace quorate::master
