#include "core/security/auth/credentials.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/strict_json.h"
#include "io/status_macros.h"

namespace quorate::auth {
namespace {

struct Entry {
  crypto::Credential credential;
  std::optional<crypto::Verifier> verifier = std::nullopt;
};

absl::Status Check(const Entry& entry, absl::string_view place) {
  const auto& [principal, secret] = entry.credential;
  if (principal.empty() || principal.size() > kMaxPrincipalBytes) {
    return InvalidAt(place, absl::StrCat("the principal must have 1 to ",
                                         kMaxPrincipalBytes, " bytes"));
  }
  const absl::StatusOr<std::string> clean = flags::CleanValue(principal);
  if (!clean.ok() || *clean != principal ||
      principal.find_first_of(":\t\n") != std::string::npos) {
    return InvalidAt(place,
                     "the principal must not contain ':' or invisible "
                     "characters, or have white space at an end");
  }
  if (entry.verifier) return absl::OkStatus();
  if (secret.empty() || secret.size() > kMaxSecretBytes) {
    return InvalidAt(place, absl::StrCat("the secret must have 1 to ",
                                         kMaxSecretBytes, " bytes"));
  }
  // Otherwise the hash itself would be the password.
  if (absl::StartsWith(secret, "SCRAM-SHA-256$")) {
    return InvalidAt(
        place,
        "the secret is a hash; give it as \"secret_hash\" in a JSON "
        "file");
  }
  return absl::OkStatus();
}

absl::StatusOr<Entry> ParseJsonEntry(const json::Value& value,
                                     absl::string_view place) {
  RETURN_IF_ERROR(
      CheckKeys(value, {"principal", "secret", "secret_hash"}, place));
  const json::Value& hash = value["secret_hash"];
  if (!value["principal"].is_string() || value.members().size() != 2 ||
      (!value["secret"].is_string() && !hash.is_string())) {
    return InvalidAt(place,
                     "expected the strings \"principal\" and either \"secret\" "
                     "or \"secret_hash\"");
  }
  Entry entry{{std::string(value["principal"].AsString()),
               std::string(value["secret"].AsString())}};
  if (hash.is_string()) {
    absl::StatusOr<crypto::Verifier> verifier =
        crypto::ParseVerifier(hash.AsString());
    if (!verifier.ok()) return InvalidAt(place, verifier.status().message());
    entry.verifier = *std::move(verifier);
  }
  RETURN_IF_ERROR(Check(entry, place));
  return entry;
}

absl::StatusOr<std::vector<Entry>> ParseJsonEntries(absl::string_view text) {
  ASSIGN_OR_RETURN(const json::Value root, ParseStrictJson(text));
  const bool single = root.members().contains("principal");
  if (!single) {
    RETURN_IF_ERROR(CheckKeys(root, {"credentials"}, "the file"));
  }
  std::vector<Entry> entries;
  for (const json::Value* item : ListOf(single ? root : root["credentials"])) {
    ASSIGN_OR_RETURN(
        auto entry,
        ParseJsonEntry(*item, absl::StrCat("entry ", entries.size() + 1)));
    entries.push_back(std::move(entry));
  }
  return entries;
}

absl::StatusOr<std::vector<Entry>> ParseLines(absl::string_view text) {
  std::vector<Entry> entries;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::string place = absl::StrCat("line ", ++number);
    line = flags::Trim(line);
    if (line.empty() || line.front() == '#') continue;
    const size_t end = line.find_first_of(" \t:");
    const absl::string_view secret =
        end == line.npos ? "" : flags::Trim(line.substr(end + 1));
    if (end == line.npos ||
        (line[end] != ':' && secret.find_first_of(" \t") != secret.npos)) {
      return InvalidAt(
          place,
          "expected 'PRINCIPAL SECRET', 'PRINCIPAL:SECRET', or JSON "
          "such as {\"principal\": \"a\", \"secret\": \"b\"}");
    }
    Entry entry{{std::string(line.substr(0, end)), std::string(secret)}};
    RETURN_IF_ERROR(Check(entry, place));
    entries.push_back(std::move(entry));
  }
  return entries;
}

absl::StatusOr<std::vector<Entry>> ParseEntries(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const std::string text, DecodeFile(bytes));
  // A line of damaged JSON must not be taken for a principal and its secret.
  const absl::string_view start = flags::Trim(text).substr(0, 1);
  const bool is_json =
      start == "{" || start == "[" || absl::StrContains(text, "\"principal\"");
  auto entries = is_json ? ParseJsonEntries(text) : ParseLines(text);
  if (entries.ok() && entries->empty()) {
    return absl::InvalidArgumentError("the file contains no credential");
  }
  return entries;
}

}  // namespace

absl::StatusOr<std::vector<crypto::Credential>> ParseCredentials(
    absl::string_view text) {
  ASSIGN_OR_RETURN(std::vector<Entry> entries, ParseEntries(text));
  std::vector<crypto::Credential> credentials;
  for (Entry& entry : entries) {
    if (entry.verifier) {
      return absl::InvalidArgumentError(
          "this credential is presented to others, so it needs \"secret\" "
          "instead of \"secret_hash\"");
    }
    credentials.push_back(std::move(entry.credential));
  }
  return credentials;
}

absl::StatusOr<crypto::Credential> ParseCredential(absl::string_view text) {
  ASSIGN_OR_RETURN(const auto credentials, ParseCredentials(text));
  if (credentials.size() == 1) return credentials.front();
  return absl::InvalidArgumentError(absl::StrCat(
      "expected one credential, but the file has ", credentials.size()));
}

