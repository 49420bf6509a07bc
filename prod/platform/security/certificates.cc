#include "prod/platform/security/certificates.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/security/founding/host_names.h"
#include "io/status_macros.h"
#include "prod/platform/security/aes_gcm.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
namespace {

template <typename T, auto kFree>
using Owned = std::unique_ptr<T, decltype([](T* object) { kFree(object); })>;
using Bio = Owned<BIO, BIO_free>;
using Certificate = Owned<X509, X509_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using SigningRequest = Owned<X509_REQ, X509_REQ_free>;
using Extensions = std::vector<std::pair<int, std::string>>;

constexpr int kSerialBits = 127;
constexpr size_t kMaxCommonNameBytes = 64;

absl::Status Failure(absl::string_view action) {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  return absl::InternalError(
      absl::StrCat("cannot ", action, ": ", reason ? reason : "unknown error"));
}

bool IsIp(const std::string& name) {
  in_addr address = {};
  return inet_pton(AF_INET, name.c_str(), &address) == 1;
}

bool AddName(X509* certificate, const char* field, const std::string& value) {
  return X509_NAME_add_entry_by_txt(
             X509_get_subject_name(certificate), field, MBSTRING_UTF8,
             reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1,
             0) == 1;
}

bool AddExtensions(X509* certificate, X509* issuer,
                   const Extensions& extensions) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  return std::ranges::all_of(extensions, [&](const auto& wanted) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, wanted.first,
                            wanted.second.c_str()));
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  });
}

std::string TextOf(BIO* bio) {
  char* data = nullptr;
  const auto size = BIO_get_mem_data(bio, &data);
  return std::string(data, static_cast<size_t>(size));
}

time_t UnixTime(io::WallTime time) {
  return time.time_since_epoch() / std::chrono::seconds(1);
}

hosts::Validity DaysFromNow(int days) {
  const io::WallTime now{std::chrono::seconds(std::time(nullptr))};
  // Nothing renews these, and this host's clock may be ahead by any amount.
  const io::WallTime long_ago{std::chrono::years(30)};  // The year 2000.
  return {std::min(long_ago, now), now + std::chrono::days(days)};
}

// Without an issuer, the certificate is self-signed.
absl::StatusOr<std::string> Issue(X509* issuer, EVP_PKEY* issuer_key,
                                  EVP_PKEY* key, const std::string& unit,
                                  const std::string& name,
                                  const hosts::Validity& validity,
                                  const Extensions& extensions) {
  const Certificate owned(X509_new());
  const Owned<BIGNUM, BN_free> serial(BN_new());
  const Bio text(BIO_new(BIO_s_mem()));
  X509* const certificate = owned.get();
  if (issuer == nullptr) {
    issuer = certificate;
    issuer_key = key;
  }
  const bool made =
      key && owned && serial && text &&
      X509_set_version(certificate, X509_VERSION_3) &&
      BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) &&
      ASN1_TIME_set(X509_getm_notBefore(certificate),
                    UnixTime(validity.begin)) &&
      ASN1_TIME_set(X509_getm_notAfter(certificate), UnixTime(validity.end)) &&
      AddName(certificate, "OU", unit) &&
      AddName(certificate, "CN", name.substr(0, kMaxCommonNameBytes)) &&
      X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
      X509_set_pubkey(certificate, key) &&
      AddExtensions(certificate, issuer, extensions) &&
      X509_sign(certificate, issuer_key, EVP_sha256()) > 0 &&
      PEM_write_bio_X509(text.get(), certificate);
  if (!made) return Failure("make a certificate");
  return TextOf(text.get());
}

absl::StatusOr<std::string> KeyText(EVP_PKEY* key) {
  const Bio text(BIO_new(BIO_s_mem()));
  if (!key || !text ||
      !PEM_write_bio_PrivateKey(text.get(), key, nullptr, nullptr, 0, nullptr,
                                nullptr)) {
    return Failure("make a key");
  }
  return TextOf(text.get());
}

