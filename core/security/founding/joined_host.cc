#include "core/security/founding/joined_host.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/security/founding/cluster_files.h"
#include "io/status_macros.h"

namespace quorate::founding {
namespace {

// Tokens and profiles have the authority's hash, so it must not expire.
constexpr int kAuthorityDays = 36500;
constexpr char kUsersFile[] = "users/credentials.json";
constexpr char kRightsFile[] = "users/rights.json";

// The logins of the master and of Marathon, without the one that agents share.
// The name server gets its own, which cannot fetch the keys of certificates.
std::string AllLogins(const hosts::Files& files, const std::string& dns_secret,
                      io::Random& random) {
  std::map<std::string, std::string> entries = {
      {"marathon-dns", HashedEntry("marathon-dns", dns_secret, random)}};
  for (const char* path :
       {"master/credentials.json", "marathon/http_credentials.json"}) {
    const json::Value file = json::Parse(files.at(path)).value();
    for (const json::Value& entry : file["credentials"].items()) {
      entries[std::string(entry["principal"].AsString())] = json::ToText(entry);
    }
  }
  entries.erase("agent");
  std::string list;
  for (const auto& [principal, entry] : entries) {
    absl::StrAppend(&list, list.empty() ? "" : ",", "\n  ", entry);
  }
  return absl::StrCat("{\"credentials\": [", list, "\n]}\n");
}

}  // namespace

absl::StatusOr<hosts::Files> FoundCluster(const hosts::Pki& pki,
                                          io::Random& random,
                                          const hosts::Identity& identity,
                                          io::WallTime now,
                                          io::Duration certificate_lifetime,
                                          const hosts::Files& more_shared) {
  ASSIGN_OR_RETURN(const hosts::Authority authority,
                   pki.NewAuthority(kAuthorityDays));
  const hosts::Files separate = MakeSharedFiles(authority, random);
  const std::string dns_secret = NewSecret(random);
  hosts::Files files = {
      {kUsersFile, AllLogins(separate, dns_secret, random)},
      {kRightsFile, separate.at("marathon/rights.json")},
      {"marathon-dns/ca.pem", authority.certificate},
      {"marathon-dns/credential.json",
       absl::StrCat(R"({"principal": "marathon-dns", "secret": ")", dns_secret,
                    "\"}\n")}};
  for (const auto& [path, text] : separate) {
    if (!path.starts_with("ca/") && path != "agent/credential.json" &&
        !path.ends_with("credentials.json") &&
        !path.ends_with("/rights.json")) {
      files[path] = text;
    }
  }
  for (const auto& [path, text] : more_shared) {
    if (!text.empty()) files[path] = text;
  }
  return hosts::FounderFiles(pki, authority, identity, std::move(files),
                             certificate_lifetime, now);
}

std::map<std::string, std::vector<std::string>> JoinedHostFlags(
    const std::string& directory, hosts::Role role) {
  const auto flag = [&directory](absl::string_view name,
                                 absl::string_view path) {
    return absl::StrCat("--", name, "=", directory, "/", path);
  };
  std::map<std::string, std::vector<std::string>> programs;
  for (auto& [program, flags] : ProgramFlags(directory, "host")) {
    std::erase_if(flags, [](const std::string& each) {
      return each.starts_with("--ssl_cert_file=") ||
             each.starts_with("--rights=") ||
             each.ends_with("credentials.json");
    });
    const bool is_master = program == "master";
    flags.push_back(flag("ssl_cert_file", hosts::kCertificateFile));
    flags.push_back(is_master ? flag("join_files", hosts::kSharedFile)
                              : flag("master", hosts::kMastersFile));
    if (program != "agent") {
      flags.push_back(
          flag(is_master ? "credentials" : "http_credentials", kUsersFile));
      flags.push_back(flag("rights", kRightsFile));
    }
    programs[program] = std::move(flags);
  }
  if (role == hosts::Role::kAgent) return {{"agent", programs["agent"]}};
  for (const std::string bridge : {"marathon-haproxy", "marathon-dns"}) {
    programs[bridge] = {
        flag("marathon", hosts::kMarathonsFile),
        flag("marathon_credentials", bridge + "/credential.json"),
        flag("marathon_ca_file", bridge + "/ca.pem")};
  }
  return programs;
}

}  // namespace quorate::founding
