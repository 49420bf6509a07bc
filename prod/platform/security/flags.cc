#include "prod/platform/security/flags.h"

#include <sys/stat.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/flags/flags.h"
#include "core/security/auth/acls.h"
#include "core/security/auth/credentials.h"
#include "core/security/auth/key_file.h"
#include "core/security/auth/perimeter/perimeter.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"
#include "prod/platform/security/aes_gcm.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
namespace {

using auth::Config;
using auth::Source;

constexpr char kTokenKeyFile[] = "/executor_secret_key";

bool IsPath(absl::string_view value) { return absl::StartsWith(value, "/"); }

std::string HideText(absl::string_view value) {
  return std::string(IsPath(value) ? value : "****");
}

absl::StatusOr<Source> ReadSource(const std::string& value) {
  if (!IsPath(value)) return Source{value};
  ASSIGN_OR_RETURN(std::string text, ReadSecretFile(value));
  return Source{std::move(text), value};
}

absl::Status Blame(absl::string_view subject, const absl::Status& status) {
  if (status.ok()) return status;
  return absl::InvalidArgumentError(
      absl::StrCat(subject, ": ", status.message()));
}

// A mistyped path, such as "my files/users" or "file:users", must not be taken
// for a principal and its secret.
bool IsMeantAsText(absl::string_view value, bool takes_pair) {
  const size_t colon = value.find(':');
  return absl::StartsWith(value, "{") || (takes_pair && colon != value.npos &&
                                          value.substr(0, colon) != "file" &&
                                          value.find_first_of(" /") > colon);
}

// A flag's check. An empty value switches the setting off. With `takes_pair`,
// the value may be "user:password".
template <typename Parse>
auto ParsesWith(Parse parse, bool takes_pair = false) {
  return [parse, takes_pair](const std::string& value) {
    if (value.empty()) return absl::OkStatus();
    if (!IsPath(value) && !IsMeantAsText(value, takes_pair)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "expected an absolute path, file://PATH, ",
          takes_pair ? "user:password, " : "", "or a JSON object"));
    }
    ASSIGN_OR_RETURN(const Source source, ReadSource(value));
    const absl::Status parsed = parse(source.text).status();
    return IsPath(value) ? Blame(value, parsed) : parsed;
  };
}

template <typename Parse>
void AddSource(flags::FlagSet* flags, std::optional<std::string>* value,
               const char* name, Parse parse, const char* help) {
  flags->Add(value, name, help)
      .FileOrText()
      .Redact(HideText)
      .Check(ParsesWith(parse));
}

// A replica both presents and accepts these.
absl::StatusOr<auth::CredentialStore> ParseReplicas(absl::string_view text) {
  RETURN_IF_ERROR(auth::ParseCredentials(text).status());
  return auth::CredentialStore::Parse(text);
}

absl::Status Read(const std::optional<std::string>& value,
                  std::optional<Source>* source) {
  if (value.value_or("").empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(*source, ReadSource(*value));
  return absl::OkStatus();
}

absl::Status ReadSecretsKey(const std::optional<std::string>& path,
                            Config* config) {
  RETURN_IF_ERROR(Read(path, &config->secrets_key));
  if (!config->secrets_key) return absl::OkStatus();
  config->cipher = std::make_shared<const AesGcm>();
  return Blame(*path, auth::ParseKeyFile(config->secrets_key->text).status());
}

bool DeniesByDefault(const Config& config) {
  if (!config.acls) return false;
  const absl::StatusOr<auth::Acls> acls = auth::Acls::Parse(config.acls->text);
  return acls.ok() && !acls->permissive();
}

absl::Status ReadRights(const std::optional<std::string>& path,
                        Config* config) {
  RETURN_IF_ERROR(Read(path, &config->rights));
  if (!config->rights) return absl::OkStatus();
  if (!config->credentials || !DeniesByDefault(*config)) {
    return absl::InvalidArgumentError(
        "a team's members need --credentials, and only --acls with "
        "\"permissive\": false confine them; `mesos security init` writes "
        "both");
  }
  return Blame(*path, rights::Rules::Parse(config->rights->text).status());
}

absl::Status CheckOrigins(const std::string& list) {
  for (const std::string& origin : flags::SplitList(list)) {
    absl::string_view host = origin;
    if ((!absl::ConsumePrefix(&host, "https://") &&
         !absl::ConsumePrefix(&host, "http://")) ||
        host.empty() || host.find_first_of("/* ") != host.npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", origin,
          "' is not an origin such as https://mesos.example.com:5050; leave "
          "out the path and the final '/'"));
    }
  }
  return absl::OkStatus();
}

