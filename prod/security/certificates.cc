#include "prod/security/certificates.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "io/status_macros.h"
#include "prod/security/secret_files.h"

namespace quorate::prod {
namespace {

template <typename T, auto kFree>
using Owned = std::unique_ptr<T, decltype([](T* object) { kFree(object); })>;
using Bio = Owned<BIO, BIO_free>;
using Certificate = Owned<X509, X509_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Extensions = std::vector<std::pair<int, std::string>>;

constexpr int kSerialBits = 127;
// A certificate is valid at once on machines whose clocks are behind.
constexpr int kBackdateSeconds = 3600;
constexpr size_t kMaxCommonNameBytes = 64;
constexpr size_t kMaxNameBytes = 240;  // It becomes a file name too.
constexpr size_t kMaxLabelBytes = 63;

absl::Status Failure(absl::string_view action) {
  const char* reason = ERR_reason_error_string(ERR_get_error());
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

// Without an issuer, the certificate is self-signed.
absl::StatusOr<Identity> Issue(X509* issuer, EVP_PKEY* issuer_key,
                               const std::string& unit, const std::string& name,
                               int days, const Extensions& extensions) {
  const Key key(EVP_EC_gen("P-256"));
  const Certificate owned(X509_new());
  const Owned<BIGNUM, BN_free> serial(BN_new());
  const Bio certificate_text(BIO_new(BIO_s_mem()));
  const Bio key_text(BIO_new(BIO_s_mem()));
  X509* const certificate = owned.get();
  if (issuer == nullptr) {
    issuer = certificate;
    issuer_key = key.get();
  }
  const bool made =
      key && owned && serial && certificate_text && key_text &&
      X509_set_version(certificate, X509_VERSION_3) &&
      BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) &&
      X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdateSeconds) &&
      X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nullptr) &&
      AddName(certificate, "OU", unit) &&
      AddName(certificate, "CN", name.substr(0, kMaxCommonNameBytes)) &&
      X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
      X509_set_pubkey(certificate, key.get()) &&
      AddExtensions(certificate, issuer, extensions) &&
      X509_sign(certificate, issuer_key, EVP_sha256()) > 0 &&
      PEM_write_bio_X509(certificate_text.get(), certificate) &&
      PEM_write_bio_PrivateKey(key_text.get(), key.get(), nullptr, nullptr, 0,
                               nullptr, nullptr);
  if (!made) return Failure("make a certificate");
  return Identity{TextOf(certificate_text.get()), TextOf(key_text.get())};
}

Bio Reader(const std::string& text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

}  // namespace

absl::StatusOr<Identity> MakeAuthority(int days) {
  // Two authorities in one trust file must have different names.
  return Issue(nullptr, nullptr, "Mesos",
               absl::StrCat("Cluster CA ", NewSecret().substr(0, 8)), days,
               {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                {NID_key_usage, "critical,keyCertSign,cRLSign"},
                {NID_subject_key_identifier, "hash"}});
}

absl::Status CheckHostName(const std::string& name) {
  const auto is_label = [](absl::string_view label) {
    return !label.empty() && label.size() <= kMaxLabelBytes &&
           label.front() != '-' && std::ranges::all_of(label, [](char c) {
             return absl::ascii_isalnum(c) || c == '-' || c == '_';
           });
  };
  const std::vector<absl::string_view> labels = absl::StrSplit(name, '.');
  const bool numeric = name.find_first_not_of("0123456789.") == name.npos;
  if (numeric ? IsIp(name)
              : name.size() <= kMaxNameBytes &&
                    std::ranges::all_of(labels, is_label)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", flags::Printable(name),
                   "' is not a host name or an IPv4 address without a port"));
}

absl::StatusOr<Identity> MakeHostIdentity(const Identity& authority,
                                          const std::string& unit,
                                          const std::vector<std::string>& names,
                                          int days) {
  std::vector<std::string> alternatives;
  for (const std::string& name : names) {
    RETURN_IF_ERROR(CheckHostName(name));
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
  return Issue(issuer.get(), key.get(), unit, names.front(), days,
               {{NID_basic_constraints, "critical,CA:FALSE"},
                {NID_key_usage, "critical,digitalSignature"},
                {NID_ext_key_usage, "serverAuth,clientAuth"},
                {NID_subject_key_identifier, "hash"},
                {NID_authority_key_identifier, "keyid"},
                {NID_subject_alt_name, absl::StrJoin(alternatives, ",")}});
}

}  // namespace quorate::prod
