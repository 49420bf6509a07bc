#include "prod/platform/tls/context.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

using Bio = std::unique_ptr<BIO, OpenSslDeleter<BIO_free>>;

// For TLS 1.2: forward secrecy and authenticated encryption only.
constexpr char kDefaultCiphers[] = "ECDHE+AESGCM:ECDHE+CHACHA20";

absl::Status BadFile(absl::string_view what, const std::string& path) {
  return absl::InvalidArgumentError(absl::StrCat(
      "cannot use ", path, " as ", what, ": ", TakeOpenSslError()));
}

std::string ToPem(X509* certificate) {
  const Bio out(BIO_new(BIO_s_mem()));
  if (certificate == nullptr || !PEM_write_bio_X509(out.get(), certificate)) {
    return "";
  }
  char* data = nullptr;
  const size_t size = BIO_get_mem_data(out.get(), &data);
  return {data, size};
}

// The agent has written the file before it sends its certificate.
int VerifyPinned(X509_STORE_CTX* store, void* path) {
  const auto pinned = ReadSmallFile(*static_cast<const std::string*>(path));
  const std::string presented = ToPem(X509_STORE_CTX_get0_cert(store));
  if (pinned.ok() && !presented.empty() &&
      absl::StrContains(*pinned, presented)) {
    return 1;
  }
  X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_UNTRUSTED);
  return 0;
}

absl::Status SetProtocol(const TlsOptions& options, SSL_CTX* context) {
  if (!options.tls_1_2 && !options.tls_1_3) {
    return absl::InvalidArgumentError(
        "TLS 1.2 and 1.3 are both disabled; enable one of them");
  }
  SSL_CTX_set_min_proto_version(
      context, options.tls_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(
      context, options.tls_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION);
  // Without resumption, every connection is verified against the current files.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  const char* ciphers =
      options.ciphers.empty() ? kDefaultCiphers : options.ciphers.c_str();
  if (!SSL_CTX_set_cipher_list(context, ciphers)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--ssl_ciphers selects no cipher; try it with `openssl ciphers`: ",
        TakeOpenSslError()));
  }
  if (!options.curves.empty() && options.curves != "auto" &&
      !SSL_CTX_set1_groups_list(context, options.curves.c_str())) {
    ERR_clear_error();
    return absl::InvalidArgumentError(
        "--ssl_ecdh_curves has an unknown curve; write it like X25519:P-256");
  }
  return absl::OkStatus();
}

absl::Status LoadPkcs12(PKCS12* store, const TlsOptions& options,
                        SSL_CTX* context) {
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* chain = nullptr;
  const bool loaded =
      PKCS12_parse(store, options.password.c_str(), &key, &certificate,
                   &chain) &&
      key != nullptr && certificate != nullptr &&
      SSL_CTX_use_cert_and_key(context, certificate, key, chain, 1);
  EVP_PKEY_free(key);
  X509_free(certificate);
  sk_X509_pop_free(chain, X509_free);
  return loaded
             ? absl::OkStatus()
             : BadFile("a keystore (is the password right?)", options.keystore);
}

absl::Status LoadPem(const std::string& cert_file, const std::string& key_file,
                     SSL_CTX* context) {
  if (!SSL_CTX_use_certificate_chain_file(context, cert_file.c_str())) {
    return BadFile("a PEM certificate", cert_file);
  }
  if (!SSL_CTX_use_PrivateKey_file(context, key_file.c_str(),
                                   SSL_FILETYPE_PEM) ||
      !SSL_CTX_check_private_key(context)) {
    return BadFile(absl::StrCat("the PEM key of ", cert_file), key_file);
  }
  return absl::OkStatus();
}