void WarnIfReadable(const std::optional<Source>& source,
                    std::vector<std::string>* warnings) {
  struct stat info = {};
  if (!source || stat(source->path.c_str(), &info) != 0 ||
      (info.st_mode & S_IRWXO) == 0) {
    return;
  }
  warnings->push_back(absl::StrCat("other users have access to the secrets in ",
                                   source->path, "; run chmod o= on the file"));
}

}  // namespace

void SecurityFlags::AddTo(flags::FlagSet* flags) {
  if (role_ == kMaster) AddMasterFlags(flags);
  if (role_ == kAgent) AddAgentFlags(flags);
  if (role_ == kFramework) AddFrameworkFlags(flags);
  if (role_ != kFramework) AddDaemonFlags(flags);
  if (role_ != kAgent) AddReplicaFlags(flags);
  flags
      ->Add(&audit_log_, "audit_log",
            "Appends a line of JSON to this file for each change and each "
            "refusal. Without it, the lines go to the program's log.")
      .Path();
  flags
      ->Add(&allowed_origins_, "http_allowed_origins",
            "Further sites whose pages may make changes through a browser, "
            "such as the public address of a load balancer: "
            "https://host[:port],...")
      .ValueName("ORIGINS")
      .Check(CheckOrigins);
  flags
      ->Add(&trusted_networks_, "trusted_networks",
            absl::StrCat(
                "Public addresses that may do whatever needs no login, as "
                "203.0.113.0/24,198.51.100.7. Until every caller must log in, "
                "the port serves only these, the private ranges and the "
                "cluster's hosts. ",
                role_ == kMaster
                    ? "Agents, Marathon and Chronos follow the leader's value."
                    : "The leading master's value applies too."))
      .ValueName("NETWORKS")
      .Check([](const std::string& list) {
        return auth::ParseNetworks(list).status();
      });
}

void SecurityFlags::AddDaemonFlags(flags::FlagSet* flags) {
  flags
      ->Add(&acls_, "acls",
            "Access control lists in the JSON format of Mesos, or a file with "
            "them. The file is reloaded when it changes.")
      .FileOrText()
      .Check(ParsesWith(auth::Acls::Parse));
  flags->Add(&http_readonly_, "authenticate_http_readonly",
             "Requires HTTP Basic authentication for requests that read.");
  auto readwrite = flags->Add(
      &http_readwrite_, "authenticate_http_readwrite",
      "Requires HTTP Basic authentication for requests that make changes, and "
      "for /api/v1.");
  if (role_ == kMaster) readwrite.Alias("authenticate_http");
}

void SecurityFlags::AddMasterFlags(flags::FlagSet* flags) {
  AddSource(flags, &credentials_, "credentials", auth::CredentialStore::Parse,
            "The principals and secrets of operators, frameworks and agents. "
            "The file is reloaded when it changes.");
  flags
      ->Add(&secrets_key_, "secrets_key",
            "The keys that encrypt the secrets of `mesos secret`, one on each "
            "line; the same file on all masters. The first key encrypts and "
            "all decrypt. The file is reloaded when it changes.")
      .FileName();
  flags
      ->Add(&rights_, "rights",
            "The file of teams that Marathon and Chronos have. It lets members "
            "see and enter their team's tasks and manage its secrets. The file "
            "is reloaded when it changes.")
      .Path();
  flags->Add(&http_frameworks_, "authenticate_http_frameworks",
             "Requires frameworks to authenticate.");
  flags
      ->Add(&frameworks_, "authenticate_frameworks",
            "The same as --authenticate_http_frameworks. Either applies to v0 "
            "drivers too.")
      .Alias("authenticate");
  flags
      ->Add(&agents_, "authenticate_agents", "Requires agents to authenticate.")
      .Alias("authenticate_slaves");
}

