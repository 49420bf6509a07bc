// The parsers of ACLs, credentials, tokens and Authorization headers accept or
// refuse any bytes, and what they accept is consistent.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/security/auth/acls.h"
#include "core/security/auth/credentials.h"
#include "core/security/auth/token.h"

namespace quorate::auth {
namespace {

void CheckAcls(absl::string_view text) {
  const absl::StatusOr<Acls> acls = Acls::Parse(text);
  if (!acls.ok()) return;
  const Name names[] = {std::nullopt, "a", "b", "a/b", "root", "*"};
  for (size_t i = 0; i < kActions; ++i) {
    const auto action = static_cast<Action>(i);
    for (const Name& principal : names) {
      // View filters skip their checks on the strength of this.
      const bool everything = acls->AllowsEverything(action, principal);
      for (const Name& object : names) {
        CHECK(acls->Allows(action, principal, object) || !everything);
      }
    }
  }
}

void CheckCredentials(absl::string_view text) {
  const auto store = CredentialStore::Parse(text);
  const auto credentials = ParseCredentials(text);
  if (!store.ok() || !credentials.ok()) return;
  for (const crypto::Credential& credential : *credentials) {
    CHECK(crypto::ParseBasicAuthorization(
              crypto::BasicAuthorization(credential)) == credential);
    CHECK(store->AcceptsQuickly(credential));
    CHECK(!store->AcceptsQuickly({credential.principal, ""}));
  }
}

}  // namespace
}  // namespace quorate::auth

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace quorate::auth;
  namespace crypto = quorate::crypto;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  CheckAcls(text);
  CheckCredentials(text);
  CHECK(!VerifyToken("a key that no input knows", text).ok());
  if (const auto verifier = crypto::ParseVerifier(text); verifier.ok()) {
    CHECK(crypto::ParseVerifier(crypto::VerifierText(*verifier)).ok());
  }
  crypto::ParseBasicAuthorization(text);
  return 0;
}