absl::StatusOr<hosts::CertifiedKey> WithKey(
    EVP_PKEY* key, const absl::StatusOr<std::string>& certificate) {
  if (!certificate.ok()) return certificate.status();
  ASSIGN_OR_RETURN(const std::string text, KeyText(key));
  return hosts::CertifiedKey{*certificate, text};
}

Bio Reader(const std::string& text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

absl::StatusOr<std::string> CertifyHost(const hosts::Authority& authority,
                                        EVP_PKEY* host_key,
                                        const std::string& unit,
                                        const std::vector<std::string>& names,
                                        const hosts::Validity& validity) {
  std::vector<std::string> alternatives;
  for (const std::string& name : names) {
    RETURN_IF_ERROR(founding::CheckHostName(name));
    alternatives.push_back(absl::StrCat(IsIp(name) ? "IP:" : "DNS:", name));
  }
  // An empty password keeps OpenSSL from asking for one at the terminal.
  char password[] = "";
  const Certificate issuer(PEM_read_bio_X509(
      Reader(authority.certificate).get(), nullptr, nullptr, password));
  const Key key(PEM_read_bio_PrivateKey(Reader(authority.key).get(), nullptr,
                                        nullptr, password));
  if (!issuer || !key || X509_check_private_key(issuer.get(), key.get()) != 1) {
    return Failure("use the authority's certificate and key");
  }
  return Issue(issuer.get(), key.get(), host_key, unit, names.front(), validity,
               {{NID_basic_constraints, "critical,CA:FALSE"},
                {NID_key_usage, "critical,digitalSignature"},
                {NID_ext_key_usage, "serverAuth,clientAuth"},
                {NID_subject_key_identifier, "hash"},
                {NID_authority_key_identifier, "keyid"},
                {NID_subject_alt_name, absl::StrJoin(alternatives, ",")}});
}

io::WallTime WallTimeOf(const ASN1_TIME* time) {
  constexpr time_t kLatest = 9'000'000'000;  // WallTime ends in 2262.
  std::tm parts = {};
  ASN1_TIME_to_tm(time, &parts);
  return io::WallTime(
      std::chrono::seconds(std::clamp<time_t>(timegm(&parts), 0, kLatest)));
}

// Returns `current` with another key, signed by `signer`. A link between two
// authorities of the same name does not count toward the limit on the length of
// a path, which is zero (RFC 5280, 4.2.1.9).
absl::StatusOr<std::string> WithSubjectKey(X509* current, EVP_PKEY* key,
                                           EVP_PKEY* signer) {
  const Certificate owned(X509_dup(current));
  const Owned<BIGNUM, BN_free> serial(BN_new());
  const Bio text(BIO_new(BIO_s_mem()));
  X509* const next = owned.get();
  if (!owned || !serial || !text) return Failure("make an authority");
  for (const int id :
       {NID_subject_key_identifier, NID_authority_key_identifier})
    X509_EXTENSION_free(
        X509_delete_ext(next, X509_get_ext_by_NID(next, id, -1)));
  const bool made =
      BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(next)) &&
      X509_set_pubkey(next, key) &&
      AddExtensions(next, signer == key ? next : current,
                    {{NID_subject_key_identifier, "hash"},
                     {NID_authority_key_identifier, "keyid:always"}}) &&
      X509_sign(next, signer, EVP_sha256()) > 0 &&
      PEM_write_bio_X509(text.get(), next);
  if (!made) return Failure("make an authority");
  return TextOf(text.get());
}

// Derives an AES key by ECDH.
absl::StatusOr<std::string> AgreeOnKey(const std::string& private_key,
                                       const std::string& peer_request) {
  char password[] = "";
  const Key own(PEM_read_bio_PrivateKey(Reader(private_key).get(), nullptr,
                                        nullptr, password));
  const SigningRequest peer(PEM_read_bio_X509_REQ(Reader(peer_request).get(),
                                                  nullptr, nullptr, password));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      own ? EVP_PKEY_CTX_new(own.get(), nullptr) : nullptr);
  std::string secret(auth::Cipher::kKeyBytes, '\0');
  size_t size = secret.size();
  if (!context || !peer || EVP_PKEY_derive_init(context.get()) <= 0 ||
      EVP_PKEY_derive_set_peer(context.get(),
                               X509_REQ_get0_pubkey(peer.get())) <= 0 ||
      EVP_PKEY_derive(context.get(),
                      reinterpret_cast<unsigned char*>(secret.data()),
                      &size) <= 0) {
    return Failure("use a host's key");
  }
  return crypto::HmacSha256(secret, "envelope");
}

