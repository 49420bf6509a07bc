#include "core/security/founding/cluster_files.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/writer.h"
#include "core/hosts/settings.h"
#include "core/security/auth/cipher.h"
#include "core/security/auth/cluster_acls.h"
#include "io/status_macros.h"

namespace quorate::founding {
namespace {

constexpr const char* kPrograms[] = {"master", "agent", "marathon", "chronos"};
constexpr const char* kFrameworks[] = {"marathon", "chronos"};
constexpr char kBalancer[] = "marathon-haproxy";
constexpr char kScraper[] = "prometheus";
constexpr size_t kSaltBytes = 16;

std::string RandomBytes(io::Random& random, size_t size) {
  std::string bytes;
  while (bytes.size() < size) bytes += static_cast<char>(random.Next());
  return bytes;
}

std::string JsonString(absl::string_view text) {
  std::string json;
  json::JsonWriter(&json).String(text);
  return json;
}

std::string Entry(absl::string_view principal, absl::string_view key,
                  absl::string_view value) {
  return absl::StrCat("{\"principal\": ", JsonString(principal), ", \"", key,
                      "\": ", JsonString(value), "}");
}

std::string ClearFile(absl::string_view principal, absl::string_view secret) {
  return Entry(principal, "secret", secret) + "\n";
}

std::string ListFile(const std::vector<std::string>& entries) {
  return absl::StrCat("{\"credentials\": [\n  ",
                      absl::StrJoin(entries, ",\n  "), "\n]}\n");
}

// The load balancer reads the tasks, but no definitions.
std::string RightsFile() {
  return absl::StrCat("{\n  \"administer\": [\"admin\"],\n  \"monitor\": [",
                      JsonString(kBalancer), ", \"marathon-dns\", ",
                      JsonString(kScraper), "],\n  \"fetch_keys\": [",
                      JsonString(kBalancer), "],\n  \"teams\": {}\n}\n");
}

std::string KeyFile(absl::string_view subject, io::Random& random) {
  return absl::StrCat(
      "# The keys of the stored ", subject,
      ". Keep a copy apart from the backups.\n",
      absl::BytesToHexString(RandomBytes(random, auth::Cipher::kKeyBytes)),
      "\n");
}

std::vector<std::string> OwnFlags(absl::string_view program,
                                  const std::string& own) {
  const std::string replicas =
      "--replica_credential=" + own + "replica_credential.json";
  const std::string clients =
      "--http_credentials=" + own + "http_credentials.json";
  const std::string acls = "--acls=" + own + "acls.json";
  if (program == "master") {
    return {"--ssl_require_link_cert",
            "--credentials=" + own + "credentials.json",
            "--secrets_key=" + own + "secrets.key",
            "--rights=" + own + "rights.json",
            replicas,
            acls};
  }
  if (program == "agent") {
    return {"--credential=" + own + "credential.json", clients, acls};
  }
  std::vector<std::string> flags = {
      "--ssl_require_link_cert",
      clients,
      replicas,
      "--rights=" + own + "rights.json",
      absl::StrCat("--mesos_authentication_principal=", program),
      "--mesos_authentication_secret_file=" + own + "secret"};
  if (program == "marathon") {
    flags.push_back("--certificates_key=" + own + "certificates.key");
  }
  return flags;
}

}  // namespace

std::string NewSecret(io::Random& random) {
  constexpr size_t kSecretBytes = 24;
  return absl::BytesToHexString(RandomBytes(random, kSecretBytes));
}

std::string HashedEntry(const std::string& principal, const std::string& secret,
                        io::Random& random) {
  return Entry(principal, "secret_hash",
               crypto::VerifierText(crypto::MakeVerifier(
                   secret, RandomBytes(random, kSaltBytes))));
}

hosts::Files MakeSharedFiles(const hosts::Authority& authority,
                             io::Random& random) {
  const std::string admin = NewSecret(random);
  const std::string agent = NewSecret(random);
  const std::string admin_entry = HashedEntry("admin", admin, random);
  const std::string scraper = NewSecret(random);
  const std::string scraper_entry = HashedEntry(kScraper, scraper, random);
  const auto replicas = [&random] {
    return ListFile({Entry("replica", "secret", NewSecret(random))});
  };
  hosts::Files files = {
      {"ca/ca.pem", authority.certificate},
      {"ca/ca.key", authority.key},
      {"admin/ca.pem", authority.certificate},
      {"admin/credential.json", ClearFile("admin", admin)},
      {"master/acls.json", auth::ClusterAcls()},
      {"master/rights.json", RightsFile()},
      {"master/secrets.key", KeyFile("secrets", random)},
      {"marathon/certificates.key", KeyFile("certificates", random)},
      {"master/replica_credential.json", replicas()},
      {"agent/acls.json", auth::ClusterAcls()},
      {"agent/credential.json", ClearFile("agent", agent)}};
  std::vector<std::string> known = {admin_entry, scraper_entry};
  for (const std::string framework : kFrameworks) {
    const std::string secret = NewSecret(random);
    known.push_back(HashedEntry(framework, secret, random));
    files[framework + "/secret"] = secret + "\n";
    files[framework + "/rights.json"] = RightsFile();
    files[framework + "/http_credentials.json"] =
        ListFile({admin_entry, scraper_entry});
    files[framework + "/replica_credential.json"] = replicas();
  }
  files["agent/http_credentials.json"] = ListFile(known);
  known.push_back(HashedEntry("agent", agent, random));
  const std::string balancer = NewSecret(random);
  files["marathon/http_credentials.json"] = ListFile(
      {admin_entry, scraper_entry, HashedEntry(kBalancer, balancer, random)});
  files[absl::StrCat(kBalancer, "/credential.json")] =
      ClearFile(kBalancer, balancer);
  files[absl::StrCat(kBalancer, "/ca.pem")] = authority.certificate;
  files[absl::StrCat(kScraper, "/password")] = scraper + "\n";
  files[absl::StrCat(kScraper, "/ca.pem")] = authority.certificate;
  files["master/credentials.json"] = ListFile(known);
  for (const char* program : kPrograms) {
    files[absl::StrCat(program, "/ca.pem")] = authority.certificate;
  }
  return files;
}

absl::StatusOr<hosts::Files> MakeHostFiles(const hosts::Pki& pki,
                                           const hosts::Authority& authority,
                                           const Host& host, int days) {
  hosts::Files files;
  for (const char* program : kPrograms) {
    ASSIGN_OR_RETURN(const auto identity,
                     pki.NewCertifiedKey(authority, program, host, days));
    const std::string stem = absl::StrCat(program, "/", host.front());
    files[stem + ".pem"] = identity.certificate;
    files[stem + ".key"] = identity.key;
  }
  return files;
}

std::vector<std::pair<std::string, std::vector<std::string>>> ProgramFlags(
    const std::string& directory, const std::string& host) {
  std::vector<std::pair<std::string, std::vector<std::string>>> programs;
  for (const char* program : kPrograms) {
    const std::string own = absl::StrCat(directory, "/", program, "/");
    std::vector<std::string> flags = {
        "--ssl_enabled", absl::StrCat("--ssl_ca_file=", own, "ca.pem"),
        absl::StrCat("--ssl_cert_file=", own, host, ".pem"),
        absl::StrCat("--ssl_key_file=", own, host, ".key")};
    for (std::string& flag : OwnFlags(program, own)) {
      flags.push_back(std::move(flag));
    }
    for (std::string& flag : hosts::SecurityFlags(program)) {
      flags.push_back(std::move(flag));
    }
    programs.emplace_back(program, std::move(flags));
  }
  // The load balancer is only a client, so it has no certificate.
  const std::string own = absl::StrCat(directory, "/", kBalancer, "/");
  programs.push_back(
      {kBalancer,
       {absl::StrCat("--marathon_credentials=file://", own, "credential.json"),
        absl::StrCat("--marathon_ca_file=", own, "ca.pem")}});
  return programs;
}

std::map<std::string, std::string> ClientVariables(
    const std::string& directory) {
  return {{"LIBPROCESS_SSL_ENABLED", "true"},
          {"LIBPROCESS_SSL_CA_FILE", directory + "/admin/ca.pem"},
          {"MESOS_CREDENTIAL", directory + "/admin/credential.json"}};
}

}  // namespace quorate::founding