void SecurityFlags::AddAgentFlags(flags::FlagSet* flags) {
  AddSource(flags, &credential_, "credential", auth::ParseCredential,
            "The principal and secret of this agent. The master must know them "
            "too. The file is reloaded when it changes.");
  AddSource(flags, &credentials_, "http_credentials",
            auth::CredentialStore::Parse,
            "The principals and secrets of HTTP clients. With --credential and "
            "--acls that are not permissive, the masters' tickets replace it. "
            "The file is reloaded when it changes.");
  flags->Add(&executors_, "authenticate_http_executors",
             "Requires executors to present the token that they were started "
             "with.");
  flags
      ->Add(&token_key_, "jwt_secret_key",
            "The key that signs executor tokens. Without it, the agent keeps a "
            "random key in --work_dir.")
      .FileName()
      .Alias("executor_secret_key");
}

void SecurityFlags::AddFrameworkFlags(flags::FlagSet* flags) {
  flags
      ->Add(&credentials_, "http_credentials",
            "Requires HTTP Basic authentication for every route but /ping. The "
            "value is user:password, or a file like the master's "
            "--credentials, which is reloaded when it changes.")
      .FileOrText()
      .Redact(HideText)
      .FallbackVariable("MESOSPHERE_HTTP_CREDENTIALS")
      .Check(ParsesWith(auth::CredentialStore::Parse, /*takes_pair=*/true));
  flags->Add(&mesos_authentication_, "mesos_authentication",
             "Refuses to start without a secret for the master. A secret is "
             "used with or without this flag.");
  flags
      ->Add(&secret_, "mesos_authentication_secret",
            "The secret of --mesos_authentication_principal. Other users can "
            "see a command line, so prefer the file.")
      .Secret();
  flags
      ->Add(&secret_file_, "mesos_authentication_secret_file",
            "A file with the secret of --mesos_authentication_principal. It is "
            "reloaded when it changes.")
      .FileName();
}

void SecurityFlags::AddReplicaFlags(flags::FlagSet* flags) {
  AddSource(flags, &replica_credential_, "replica_credential", ParseReplicas,
            "The credential that all replicas of the log share. Of several "
            "entries, the first is presented and all are accepted. The file is "
            "reloaded when it changes.");
  flags->Add(&replicas_, "authenticate_replicas",
             "Refuses replicas and mesos-log unless they have "
             "--replica_credential. It is on by default if any other "
             "authentication is.");
}

absl::Status SecurityFlags::ReadFrameworkSecret(const Facts& facts,
                                                Config* config) const {
  if (!secret_ && !secret_file_ && !mesos_authentication_) {
    return absl::OkStatus();
  }
  if (facts.principal.empty() ||
      secret_.has_value() == secret_file_.has_value()) {
    return absl::InvalidArgumentError(
        "authentication with the master needs "
        "--mesos_authentication_principal, and one of "
        "--mesos_authentication_secret_file and --mesos_authentication_secret");
  }
  config->principal = facts.principal;
  config->credential = Source{secret_.value_or("")};
  absl::Status status = Read(secret_file_, &config->credential);
  status.Update(
      auth::ParseSecret(facts.principal, config->credential->text).status());
  return Blame(secret_ ? "--mesos_authentication_secret"
                       : "--mesos_authentication_secret_file",
               status);
}