// Each envelope has a key of its own, so all may have the same nonce.
constexpr char kEnvelopeNonce[auth::Cipher::kNonceBytes + 1] = "000000000000";

absl::StatusOr<hosts::CertifiedKey> MakeAuthority(int days) {
  const Key key(EVP_EC_gen("P-256"));
  // Two authorities in one trust file must have different names.
  return WithKey(key.get(),
                 Issue(nullptr, nullptr, key.get(), "Mesos",
                       absl::StrCat("Cluster CA ", NewSecret().substr(0, 8)),
                       DaysFromNow(days),
                       {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                        {NID_key_usage, "critical,keyCertSign,cRLSign"},
                        {NID_subject_key_identifier, "hash"}}));
}

absl::StatusOr<hosts::CertifiedKey> MakeHostIdentity(
    const hosts::CertifiedKey& authority, const std::string& unit,
    const std::vector<std::string>& names, int days) {
  const Key key(EVP_EC_gen("P-256"));
  return WithKey(key.get(),
                 CertifyHost({authority.certificate, authority.key}, key.get(),
                             unit, names, DaysFromNow(days)));
}

class X509Pki final : public hosts::Pki {
 public:
  absl::StatusOr<hosts::Authority> NewAuthority(int days) const override {
    return MakeAuthority(days);
  }

  absl::StatusOr<hosts::CertifiedKey> NewCertifiedKey(
      const hosts::Authority& authority, const std::string& unit,
      const std::vector<std::string>& names, int days) const override {
    return MakeHostIdentity(authority, unit, names, days);
  }

  absl::StatusOr<Key> NewKey() const override {
    const prod::Key key(EVP_EC_gen("P-256"));
    ASSIGN_OR_RETURN(const std::string key_text, KeyText(key.get()));
    const SigningRequest request(X509_REQ_new());
    const Bio text(BIO_new(BIO_s_mem()));
    if (!request || !text || !X509_REQ_set_pubkey(request.get(), key.get()) ||
        X509_REQ_sign(request.get(), key.get(), EVP_sha256()) <= 0 ||
        !PEM_write_bio_X509_REQ(text.get(), request.get())) {
      return Failure("make a signing request");
    }
    return Key{key_text, TextOf(text.get())};
  }

  absl::StatusOr<std::string> Sign(
      const hosts::Authority& authority, const std::string& signing_request,
      const std::vector<std::string>& names,
      const hosts::Validity& validity) const override {
    char password[] = "";
    const SigningRequest request(PEM_read_bio_X509_REQ(
        Reader(signing_request).get(), nullptr, nullptr, password));
    EVP_PKEY* const key =
        request ? X509_REQ_get0_pubkey(request.get()) : nullptr;
    if (key == nullptr || X509_REQ_verify(request.get(), key) != 1) {
      ERR_clear_error();
      return absl::InvalidArgumentError(
          "the signing request must be in PEM, and signed with its own key");
    }
    return CertifyHost(authority, key, "host", names, validity);
  }

  absl::StatusOr<hosts::Validity> ValidityOf(
      const std::string& text) const override {
    char password[] = "";
    const Certificate certificate(
        PEM_read_bio_X509(Reader(text).get(), nullptr, nullptr, password));
    if (!certificate) return Failure("read a certificate");
    return hosts::Validity{WallTimeOf(X509_get0_notBefore(certificate.get())),
                           WallTimeOf(X509_get0_notAfter(certificate.get()))};
  }

