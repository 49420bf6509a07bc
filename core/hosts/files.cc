#include "core/hosts/files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/base/http/url.h"
#include "core/base/json/copy.h"
#include "core/hosts/key_plan.h"
#include "io/status_macros.h"

namespace quorate::hosts {
namespace {

using json::Value;

constexpr char kLifetimeFile[] = "master/certificate_lifetime_seconds";
constexpr char kFounderFile[] = "master/founder.json";
constexpr size_t kMaxNameBytes = 64;
constexpr size_t kMaxFieldBytes = 2048;
constexpr std::chrono::seconds kMinLifetime{10};
constexpr std::chrono::seconds kMaxLifetime = std::chrono::days(825);

bool IsHostName(const std::string& name) {
  const std::vector<absl::string_view> labels = absl::StrSplit(name, '.');
  const auto is_label = [](absl::string_view label) {
    return !label.empty() && label.size() < kMaxNameBytes &&
           label.front() != '-' &&
           label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") ==
               label.npos;
  };
  return name.size() <= kMaxNameBytes &&
         std::ranges::all_of(labels, is_label) &&
         name.find_first_not_of("0123456789.") != name.npos;
}

}  // namespace

std::string AgentPrincipal(absl::string_view name) {
  return absl::StrCat("agent/", name);
}

void Enrollment::Read(const client::Field& field) {
  field.Required("name", name);
  field.Required("ip", ip);
  field.Required("signing_request", signing_request);
  field.Required("verifier", verifier);
  field.Required("password_hash", password_hash);
}

Value Enrollment::ToJson() const {
  return StringsJson({{"name", name},
                      {"ip", ip},
                      {"signing_request", signing_request},
                      {"verifier", verifier},
                      {"password_hash", password_hash}});
}

absl::Status Enrollment::Check() const {
  if (!http::IsIpv4Address(ip) || ip == "0.0.0.0") {
    return absl::InvalidArgumentError(
        "a host needs an IPv4 address, such as 10.0.0.1");
  }
  if (name != ip && !IsHostName(name)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a host's name must be its address, or a DNS name in "
                     "lower case of at most ",
                     kMaxNameBytes, " bytes"));
  }
  if (std::max({signing_request.size(), verifier.size(),
                password_hash.size()}) > kMaxFieldBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("a signing request or a hash may have at most ",
                     kMaxFieldBytes, " bytes"));
  }
  return crypto::ParseVerifier(verifier).status();
}

absl::StatusOr<Identity> Identity::New(const Pki& pki, io::Random& random,
                                       std::string name, std::string ip) {
  ASSIGN_OR_RETURN(const Pki::Key key, pki.NewKey());
  Identity identity{.private_key = key.private_key,
                    .secret = NewHexSecret(random)};
  identity.enrollment = {std::move(name), std::move(ip), key.signing_request,
                         crypto::VerifierText(crypto::MakeVerifier(
                             identity.secret, random.UuidBytes())),
                         HexHash(identity.Password())};
  RETURN_IF_ERROR(identity.enrollment.Check());
  return identity;
}

void Identity::Read(const client::Field& field) {
  field.Required("host", enrollment);
  field.Required("private_key", private_key);
  field.Required("secret", secret);
}

std::string Identity::Password() const {
  return absl::BytesToHexString(crypto::HmacSha256(secret, "renewal"));
}

absl::StatusOr<SharedFiles> SharedFiles::From(Files files) {
  RETURN_IF_ERROR(CheckPaths(files));
  for (const char* path :
       {kAuthorityFile, kAuthorityKeyFile, kLifetimeFile, kFounderFile}) {
    if (files[path].empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, " is missing or empty"));
    }
  }
  int64_t seconds = 0;
  if (!absl::SimpleAtoi(files[kLifetimeFile], &seconds) ||
      seconds < kMinLifetime.count() || seconds > kMaxLifetime.count()) {
    return absl::InvalidArgumentError(
        absl::StrCat(kLifetimeFile, " must hold a number from ",
                     kMinLifetime.count(), " to ", kMaxLifetime.count()));
  }
  ASSIGN_OR_RETURN(const auto founder,
                   client::DecodeText<Enrollment>(files[kFounderFile]));
  RETURN_IF_ERROR(founder.Check());
  Authority authority{files[kAuthorityFile], files[kAuthorityKeyFile]};
  return SharedFiles{std::move(files), std::move(authority),
                     std::chrono::seconds(seconds), founder};
}

absl::StatusOr<SharedFiles> SharedFiles::Parse(absl::string_view text) {
  ASSIGN_OR_RETURN(const Value value, json::Parse(text));
  ASSIGN_OR_RETURN(Files files, DecodeFiles(value));
  return From(std::move(files));
}

