#include "core/hosts/key_plan.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/copy.h"
#include "io/status_macros.h"

namespace quorate::hosts {
namespace {

constexpr size_t kSeedDigits = 64;
constexpr size_t kPasswordDigits = 32;
constexpr size_t kPasswordSaltBytes = 16;
// These are the limits of the files' readers in core/security/auth.
constexpr size_t kMaxPasswords = 4;
constexpr size_t kMaxEncryptionKeys = 16;
constexpr char kLinkSeparator[] = "# The next certificate links authorities.\n";
// These two marks set the cluster's own keys apart from the operator's. The
// first precedes a certificate, and the second begins a password's salt.
constexpr char kOwnAuthorityMark[] =
    "# `mesos keys rotate` replaces the next certificate.\n";
constexpr char kOwnSaltMark[] = "keys:";
constexpr char kLoginsFile[] = "users/credentials.json";

// The logins whose passwords every master's host has in clear.
constexpr std::pair<const char*, const char*> kSharedLogins[] = {
    {"admin", "admin/credential.json"},
    {"chronos", "chronos/secret"},
    {"marathon", "marathon/secret"},
    {"marathon-dns", "marathon-dns/credential.json"},
    {"marathon-haproxy", "marathon-haproxy/credential.json"},
    {"prometheus", "prometheus/password"}};

std::string DeriveKey(const std::string& secrets, absl::string_view purpose) {
  return absl::BytesToHexString(
      crypto::HmacSha256(secrets.substr(0, kSeedDigits), purpose));
}

// The first key of a list is in use, and the others are only accepted.
void PlaceKey(const std::string& key, KeyPhase phase, size_t limit,
              std::vector<std::string>& keys) {
  std::erase(keys, key);
  keys.resize(phase == KeyPhase::kRetire ? 0
                                         : std::min(keys.size(), limit - 1));
  keys.insert(phase == KeyPhase::kAccept ? keys.end() : keys.begin(), key);
}

// Returns the first certificate in `text`. One that is not in PEM has one line.
std::string FirstAuthority(std::string text) {
  absl::StrReplaceAll({{kOwnAuthorityMark, ""}}, &text);
  const size_t begin = text.find("-----BEGIN");
  if (begin == text.npos) return text.substr(0, text.find('\n')) + "\n";
  const size_t end = text.find('\n', text.find("-----END", begin));
  return text.substr(begin, end - begin) + "\n";
}

absl::Status PlaceAuthority(const KeyPlan& plan, const std::string& path,
                            std::string& bundle) {
  if (!bundle.ends_with('\n')) bundle += '\n';
  const std::string marked = kOwnAuthorityMark + plan.predecessor;
  absl::StrReplaceAll({{marked, marked}, {plan.predecessor, marked}}, &bundle);
  std::vector<std::string> own = absl::StrSplit(bundle, kOwnAuthorityMark);
  std::string added = own.front();
  own.erase(own.begin());
  // An authority that is not recognized would stay trusted.
  if (own.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot find the cluster's authority in ", path,
        "; copy the first certificate of the leader's ca.pem into it, in place "
        "of any other copy"));
  }
  for (std::string& part : own) {
    const std::string certificate = FirstAuthority(part);
    added += absl::StrReplaceAll(part, {{certificate, ""}});
    part = certificate;
  }
  PlaceKey(plan.authority, PhaseOfKeys(plan.version), own.size() + 1, own);
  bundle = absl::StrCat(kOwnAuthorityMark,
                        absl::StrJoin(own, kOwnAuthorityMark), added);
  return absl::OkStatus();
}

// Old keys stay, since they admit nobody. A replica that has yet to catch up
// needs them to decrypt its data.
void PlaceEncryptionKey(const std::string& key, KeyPhase phase,
                        std::string& text) {
  std::string comments;
  std::vector<std::string> keys;
  for (absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    line = absl::StripAsciiWhitespace(line);
    if (absl::ascii_isxdigit(line.back()) && line.front() != '#') {
      keys.emplace_back(line);
    } else {
      absl::StrAppend(&comments, line, "\n");
    }
  }
  PlaceKey(key, std::min(phase, KeyPhase::kUse), kMaxEncryptionKeys, keys);
  text = absl::StrCat(comments, absl::StrJoin(keys, "\n"), "\n");
}

