// The keys of --secrets_key as they are now. The first key encrypts, and all
// keys decrypt.

#ifndef QUORATE_CORE_MASTER_SECRETS_KEYRING_H_
#define QUORATE_CORE_MASTER_SECRETS_KEYRING_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/registry/registry.pb.h"
#include "core/security/auth/cipher.h"
#include "core/security/auth/settings.h"
#include "io/random.h"

namespace quorate::master {

// Errors are FailedPrecondition, and say what the operator must do.
class Keyring {
 public:
  using Secret = registry::Registry::Secret;

  // Create the keyring before calling Settings::Load. The settings keep a
  // reference to it.
  explicit Keyring(auth::Settings& settings);

  bool empty() const { return keys_.empty(); }
  bool Has(const std::string& key_id) const { return Find(key_id) != nullptr; }
  // Whether the secret is encrypted with the first key.
  bool IsCurrent(const Secret& secret) const;
  // Whether the secret's key is here.
  absl::Status CheckReadable(const Secret& secret) const;

  // Encrypts `value` into `secret`, which has its name. `random` is
  // Environment::random() itself.
  absl::Status Seal(absl::string_view value, io::Random& random,
                    Secret& secret) const;
  absl::StatusOr<std::string> Open(const Secret& secret) const;
  // A hash of `text` that needs the first key.
  absl::StatusOr<std::string> Hash(absl::string_view text) const;

 private:
  struct Key {
    std::string id;
    std::string bytes;
  };

  absl::Status Load(absl::string_view text);
  const Key* Find(const std::string& id) const;

  const auth::Cipher* const cipher_;
  std::vector<Key> keys_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_KEYRING_H_
