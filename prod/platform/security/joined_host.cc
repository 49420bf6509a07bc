#include "prod/platform/security/joined_host.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/cluster_files.h"
#include "prod/platform/security/secret_files.h"
#include "prod/platform/tls/network.h"

namespace quorate::prod {
namespace {

// Tokens and profiles have the authority's hash, so it must not expire.
constexpr int kAuthorityDays = 36500;
constexpr char kUsersFile[] = "users/credentials.json";
constexpr char kRightsFile[] = "users/rights.json";

// TLS reads its authorities from a file, which is only in memory here.
class TrustingNetwork final : public io::Network {
 public:
  TrustingNetwork(UniqueFd file, std::unique_ptr<io::Network> tls)
      : file_(std::move(file)), tls_(std::move(tls)) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override {
    return tls_->Listen(at, std::move(on_accepted));
  }
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override {
    return tls_->Connect(to, timeout, std::move(on_connected));
  }
  std::unique_ptr<io::Connector> Resolve(
      const std::string& host, const OnResolved& on_resolved) override {
    return tls_->Resolve(host, on_resolved);
  }

 private:
  const UniqueFd file_;
  const std::unique_ptr<io::Network> tls_;
};

// The logins of the master and of Marathon, without the one that agents share.
// The name server gets its own, which cannot fetch the keys of certificates.
std::string AllLogins(const ClusterFiles& files,
                      const std::string& dns_secret) {
  std::map<std::string, std::string> entries = {
      {"marathon-dns", HashedEntry("marathon-dns", dns_secret)}};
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

hosts::Trust TlsTrust(io::Clock& clock, io::Network& plain,
                      const std::string& other_server_name) {
  return [&clock, &plain, other_server_name](const std::string& authority)
             -> absl::StatusOr<std::unique_ptr<io::Network>> {
    if (authority.empty()) {
      return NewTlsNetwork(clock, plain,
                           {.enabled = true, .verify_server_cert = false});
    }
    UniqueFd file(memfd_create("authority", MFD_CLOEXEC));
    if (!file || write(file.get(), authority.data(), authority.size()) !=
                     static_cast<ssize_t>(authority.size())) {
      return ErrnoStatus(errno, "cannot keep the authority's certificate");
    }
    ASSIGN_OR_RETURN(
        auto tls,
        NewTlsNetwork(clock, plain,
                      {.enabled = true,
                       .ca_file = absl::StrCat("/proc/self/fd/", file.get()),
                       .other_server_name = other_server_name}));
    return std::make_unique<TrustingNetwork>(std::move(file), std::move(tls));
  };
}

absl::StatusOr<hosts::Files> FoundCluster(const hosts::Identity& identity,
                                          io::WallTime now,
                                          io::Duration certificate_lifetime,
                                          const hosts::Files& more_shared) {
  ASSIGN_OR_RETURN(const Identity authority, MakeAuthority(kAuthorityDays));
  const ClusterFiles separate = MakeSharedFiles(authority);
  const std::string dns_secret = NewSecret();
  hosts::Files files = {
      {kUsersFile, AllLogins(separate, dns_secret)},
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
  return hosts::FounderFiles(OpenSslPki(),
                             {authority.certificate, authority.key}, identity,
                             std::move(files), certificate_lifetime, now);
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

}  // namespace quorate::prod
