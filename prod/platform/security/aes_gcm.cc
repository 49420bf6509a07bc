#include "prod/platform/security/aes_gcm.h"

#include <glog/logging.h>
#include <openssl/evp.h>

#include <memory>

namespace quorate::prod {
namespace {

using CipherContext =
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;
using auth::Cipher;

const unsigned char* Unsigned(absl::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// Encrypts or decrypts all of `input`; only the tag remains to be handled.
CipherContext Transform(const Cipher::Parameters& parameters, bool encrypts,
                        absl::string_view input, std::string& output) {
  CHECK_EQ(parameters.key.size(), Cipher::kKeyBytes);
  CHECK_EQ(parameters.nonce.size(), Cipher::kNonceBytes);
  CipherContext context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  output.resize(input.size());
  int size = 0;
  CHECK(context != nullptr);
  CHECK(EVP_CipherInit_ex(context.get(), EVP_aes_256_gcm(), nullptr,
                          Unsigned(parameters.key), Unsigned(parameters.nonce),
                          encrypts ? 1 : 0));
  CHECK(EVP_CipherUpdate(context.get(), nullptr, &size,
                         Unsigned(parameters.associated),
                         static_cast<int>(parameters.associated.size())));
  CHECK(EVP_CipherUpdate(context.get(),
                         reinterpret_cast<unsigned char*>(output.data()), &size,
                         Unsigned(input), static_cast<int>(input.size())));
  return context;
}

// GCM has no padding, so the last step writes nothing.
bool Finalize(const CipherContext& context) {
  unsigned char unused[EVP_MAX_BLOCK_LENGTH];
  int size = 0;
  return EVP_CipherFinal_ex(context.get(), unused, &size) == 1;
}

}  // namespace

std::string AesGcm::Seal(const Parameters& parameters,
                         absl::string_view clear) const {
  std::string sealed;
  const CipherContext context =
      Transform(parameters, /*encrypts=*/true, clear, sealed);
  std::string tag(kTagBytes, '\0');
  CHECK(Finalize(context));
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes,
                            tag.data()));
  return sealed + tag;
}

std::optional<std::string> AesGcm::Open(const Parameters& parameters,
                                        absl::string_view sealed) const {
  if (sealed.size() < kTagBytes || parameters.nonce.size() != kNonceBytes) {
    return std::nullopt;
  }
  std::string tag(sealed.substr(sealed.size() - kTagBytes));
  sealed.remove_suffix(kTagBytes);
  std::string clear;
  const CipherContext context =
      Transform(parameters, /*encrypts=*/false, sealed, clear);
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes,
                            tag.data()));
  if (!Finalize(context)) return std::nullopt;
  return clear;
}

}  // namespace quorate::prod