absl::Status LoadIdentity(const TlsOptions& options, SSL_CTX* context) {
  // Even an empty password keeps OpenSSL from prompting for one.
  SSL_CTX_set_default_passwd_cb_userdata(
      context, const_cast<char*>(options.password.c_str()));
  if (options.keystore.empty()) {
    if (options.cert_file.empty() != options.key_file.empty()) {
      return absl::InvalidArgumentError(
          "--ssl_cert_file and --ssl_key_file go together; set both");
    }
    if (options.cert_file.empty()) return absl::OkStatus();
    return LoadPem(options.cert_file, options.key_file, context);
  }
  const auto bytes = ReadSmallFile(options.keystore);
  if (!bytes.ok()) return absl::InvalidArgumentError(bytes.status().message());
  if (absl::StartsWith(*bytes, "\xfe\xed\xfe\xed")) {
    return absl::InvalidArgumentError(absl::StrCat(
        options.keystore,
        " is in Java's JKS format; convert it with `keytool -importkeystore "
        "-deststoretype PKCS12`"));
  }
  const Bio in(BIO_new_mem_buf(bytes->data(), static_cast<int>(bytes->size())));
  const std::unique_ptr<PKCS12, OpenSslDeleter<PKCS12_free>> store(
      d2i_PKCS12_bio(in.get(), nullptr));
  if (store != nullptr) return LoadPkcs12(store.get(), options, context);
  ERR_clear_error();
  return LoadPem(options.keystore, options.keystore, context);
}

absl::Status LoadAuthorities(const TlsOptions& options, SSL_CTX* context) {
  SSL_CTX_set_verify_depth(context, options.verify_depth);
  if (!options.has_own_ca()) {
    if (options.require_client_cert || options.require_link_cert) {
      return absl::InvalidArgumentError(
          "requiring certificates needs --ssl_ca_file or --ssl_ca_dir; "
          "otherwise any public certificate would do");
    }
    if (options.verify_server_cert) SSL_CTX_set_default_verify_paths(context);
    return absl::OkStatus();
  }
  if (!options.ca_file.empty() &&
      !SSL_CTX_load_verify_file(context, options.ca_file.c_str())) {
    return BadFile("PEM certificates of authorities", options.ca_file);
  }
  if (options.ca_dir.empty()) return absl::OkStatus();
  if (access((options.ca_dir + "/.").c_str(), X_OK) != 0) {
    return absl::InvalidArgumentError(
        ErrnoStatus(errno, "--ssl_ca_dir=" + options.ca_dir).message());
  }
  return SSL_CTX_load_verify_dir(context, options.ca_dir.c_str())
             ? absl::OkStatus()
             : BadFile("a directory of authorities", options.ca_dir);
}

io::WallTime CertificateTime(const ASN1_TIME* time) {
  // WallTime ends in 2262, and 9999 is the usual year for "never".
  constexpr time_t kLatest = 9'000'000'000;
  std::tm parts = {};
  ASN1_TIME_to_tm(time, &parts);
  return io::WallTime(
      std::chrono::seconds(std::clamp<time_t>(timegm(&parts), 0, kLatest)));
}

// Follows the chain up to the authority, as a peer with the same authorities
// does. A bundle may also hold expired authorities that do not matter.
std::optional<io::CertificateExpiry> FindFirstExpiry(const TlsOptions& options,
                                                     SSL_CTX* context) {
  X509* const own = SSL_CTX_get0_certificate(context);
  if (own == nullptr) return std::nullopt;
  io::CertificateExpiry first{
      CertificateTime(X509_get0_notAfter(own)),
      absl::StrCat("the TLS certificate ", options.keystore.empty()
                                               ? options.cert_file
                                               : options.keystore),
      CertificateTime(X509_get0_notBefore(own))};
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(context, &intermediates);
  const std::unique_ptr<X509_STORE_CTX, OpenSslDeleter<X509_STORE_CTX_free>>
      verifier(X509_STORE_CTX_new());
  if (X509_STORE_CTX_init(verifier.get(), SSL_CTX_get_cert_store(context), own,
                          intermediates)) {
    // Even a failure leaves the chain as far as it could be built.
    X509_verify_cert(verifier.get());
    STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(verifier.get());
    for (int i = 1; i < sk_X509_num(chain); ++i) {
      const X509* const issuer = sk_X509_value(chain, i);
      const io::WallTime end = CertificateTime(X509_get0_notAfter(issuer));
      if (end >= first.time) continue;
      first = {
          end,
          absl::StrCat("the certificate of the authority ", SubjectOf(issuer)),
          CertificateTime(X509_get0_notBefore(issuer))};
    }
  }
  ERR_clear_error();
  return first;
}