absl::StatusOr<crypto::Credential> ParseSecret(absl::string_view principal,
                                               absl::string_view text) {
  ASSIGN_OR_RETURN(const std::string secret, DecodeFile(text));
  Entry entry{{std::string(principal), std::string(flags::Trim(secret))}};
  RETURN_IF_ERROR(Check(entry, "the credential"));
  return std::move(entry.credential);
}

absl::StatusOr<crypto::Credential> ParseLogin(absl::string_view text) {
  const std::string decoded = DecodeFile(text).value_or("");
  const absl::string_view token = flags::Trim(decoded);
  if (IsAccessToken(token)) return crypto::Credential{"", std::string(token)};
  return ParseCredential(text);
}

std::string LoginAuthorization(const crypto::Credential& login) {
  return login.principal.empty() ? "Bearer " + login.secret
                                 : crypto::BasicAuthorization(login);
}

absl::StatusOr<CredentialStore> CredentialStore::Parse(absl::string_view text) {
  ASSIGN_OR_RETURN(std::vector<Entry> entries, ParseEntries(text));
  CredentialStore store;
  for (Entry& entry : entries) {
    auto& [principal, clear] = entry.credential;
    std::vector<Secret>& secrets = store.secrets_[principal];
    if (secrets.size() == kMaxSecretsPerPrincipal) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the principal '", principal, "' has more than ",
          kMaxSecretsPerPrincipal, " secrets; remove the old ones"));
    }
    Secret& secret = secrets.emplace_back();
    if (entry.verifier) {
      if (!store.decoy_) store.decoy_ = entry.verifier;
      secret.verifier = std::move(entry.verifier);
    } else {
      secret.digest = crypto::Sha256(clear);
      secret.clear = std::move(clear);
    }
  }
  return store;
}

std::vector<std::string> CredentialStore::Names() const {
  std::vector<std::string> names;
  names.reserve(secrets_.size());
  for (const auto& [principal, secrets] : secrets_) names.push_back(principal);
  return names;
}

void CredentialStore::Set(const std::string& principal,
                          const std::vector<crypto::Verifier>& verifiers) {
  std::vector<Secret>& secrets = secrets_[principal];
  secrets.clear();
  for (const crypto::Verifier& verifier : verifiers) {
    secrets.emplace_back().verifier = verifier;
    if (!decoy_ && verifier.iterations <= crypto::kMaxIterations)
      decoy_ = verifier;
  }
}

void CredentialStore::KeepVerified(const CredentialStore& earlier) {
  for (auto& [principal, secrets] : secrets_) {
    const auto found = earlier.secrets_.find(principal);
    if (found == earlier.secrets_.end()) continue;
    for (Secret& secret : secrets) {
      for (const Secret& old : found->second) {
        if (secret.verifier && old.verifier &&
            crypto::VerifierText(*secret.verifier) ==
                crypto::VerifierText(*old.verifier))
          secret.digest = old.digest;
      }
    }
  }
}

bool CredentialStore::AcceptsQuickly(
    const crypto::Credential& credential) const {
  const std::string digest = crypto::Sha256(credential.secret);
  const auto found = secrets_.find(credential.principal);
  if (found == secrets_.end()) return false;
  bool accepted = false;
  for (const Secret& secret : found->second) {
    accepted |= crypto::ConstantTimeEquals(secret.digest, digest);
  }
  return accepted;
}

bool CredentialStore::AcceptsSlowly(const crypto::Credential& credential) {
  bool compared = false;
  const auto found = secrets_.find(credential.principal);
  if (found != secrets_.end()) {
    for (Secret& secret : found->second) {
      if (secret.clear) continue;
      compared = true;
      if (!crypto::Verifies(*secret.verifier, credential.secret)) continue;
      secret.digest = crypto::Sha256(credential.secret);
      return true;
    }
  }
  if (!compared && decoy_) crypto::Verifies(*decoy_, credential.secret);
  return false;
}

size_t CredentialStore::SlowCost(absl::string_view principal) const {
  size_t cost = 0;
  if (const auto found = secrets_.find(principal); found != secrets_.end()) {
    for (const Secret& secret : found->second) {
      if (!secret.clear) cost += secret.verifier->iterations;
    }
  }
  return cost == 0 && decoy_ ? decoy_->iterations : cost;
}

std::vector<std::string> CredentialStore::ClearSecrets(
    absl::string_view principal) const {
  std::vector<std::string> clear;
  if (const auto found = secrets_.find(principal); found != secrets_.end()) {
    for (const Secret& secret : found->second) {
      if (secret.clear) clear.push_back(*secret.clear);
    }
  }
  return clear;
}

std::vector<crypto::Verifier> CredentialStore::Verifiers(
    absl::string_view principal) {
  return Verifiers(principal, crypto::Sha256(principal).substr(0, 16));
}

std::vector<crypto::Verifier> CredentialStore::Verifiers(
    absl::string_view principal, absl::string_view salt) {
  std::vector<crypto::Verifier> verifiers;
  const auto found = secrets_.find(principal);
  if (found == secrets_.end()) return verifiers;
  for (Secret& secret : found->second) {
    if (!secret.verifier)
      secret.verifier = crypto::MakeVerifier(*secret.clear, salt);
    verifiers.push_back(*secret.verifier);
  }
  return verifiers;
}

}  // namespace quorate::auth