absl::StatusOr<json::Value::Array> CredentialEntries(const std::string& path,
                                                     const std::string& text) {
  const absl::StatusOr<json::Value> file = json::Parse(text);
  if (file.ok() && (*file)["credentials"].is_array())
    return (*file)["credentials"].items();
  return absl::FailedPreconditionError(absl::StrCat(
      "cannot replace the keys in ", path,
      R"(; write that file as {"credentials": [...]}, as `mesos init` does)"));
}

std::string CredentialsText(const std::vector<std::string>& entries) {
  return absl::StrCat("{\"credentials\": [\n  ",
                      absl::StrJoin(entries, ",\n  "), "\n]}\n");
}

std::string CredentialEntry(const char* principal, const char* key,
                            const std::string& value) {
  return json::ToText(StringsJson({{"principal", principal}, {key, value}}));
}

absl::Status PlaceReplicaSecret(const std::string& secret, KeyPhase phase,
                                const std::string& path, std::string& text) {
  const auto parsed = CredentialEntries(path, text);
  RETURN_IF_ERROR(parsed.status());
  std::vector<std::string> entries;
  for (const json::Value& entry : *parsed)
    entries.push_back(json::ToText(entry));
  PlaceKey(CredentialEntry("replica", "secret", secret), phase, kMaxPasswords,
           entries);
  text = CredentialsText(entries);
  return absl::OkStatus();
}

std::string OwnLoginEntry(const char* principal, const std::string& password) {
  const std::string salt = kOwnSaltMark + crypto::Sha256(password);
  return CredentialEntry(principal, "secret_hash",
                         crypto::VerifierText(crypto::MakeVerifier(
                             password, salt.substr(0, kPasswordSaltBytes))));
}

// Returns the password that a master's host has in clear, or an empty string.
std::string ClearPassword(const std::string& path, const std::string& text) {
  if (!path.ends_with(".json"))
    return std::string(absl::StripAsciiWhitespace(text));
  const json::Value file = json::Parse(text).value_or(json::Value());
  return std::string(file["secret"].AsString());
}

// Changes the entries of one login, except for those that the operator has
// added. The one for `current`, which is in clear, gets the mark.
absl::Status PlacePassword(const char* principal, const std::string& current,
                           const std::string& next, KeyPhase phase,
                           std::vector<std::string>& entries) {
  std::vector<std::string> added;
  for (const std::string& text : std::exchange(entries, {})) {
    const json::Value entry = json::Parse(text).value();
    const auto hash = crypto::ParseVerifier(entry["secret_hash"].AsString());
    if (hash.ok() && hash->salt.starts_with(kOwnSaltMark)) {
      entries.push_back(text);
    } else if (hash.ok() ? crypto::Verifies(*hash, current)
                         : entry["secret"].AsString() == current) {
      entries.push_back(OwnLoginEntry(principal, current));
    } else {
      added.push_back(text);
    }
  }
  if (added.size() + 2 > kMaxPasswords) {
    return absl::FailedPreconditionError(absl::StrCat(
        kLoginsFile, " has no room for a new password of ", principal,
        "; leave at most ", kMaxPasswords - 2, " of your own there"));
  }
  PlaceKey(OwnLoginEntry(principal, next), phase, kMaxPasswords - added.size(),
           entries);
  entries.insert(entries.end(), added.begin(), added.end());
  return absl::OkStatus();
}