Files SharedFiles::For(Role role) const {
  if (role == Role::kMaster) return files;
  Files allowed;
  for (const auto& [path, text] : files) {
    if (path == kAuthorityFile || path.starts_with("agent/"))
      allowed[path] = text;
  }
  return allowed;
}

// An agent's certificate has no host name, because an agent could choose one
// that resolves to a master.
absl::StatusOr<std::string> SharedFiles::Certify(const Pki& pki,
                                                 const Enrollment& host,
                                                 Role role,
                                                 io::WallTime now) const {
  std::vector<std::string> names = {host.ip};
  if (role == Role::kMaster)
    names = {host.ip, host.name, "127.0.0.1", kNameOfAnyMaster};
  auto certificate = pki.Sign(authority, host.signing_request, names,
                              {now - kBackdating, now + lifetime});
  if (certificate.ok() && files.contains(kChainFile))
    *certificate += files.at(kChainFile);
  return certificate;
}

Value StringsJson(const std::map<std::string, std::string>& strings) {
  Value::Object object;
  for (const auto& [key, text] : strings) object[key] = Value(text);
  return Value(std::move(object));
}

Value EncodeFiles(Files files) {
  for (auto& [path, bytes] : files) bytes = absl::Base64Escape(bytes);
  return StringsJson(files);
}

absl::StatusOr<Files> DecodeFiles(const Value& value) {
  Files files;
  for (const auto& [path, text] : value.members()) {
    if (!text.is_string() ||
        !absl::Base64Unescape(text.AsString(), &files[path])) {
      return absl::InvalidArgumentError("a shared file is not in base64");
    }
  }
  RETURN_IF_ERROR(CheckPaths(files));
  return files;
}

absl::Status CheckPaths(const Files& files) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  };
  for (const auto& [path, text] : files) {
    for (const absl::string_view part : absl::StrSplit(path, '/')) {
      if (part.empty() || part.front() == '.' ||
          !std::ranges::all_of(part, is_plain)) {
        return absl::InvalidArgumentError(absl::StrCat(
            "'", absl::CHexEscape(path), "' is not a plain relative path"));
      }
    }
  }
  return absl::OkStatus();
}

Files ListFiles(const std::vector<io::Endpoint>& masters) {
  std::string marathons;
  for (const io::Endpoint& master : masters) {
    absl::StrAppend(&marathons, marathons.empty() ? "" : ",", "https://",
                    master.ip, ":", kMarathonPort);
  }
  return {{kMastersFile, EndpointsText(masters) + "\n"},
          {kMarathonsFile, marathons + "\n"}};
}

Files HostFiles(Files shared, const Identity& identity, Role role,
                std::string certificate,
                const std::vector<io::Endpoint>& masters) {
  Files files = ListFiles(masters);
  files[kCertificateFile] = std::move(certificate);
  files[kIdentityFile] = json::ToText(
      Value(Value::Object{{"host", identity.enrollment.ToJson()},
                          {"private_key", Value(identity.private_key)},
                          {"secret", Value(identity.secret)}}));
  files["agent/credential.json"] = json::ToText(
      StringsJson({{"principal", AgentPrincipal(identity.enrollment.name)},
                   {"secret", identity.secret}}));
  files["agent/host.key"] = identity.private_key;
  if (role == Role::kMaster) {
    files[kSharedFile] = json::ToText(EncodeFiles(shared));
    for (const char* program : {"master", "marathon", "chronos"}) {
      files[absl::StrCat(program, "/host.key")] = identity.private_key;
    }
  }
  files.merge(shared);
  return files;
}

absl::StatusOr<Files> FounderFiles(const Pki& pki, const Authority& authority,
                                   const Identity& identity, Files settings,
                                   io::Duration lifetime, io::WallTime now) {
  const Enrollment& host = identity.enrollment;
  settings[kAuthorityFile] = authority.certificate;
  settings[kAuthorityKeyFile] = authority.key;
  settings[kLifetimeFile] =
      absl::StrCat(lifetime / std::chrono::seconds(1), "\n");
  settings[kFounderFile] = json::ToText(host.ToJson());
  ASSIGN_OR_RETURN(const SharedFiles shared,
                   SharedFiles::From(std::move(settings)));
  ASSIGN_OR_RETURN(const auto certificate,
                   shared.Certify(pki, host, Role::kMaster, now));
  return HostFiles(shared.files, identity, Role::kMaster, certificate,
                   {{host.ip, kMasterPort}});
}

}  // namespace quorate::hosts
