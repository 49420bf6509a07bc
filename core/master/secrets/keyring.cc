#include "core/master/secrets/keyring.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/master/secrets/deleted.h"
#include "core/security/auth/key_file.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

constexpr size_t kKeyIdBytes = 4;

absl::Status NoKey() {
  return absl::FailedPreconditionError(
      "the leading master was started without --secrets_key; give all masters "
      "the same key file, which `mesos security init` writes");
}

}  // namespace

Keyring::Keyring(auth::Settings& settings)
    : cipher_(settings.config().cipher.get()) {
  const std::optional<auth::Source>& source = settings.config().secrets_key;
  if (!source) return;
  CHECK(cipher_ != nullptr);
  settings.Add("the keys of the secrets", *source,
               std::bind_front(&Keyring::Load, this));
}

absl::Status Keyring::Load(absl::string_view text) {
  ASSIGN_OR_RETURN(const auto keys, auth::ParseKeyFile(text));
  keys_.clear();
  for (const std::string& key : keys) {
    const std::string digest = crypto::HmacSha256(key, "key id");
    keys_.push_back(
        {absl::BytesToHexString(digest.substr(0, kKeyIdBytes)), key});
  }
  return absl::OkStatus();
}

const Keyring::Key* Keyring::Find(const std::string& id) const {
  const auto found = std::ranges::find(keys_, id, &Key::id);
  return found == keys_.end() ? nullptr : &*found;
}

bool Keyring::IsCurrent(const Secret& secret) const {
  return !empty() && secret.key_id() == keys_.front().id;
}

absl::Status Keyring::CheckReadable(const Secret& secret) const {
  if (empty()) return NoKey();
  if (Has(secret.key_id())) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the leading master's --secrets_key lacks the key ", secret.key_id(),
      ", with which secrets were stored; give all masters the same key file, "
      "or if that key is lost, delete those secrets and set them again"));
}

absl::Status Keyring::Seal(absl::string_view value, io::Random& random,
                           Secret& secret) const {
  if (empty()) return NoKey();
  std::string& nonce = *secret.mutable_nonce();
  nonce.resize(auth::Cipher::kNonceBytes);
  for (char& byte : nonce) byte = static_cast<char>(random.Next());
  secret.set_key_id(keys_.front().id);
  secret.set_sealed(
      cipher_->Seal({keys_.front().bytes, nonce, secret.name()}, value));
  return absl::OkStatus();
}

absl::StatusOr<std::string> Keyring::Hash(absl::string_view text) const {
  if (empty()) return NoKey();
  return crypto::HmacSha256(crypto::HmacSha256(keys_.front().bytes, "names"),
                            text);
}

absl::StatusOr<std::string> Keyring::Open(const Secret& secret) const {
  RETURN_IF_ERROR(CheckReadable(secret));
  // A secret that was deleted while its key was missing is sealed as before.
  for (const std::string& name :
       {secret.name(), NameBeforeDeletion(secret.name())}) {
    std::optional<std::string> value = cipher_->Open(
        {Find(secret.key_id())->bytes, secret.nonce(), name}, secret.sealed());
    if (value) return *std::move(value);
  }
  return absl::FailedPreconditionError(
      "the stored value fails its integrity check; set the secret again");
}

}  // namespace quorate::master