absl::Status SecurityFlags::CheckComplete(const Facts& facts,
                                          const Config& config) const {
  const bool takes_tickets =
      role_ == kAgent && config.credential && DeniesByDefault(config);
  if (!config.credentials && !takes_tickets &&
      (config.http_readonly || config.http_readwrite || config.frameworks ||
       config.agents)) {
    return absl::InvalidArgumentError(
        absl::StrCat("authentication is on, but no client can pass it: add ",
                     role_ == kMaster ? "--credentials" : "--http_credentials",
                     "=FILE; `mesos security init` writes such a file"));
  }
  if (config.replicas && facts.has_peers && !config.replica_credential) {
    return absl::InvalidArgumentError(
        "authentication is on, so the replicas of the log must authenticate "
        "too: give all of them the same --replica_credential=FILE, or add "
        "--no-authenticate_replicas to let anyone join and rewrite the log");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const Config>> SecurityFlags::ToConfig(
    const Facts& facts) const {
  Config config;
  absl::Status status = Read(credentials_, &config.credentials);
  status.Update(Read(acls_, &config.acls));
  status.Update(Read(credential_, &config.credential));
  status.Update(Read(replica_credential_, &config.replica_credential));
  status.Update(Blame("--rights", ReadRights(rights_, &config)));
  status.Update(ReadFrameworkSecret(facts, &config));
  status.Update(Blame("--secrets_key", ReadSecretsKey(secrets_key_, &config)));
  if (!status.ok()) return status;
  const bool guards_all = role_ == kFramework && config.credentials;
  config.http_readonly = http_readonly_ || guards_all;
  config.http_readwrite = http_readwrite_ || guards_all;
  config.frameworks = frameworks_ || http_frameworks_;
  config.executors = executors_;
  config.agents = agents_;
  config.replicas =
      role_ != kAgent && replicas_.value_or(config.authenticates());
  config.audit_log = audit_log_.value_or("");
  config.allowed_origins = flags::SplitList(allowed_origins_.value_or(""));
  ASSIGN_OR_RETURN(config.trusted_networks,
                   auth::ParseNetworks(trusted_networks_.value_or("")));
  status = CheckComplete(facts, config);
  if (status.ok() && !facts.dry_run && !config.audit_log.empty()) {
    status = Blame("--audit_log", CreateIfMissing(config.audit_log));
  }
  if (!status.ok()) return status;
  // Executors always get a token, so that authentication can be switched on
  // later without restarting them.
  if (token_key_ || (role_ == kAgent && !facts.dry_run)) {
    absl::StatusOr<std::string> key =
        token_key_ ? ReadKey(*token_key_)
                   : ReadOrCreateKey(facts.work_dir + kTokenKeyFile);
    if (!key.ok()) {
      return Blame(token_key_ ? "--jwt_secret_key" : "--work_dir",
                   key.status());
    }
    config.token_key = *std::move(key);
  }
  return std::make_shared<const Config>(std::move(config));
}

void SecurityFlags::AddWarnings(const Config& config, const io::Endpoint& bind,
                                bool has_tls,
                                std::vector<std::string>* warnings) const {
  WarnIfReadable(config.credentials, warnings);
  WarnIfReadable(config.credential, warnings);
  WarnIfReadable(config.replica_credential, warnings);
  WarnIfReadable(config.secrets_key, warnings);
  const auto warn = [warnings](bool condition, const char* text) {
    if (condition) warnings->emplace_back(text);
  };
  warn(acls_ == "", "--acls is empty, so everything is allowed");
  warn(config.acls && !config.authenticates(),
       "--acls is set without authentication: HTTP clients are anonymous, and "
       "a framework can claim any principal");
  if (!config.authenticates()) return;
  warn(!has_tls && !absl::StartsWith(bind.ip, "127.") && config.credentials,
       "passwords cross the network in clear; add --ssl_enabled");
  warn(!config.http_readonly,
       "anyone can read the state and the files; add "
       "--authenticate_http_readonly");
  warn(!config.http_readwrite,
       "anyone can make changes; add --authenticate_http_readwrite");
  warn(role_ == kMaster && !config.frameworks,
       "anyone can run tasks; add --authenticate_http_frameworks");
  warn(role_ == kMaster && !config.agents,
       "any machine can register as an agent; add --authenticate_agents");
  warn(role_ == kAgent && !config.executors,
       "anyone can act as an executor; add --authenticate_http_executors");
  warn(role_ != kAgent && !config.replicas,
       "anyone can join the replicated log; remove --no-authenticate_replicas");
}

}  // namespace quorate::prod