  absl::StatusOr<Successor> NewSuccessor(const hosts::Authority& current,
                                         io::Random&) const override {
    char password[] = "";
    const Certificate old(PEM_read_bio_X509(Reader(current.certificate).get(),
                                            nullptr, nullptr, password));
    const prod::Key old_key(PEM_read_bio_PrivateKey(
        Reader(current.key).get(), nullptr, nullptr, password));
    const prod::Key key(EVP_EC_gen("P-256"));
    if (!old || !old_key || !key ||
        X509_check_private_key(old.get(), old_key.get()) != 1) {
      return Failure("use the authority's certificate and key");
    }
    const auto next =
        WithKey(key.get(), WithSubjectKey(old.get(), key.get(), key.get()));
    RETURN_IF_ERROR(next.status());
    const auto link = WithSubjectKey(old.get(), key.get(), old_key.get());
    RETURN_IF_ERROR(link.status());
    return Successor{{next->certificate, next->key}, *link};
  }

  // An envelope has the request of a one-time key, a bar, and the ciphertext.
  absl::StatusOr<std::string> Seal(const std::string& signing_request,
                                   const std::string& text) const override {
    const absl::StatusOr<Key> sender = NewKey();
    RETURN_IF_ERROR(sender.status());
    const auto key = AgreeOnKey(sender->private_key, signing_request);
    RETURN_IF_ERROR(key.status());
    return absl::StrCat(
        sender->signing_request, "|",
        AesGcm().Seal({*key, kEnvelopeNonce, sender->signing_request}, text));
  }

  absl::StatusOr<std::string> Unseal(const std::string& private_key,
                                     const std::string& sealed) const override {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(sealed, absl::MaxSplits('|', 1));
    const auto key = AgreeOnKey(private_key, parts.first);
    RETURN_IF_ERROR(key.status());
    const auto text =
        AesGcm().Open({*key, kEnvelopeNonce, parts.first}, parts.second);
    if (text) return *text;
    return absl::DataLossError("this host's key does not decrypt the new keys");
  }
};

}  // namespace

absl::StatusOr<AccountKey> MakeAccountKey() {
  constexpr size_t kCoordinateBytes = 32;
  const Key key(EVP_EC_gen("P-256"));
  const Bio text(BIO_new(BIO_s_mem()));
  std::string point(1 + 2 * kCoordinateBytes, '\0');  // A tag, x and y.
  size_t size = 0;
  if (!key || !text ||
      !PEM_write_bio_PrivateKey_traditional(text.get(), key.get(), nullptr,
                                            nullptr, 0, nullptr, nullptr) ||
      !EVP_PKEY_get_octet_string_param(
          key.get(), OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY,
          reinterpret_cast<unsigned char*>(point.data()), point.size(),
          &size) ||
      size != point.size()) {
    return Failure("make a key");
  }
  const std::string web_key = absl::StrCat(
      R"({"crv":"P-256","kty":"EC","x":")",
      absl::WebSafeBase64Escape(point.substr(1, kCoordinateBytes)),
      R"(","y":")",
      absl::WebSafeBase64Escape(point.substr(1 + kCoordinateBytes)), R"("})");
  return AccountKey{TextOf(text.get()),
                    absl::WebSafeBase64Escape(crypto::Sha256(web_key))};
}

absl::Status CheckServerPem(const std::string& pem, const std::string& name) {
  char password[] = "";
  const Certificate certificate(
      PEM_read_bio_X509(Reader(pem).get(), nullptr, nullptr, password));
  const Key key(
      PEM_read_bio_PrivateKey(Reader(pem).get(), nullptr, nullptr, password));
  if (!certificate || !key ||
      X509_check_private_key(certificate.get(), key.get()) != 1) {
    return Failure("use the certificate and its key");
  }
  if (X509_check_host(certificate.get(), name.data(), name.size(), 0,
                      nullptr) != 1) {
    return absl::InvalidArgumentError("the certificate is not for " + name);
  }
  return absl::OkStatus();
}

const hosts::Pki& OpenSslPki() {
  static const auto& pki = *new X509Pki;
  return pki;
}

}  // namespace quorate::prod