absl::Status WritePublicFile(const std::string& path, absl::string_view text) {
  const std::string temporary = path + ".new";
  const UniqueFd file(
      open(temporary.c_str(),
           O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644));
  if (!file || fchmod(file.get(), 0644) != 0 ||
      write(file.get(), text.data(), text.size()) !=
          static_cast<ssize_t>(text.size()) ||
      rename(temporary.c_str(), path.c_str()) != 0) {
    return ErrnoStatus(errno, absl::StrCat("cannot write ", path));
  }
  return absl::OkStatus();
}

}  // namespace

std::string TakeOpenSslError() {
  const auto error = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(error)) return std::strerror(ERR_GET_REASON(error));
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "unknown error" : reason;
}

std::string SubjectOf(const X509* certificate) {
  const std::unique_ptr<BIO, OpenSslDeleter<BIO_free>> out(
      BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0,
                     XN_FLAG_RFC2253);
  char* data = nullptr;
  const size_t size = BIO_get_mem_data(out.get(), &data);
  return {data, size};
}

TlsContext::TlsContext(TlsOptions options) : options_(std::move(options)) {}

absl::Status TlsContext::Load() {
  versions_ = FileVersions();
  SslContext context(SSL_CTX_new(TLS_method()));
  if (context == nullptr) return absl::InternalError(TakeOpenSslError());
  absl::Status status = SetProtocol(options_, context.get());
  if (!options_.pinned_certificate.empty()) {
    SSL_CTX_set_cert_verify_callback(
        context.get(), VerifyPinned,
        const_cast<std::string*>(&options_.pinned_certificate));
  } else {
    if (status.ok()) status = LoadIdentity(options_, context.get());
    if (status.ok()) status = LoadAuthorities(options_, context.get());
  }
  if (!status.ok()) return status;
  context_ = std::move(context);
  expiry_ = FindFirstExpiry(options_, context_.get());
  X509* const certificate = SSL_CTX_get0_certificate(context_.get());
  if (std::string pem = ToPem(certificate); pem != certificate_) {
    previous_certificate_ = std::exchange(certificate_, std::move(pem));
  }
  return absl::OkStatus();
}

absl::Status TlsContext::Publish() {
  if (X509* certificate = SSL_CTX_get0_certificate(context_.get())) {
    // The process starts anyway, since the clock may be what is wrong.
    LOG_IF(WARNING, X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0)
        << "this process's TLS certificate is not valid yet; check the clock";
  }
  if (options_.published_certificate.empty()) return absl::OkStatus();
  return WritePublicFile(options_.published_certificate,
                         certificate_ + previous_certificate_);
}

absl::StatusOr<Ssl> TlsContext::NewSession() {
  if (context_ != nullptr) {
    Refresh();
  } else {
    RETURN_IF_ERROR(Load());
  }
  Ssl ssl(SSL_new(context_.get()));
  if (ssl == nullptr) return absl::InternalError(TakeOpenSslError());
  return ssl;
}

std::optional<io::CertificateExpiry> TlsContext::FirstExpiry() {
  if (context_ != nullptr) Refresh();
  return expiry_;
}

std::string TlsContext::FileVersions() const {
  std::string versions;
  for (const std::string* path :
       {&options_.cert_file, &options_.key_file, &options_.keystore,
        &options_.ca_file, &options_.ca_dir}) {
    struct stat file = {};
    if (path->empty() || stat(path->c_str(), &file) != 0) continue;
    absl::StrAppend(&versions, file.st_ino, ",", file.st_size, ",",
                    file.st_ctim.tv_sec, ".", file.st_ctim.tv_nsec, ";");
  }
  return versions;
}

// A few calls of stat cost little beside a handshake, and need neither a timer
// nor a signal.
void TlsContext::Refresh() {
  const std::string& published = options_.published_certificate;
  if (FileVersions() != versions_) {
    if (const absl::Status loaded = Load(); !loaded.ok()) {
      LOG(ERROR) << "keeping the previous TLS certificates: "
                 << loaded.message();
      return;
    }
    LOG(INFO) << "reloaded the TLS certificates";
  } else if (published.empty() || access(published.c_str(), F_OK) == 0) {
    return;
  }
  if (const absl::Status status = Publish(); !status.ok()) {
    LOG(ERROR) << "executors cannot verify this agent: " << status.message();
    // Without the stale file, the next connection tries again.
    unlink(published.c_str());
  }
}

}  // namespace quorate::prod