absl::Status PlaceLogins(const std::string& secrets, KeyPhase phase,
                         Files& files) {
  const auto parsed = CredentialEntries(kLoginsFile, files[kLoginsFile]);
  RETURN_IF_ERROR(parsed.status());
  std::map<std::string, std::vector<std::string>> by_principal;
  for (const json::Value& entry : *parsed) {
    by_principal[std::string(entry["principal"].AsString())].push_back(
        json::ToText(entry));
  }
  for (const auto& [principal, path] : kSharedLogins) {
    // A login that the operator has removed does not return.
    if (!by_principal.contains(principal) || !files.contains(path)) continue;
    const std::string current = ClearPassword(path, files[path]);
    if (current.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("cannot read the password in ", path,
                       "; write that file as `mesos init` does"));
    }
    const std::string password =
        DeriveKey(secrets, path).substr(0, kPasswordDigits);
    RETURN_IF_ERROR(PlacePassword(principal, current, password, phase,
                                  by_principal[principal]));
    if (phase == KeyPhase::kAccept) continue;
    files[path] = std::string(path).ends_with(".json")
                      ? CredentialEntry(principal, "secret", password) + "\n"
                      : password + "\n";
  }
  std::vector<std::string> entries;
  for (const auto& [principal, own] : by_principal)
    entries.insert(entries.end(), own.begin(), own.end());
  files[kLoginsFile] = CredentialsText(entries);
  return absl::OkStatus();
}

absl::Status ReadIfPresent(const KeyDirectory& directory,
                           const std::string& path, Files& files) {
  const auto text = directory.disk.ReadFile(directory.path + path);
  if (text.ok()) files[path] = *text;
  return absl::IsNotFound(text.status()) ? absl::OkStatus() : text.status();
}

absl::StatusOr<std::string> OpenEnvelope(const KeyDirectory& directory,
                                         const Pki& pki, const KeyPlan& plan) {
  const auto identity = client::DecodeText<Identity>(
      directory.disk.ReadFile(directory.path + kIdentityFile));
  RETURN_IF_ERROR(identity.status());
  std::string sealed;
  if (!absl::Base64Unescape(plan.envelope, &sealed))
    return absl::DataLossError(absl::StrCat(kKeyPlanFile, " is damaged"));
  return pki.Unseal(identity->private_key, sealed);
}

// `copy` is the text of kSharedFile, which is empty on an agent's host.
absl::Status WriteKeys(const KeyDirectory& directory, const Pki& pki,
                       const KeyPlan& plan, const std::string& copy) {
  Files files;
  std::string secrets;
  if (!copy.empty()) {
    const auto shared = SharedFiles::Parse(copy);
    RETURN_IF_ERROR(shared.status());
    const auto opened = OpenEnvelope(directory, pki, plan);
    RETURN_IF_ERROR(opened.status());
    secrets = *opened;
    files = shared->files;
  }
  Files stored;
  for (const char* path : {kAuthorityFile, "agent/ca.pem"})
    RETURN_IF_ERROR(ReadIfPresent(directory, path, stored));
  for (const auto& [path, text] : files)
    RETURN_IF_ERROR(ReadIfPresent(directory, path, stored));
  for (const auto& [path, text] : stored) files[path] = text;
  const auto wanted = WithKeys(files, plan, secrets);
  RETURN_IF_ERROR(wanted.status());
  files = *wanted;
  // The logins come first, because only its clear text identifies a password
  // that has no mark yet.
  std::vector<std::pair<std::string, std::string>> ordered(files.begin(),
                                                           files.end());
  std::ranges::stable_partition(
      ordered, [](const auto& file) { return file.first == kLoginsFile; });
  for (const auto& [path, text] : ordered) {
    // A secret file that is missing would be created with a public mode.
    const bool is_absent = !stored.contains(path) && path != kChainFile;
    if (is_absent || path == kKeyVersionFile || stored[path] == text) continue;
    RETURN_IF_ERROR(directory.replace(directory.path + path, text));
  }
  if (!copy.empty()) {
    RETURN_IF_ERROR(directory.replace(directory.path + kSharedFile,
                                      json::ToText(EncodeFiles(files))));
  }
  // The version is last, so that a crash leads to a repetition.
  return directory.replace(directory.path + kKeyVersionFile,
                           files[kKeyVersionFile]);
}

}  // namespace

int64_t KeyVersionOf(const Files& files) {
  const auto text = files.find(kKeyVersionFile);
  int64_t version = 0;
  return text != files.end() && absl::SimpleAtoi(text->second, &version)
             ? version
             : 0;
}

