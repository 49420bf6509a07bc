#include "prod/platform/tls/flags.h"

#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/flags.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "io/status_macros.h"
#include "prod/platform/tls/context.h"

namespace quorate::prod {
namespace {

constexpr char kVariablePrefix[] = "LIBPROCESS_SSL_";
constexpr uint16_t kDefaultHttpsPort = 8443;

// Adds --ssl_NAME with the variable LIBPROCESS_SSL_NAME. Mesos' older name of
// the variable counts if only that one is set.
template <typename T>
auto AddSsl(flags::FlagSet* flags, T* value, const std::string& name,
            std::string help, const std::string& older_name = "") {
  std::string variable = kVariablePrefix + absl::AsciiStrToUpper(name);
  const std::string older = kVariablePrefix + older_name;
  if (!older_name.empty() && std::getenv(variable.c_str()) == nullptr &&
      std::getenv(older.c_str()) != nullptr) {
    variable = older;
  }
  auto added = flags->Add(value, "ssl_" + name, std::move(help));
  added.FallbackVariable(variable);
  return added;
}

// For a setting whose protection the operator would otherwise believe in.
auto OnlyIf(const bool* enabled) {
  return [enabled](bool value) {
    return !value || *enabled
               ? absl::OkStatus()
               : absl::InvalidArgumentError("it needs --ssl_enabled");
  };
}

}  // namespace

void TlsFlags::AddTo(flags::FlagSet* flags) {
  AddSsl(flags, &values_.enabled, "enabled",
         "Uses TLS for all connections to and from other programs of the "
         "cluster. Each --ssl_NAME may also be set as LIBPROCESS_SSL_NAME.")
      .Check([this](bool enabled) {
        return enabled ? CheckEnabled() : absl::OkStatus();
      });
  AddSsl(flags, &values_.support_downgrade, "support_downgrade",
         "Also talks to peers that have no TLS. This gives no protection, and "
         "is meant for moving a running cluster to TLS.");
  AddFiles(flags);
  AddProtocol(flags);
  if (role_ != kClient) AddServer(flags);
  if (role_ == kFramework) AddKeystore(flags);
}

void TlsFlags::AddFiles(flags::FlagSet* flags) {
  AddSsl(flags, &cert_file_, "cert_file",
         "This program's certificate in PEM, followed by any intermediate "
         "ones. The TLS files are read again when they change.")
      .FileName();
  AddSsl(flags, &key_file_, "key_file",
         "The certificate's private key, in PEM and not encrypted.")
      .FileName();
  AddSsl(flags, &ca_file_, "ca_file",
         "The authorities to trust, in PEM. Without it and --ssl_ca_dir, those "
         "of the system are trusted.")
      .FileName();
  AddSsl(flags, &ca_dir_, "ca_dir",
         "A directory of authorities to trust, prepared with `openssl rehash`.")
      .Path();
  AddSsl(flags, &values_.verify_server_cert, "verify_server_cert",
         "Verifies the chain and the host name of each server's certificate.",
         "VERIFY_CERT");
  AddSsl(flags, &values_.verify_depth, "verify_depth",
         "The most intermediate certificates that a chain may have.")
      .Check([](int depth) {
        return depth >= 0 ? absl::OkStatus()
                          : absl::InvalidArgumentError("it is negative");
      });
}

void TlsFlags::AddProtocol(flags::FlagSet* flags) {
  AddSsl(flags, &values_.tls_1_2, "enable_tls_v1_2", "Allows TLS 1.2.");
  AddSsl(flags, &values_.tls_1_3, "enable_tls_v1_3", "Allows TLS 1.3.");
  for (const char* old : {"SSL_V3", "TLS_V1_0", "TLS_V1_1"}) {
    flags->AddUnsupportedVariable(
        {.name = absl::StrCat(kVariablePrefix, "ENABLE_", old),
         .action = flags::Unsupported::kWarn,
         .reason = "only TLS 1.2 and 1.3 are spoken",
         .is_boolean = true,
         .harmless = {"false"}});
  }
  AddSsl(flags, &ciphers_, "ciphers",
         "The ciphers for TLS 1.2, in OpenSSL's syntax. By default they are "
         "ECDHE with AES-GCM or ChaCha20.");
  AddSsl(flags, &curves_, "ecdh_curves",
         "The curves for the key exchange, such as X25519:P-256.",
         "ECDH_CURVE");
}

void TlsFlags::AddServer(flags::FlagSet* flags) {
  AddSsl(flags, &values_.require_client_cert, "require_client_cert",
         "Requires a trusted certificate from every client, browsers included.",
         "REQUIRE_CERT")
      .Check([this, flags](bool required) {
        // Mesos ignores the variable while TLS is off, so hosts may have it
        // set.
        const bool is_variable = absl::StartsWith(
            flags->OriginOf("ssl_require_client_cert"), kVariablePrefix);
        return is_variable ? absl::OkStatus()
                           : OnlyIf(&values_.enabled)(required);
      });
  AddSsl(flags, &values_.require_link_cert, "require_link_cert",
         "Requires a trusted certificate from agents and log replicas, but not "
         "from HTTP clients.")
      .Check(OnlyIf(&values_.enabled));
  if (role_ != kAgent) return;
  AddSsl(flags, &values_.allow_plain_executors, "allow_plain_executors",
         "Serves the executor API without TLS to processes on this machine, "
         "for custom executors and those of an older release.");
}

void TlsFlags::AddKeystore(flags::FlagSet* flags) {
  const auto needs_keystore = [this](const auto&) {
    return keystore_ ? absl::OkStatus()
                     : absl::InvalidArgumentError(
                           "it needs --ssl_keystore_path; with --ssl_enabled, "
                           "--http_port itself serves HTTPS");
  };
  flags
      ->Add(&keystore_, "ssl_keystore_path",
            "A certificate and its key in PKCS #12 or PEM. Serves HTTPS on "
            "--https_port as well.")
      .FileName()
      .Check([this](const std::string&) { return CheckKeystore(); });
  flags->Add(&password_, "ssl_keystore_password", "The keystore's password.")
      .Secret()
      .Check(needs_keystore);
  flags
      ->Add(&truststore_, "ssl_truststore_path",
            "The same as --ssl_ca_file, so it must be in PEM.")
      .FileName();
  flags->Add(&https_port_, "https_port", "Port for HTTPS; 8443 by default.")
      .Check(needs_keystore);
  flags
      ->Add(&https_address_, "https_address",
            "IPv4 address of --https_port; that of --http_port by default.")
      .Check(needs_keystore);
  flags
      ->Add(&disable_http_, "disable_http",
            "Makes --http_port, which the instances use among themselves, "
            "require TLS too.")
      .Check([this, needs_keystore](bool disabled) {
        return !disabled || values_.enabled ? absl::OkStatus()
                                            : needs_keystore(disabled);
      });
}

absl::Status TlsFlags::CheckEnabled() const {
  const TlsOptions options = Options();
  if (role_ != kClient && !options.has_identity()) {
    return absl::InvalidArgumentError(
        "it needs --ssl_cert_file and --ssl_key_file; `mesos security init` "
        "writes them");
  }
  if (disable_http_ && options.support_downgrade) {
    return absl::InvalidArgumentError(
        "--ssl_support_downgrade contradicts --disable_http; remove one");
  }
  return TlsContext(options).Load();
}

absl::Status TlsFlags::CheckKeystore() const {
  if (cert_file_ || key_file_) {
    return absl::InvalidArgumentError(
        "--ssl_cert_file and --ssl_key_file give the certificate too; remove "
        "them or this flag");
  }
  return CheckEnabled();
}

TlsOptions TlsFlags::Options() const {
  TlsOptions options = values_;
  options.cert_file = cert_file_.value_or("");
  options.key_file = key_file_.value_or("");
  options.ca_file = ca_file_.value_or(truststore_.value_or(""));
  options.ca_dir = ca_dir_.value_or("");
  options.ciphers = ciphers_.value_or("");
  options.curves = curves_.value_or("");
  if (!keystore_) return options;
  options.keystore = *keystore_;
  options.password = password_.value_or("");
  options.https_port = {https_address_.value_or(""),
                        https_port_.value_or(kDefaultHttpsPort)};
  if (disable_http_ && !options.enabled) {
    // Marathon's own flags say nothing about the masters, which may be plain.
    options.enabled = options.dial_downgrade = true;
  }
  return options;
}

std::vector<std::string> TlsFlags::WithExpiryWarning(
    std::vector<std::string> warnings) const {
  const TlsOptions options = Options();
  if (!options.enabled && !options.https_port) return warnings;
  TlsContext context(options);
  // Loading the flags has checked the files.
  if (!context.Load().ok()) return warnings;
  const io::WallTime now(std::chrono::system_clock::now().time_since_epoch());
  if (const auto text = monitoring::ExpiryWarning(context.FirstExpiry(), now)) {
    warnings.push_back(absl::StrCat(*text, "; ", monitoring::kExpiryRemedy));
  }
  return warnings;
}

TlsOptions TlsFlags::AgentOptions(
    const std::string& work_dir, uint16_t port,
    std::optional<Variables>* executor_variables) const {
  TlsOptions options = Options();
  options.published_certificate =
      absl::StrCat(work_dir, "/certificate-", port, ".pem");
  if (!*executor_variables) executor_variables->emplace();
  (**executor_variables)[kAgentCertificateVariable] =
      options.published_certificate;
  return options;
}

absl::StatusOr<TlsOptions> TlsOptionsFromEnvironment() {
  flags::Sources sources;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (!absl::StartsWith(*entry, kVariablePrefix)) continue;
    sources.environment.insert(std::pair<std::string, std::string>(
        absl::StrSplit(*entry, absl::MaxSplits('=', 1))));
  }
  if (sources.environment.empty()) return TlsOptions();
  TlsFlags tls(TlsFlags::kClient);
  flags::FlagSet flags({.name = program_invocation_short_name});
  tls.AddTo(&flags);
  RETURN_IF_ERROR(flags.Load(sources));
  return tls.Options();
}

}  // namespace quorate::prod