void KeyPlan::Read(const client::Field& field) {
  field.Required("version", version);
  field.Required("authority", authority);
  field.Required("chain", chain);
  field.Required("envelope", envelope);
  field.Required("predecessor", predecessor);
}

json::Value KeyPlan::ToJson() const {
  using json::Value;
  return Value(Value::Object{{"version", Value(version)},
                             {"authority", Value(authority)},
                             {"chain", Value(chain)},
                             {"envelope", Value(envelope)},
                             {"predecessor", Value(predecessor)}});
}

bool KeyPlan::Outdates(const std::string& certificate) const {
  return PhaseOfKeys(version) != KeyPhase::kAccept &&
         !certificate.ends_with(chain);
}

absl::StatusOr<NewKeys> MakeKeys(const Pki& pki, const SharedFiles& shared,
                                 io::Random& random, int64_t version) {
  const auto next = pki.NewSuccessor(shared.authority, random);
  RETURN_IF_ERROR(next.status());
  std::vector<std::string> links;
  if (shared.files.contains(kChainFile)) {
    links = absl::StrSplit(shared.files.at(kChainFile), kLinkSeparator,
                           absl::SkipEmpty());
  }
  PlaceKey(next->link, KeyPhase::kUse, kMaxMissedRotations, links);
  NewKeys keys{.plan = {version, next->authority.certificate,
                        kLinkSeparator + absl::StrJoin(links, kLinkSeparator)}};
  keys.plan.predecessor = FirstAuthority(shared.authority.certificate);
  while (keys.secrets.size() < kSeedDigits)
    keys.secrets += NewHexSecret(random);
  keys.secrets += next->authority.key;
  RETURN_IF_ERROR(WithKeys(shared.files, keys.plan, keys.secrets).status());
  return keys;
}

absl::StatusOr<Files> WithKeys(Files files, const KeyPlan& plan,
                               const std::string& secrets) {
  const KeyPhase phase = PhaseOfKeys(plan.version);
  files[kKeyVersionFile] = absl::StrCat(plan.version, "\n");
  for (auto& [path, text] : files) {
    if (path.ends_with(kAuthorityFile)) {
      RETURN_IF_ERROR(PlaceAuthority(plan, path, text));
    } else if (path.ends_with("/replica_credential.json")) {
      RETURN_IF_ERROR(
          PlaceReplicaSecret(DeriveKey(secrets, path), phase, path, text));
    } else if (path == "master/secrets.key" ||
               path == "marathon/certificates.key") {
      PlaceEncryptionKey(DeriveKey(secrets, path), phase, text);
    }
  }
  if (!files.contains(kAuthorityKeyFile)) return files;
  if (secrets.size() <= kSeedDigits)
    return absl::DataLossError("the new keys are incomplete");
  RETURN_IF_ERROR(PlaceLogins(secrets, phase, files));
  if (phase != KeyPhase::kAccept) {
    files[kAuthorityKeyFile] = secrets.substr(kSeedDigits);
    files[kChainFile] = plan.chain;
  }
  return files;
}

absl::Status AdoptKeys(const KeyDirectory& directory, const Pki& pki,
                       KeyPlan& adopted) {
  Files files;
  for (const char* path : {kKeyVersionFile, kKeyPlanFile})
    RETURN_IF_ERROR(ReadIfPresent(directory, path, files));
  adopted = {.version = KeyVersionOf(files)};
  if (!files.contains(kKeyPlanFile)) return absl::OkStatus();
  const auto plan = client::DecodeText<KeyPlan>(files[kKeyPlanFile]);
  RETURN_IF_ERROR(plan.status());
  if (plan->version > adopted.version) {
    RETURN_IF_ERROR(ReadIfPresent(directory, kSharedFile, files));
    RETURN_IF_ERROR(WriteKeys(directory, pki, *plan, files[kSharedFile]));
    LOG(INFO) << "the keys in " << directory.path << " are at version "
              << plan->version;
  }
  if (plan->version >= adopted.version) adopted = *plan;
  return absl::OkStatus();
}

}  // namespace quorate::hosts
