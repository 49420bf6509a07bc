// Replaces OpenSSL's PBKDF2 in the programs that run scenarios. It returns the
// same bytes, so a run cannot tell what earlier runs have left in the cache.

// The EVP functions allocate in every iteration, which takes most of the time.
#define OPENSSL_SUPPRESS_DEPRECATED

#include <dlfcn.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <tuple>

namespace {

using Digest = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

constexpr size_t kMaxCachedKeys = 10000;

SHA256_CTX BeginWithKey(std::string key, char pad) {
  key.resize(SHA256_CBLOCK);
  for (char& byte : key) byte ^= pad;
  SHA256_CTX hash;
  SHA256_Init(&hash);
  SHA256_Update(&hash, key.data(), key.size());
  return hash;
}

Digest Finish(SHA256_CTX hash, const auto& bytes) {
  Digest digest;
  SHA256_Update(&hash, bytes.data(), bytes.size());
  SHA256_Final(digest.data(), &hash);
  return digest;
}

// The first block of RFC 8018, section 5.2.
Digest Derive(const std::string& secret, const std::string& salt, int rounds) {
  const SHA256_CTX inner = BeginWithKey(secret, 0x36);
  const SHA256_CTX outer = BeginWithKey(secret, 0x5c);
  Digest last = Finish(outer, Finish(inner, salt + std::string{0, 0, 0, 1}));
  Digest sum = last;
  while (--rounds > 0) {
    last = Finish(outer, Finish(inner, last));
    for (size_t i = 0; i < sum.size(); ++i) sum[i] ^= last[i];
  }
  return sum;
}

}  // namespace

extern "C" int PKCS5_PBKDF2_HMAC(const char* pass, int passlen,
                                 const unsigned char* salt, int saltlen,
                                 int iter, const EVP_MD* digest, int keylen,
                                 unsigned char* out) {
  if (EVP_MD_get_type(digest) != NID_sha256 || keylen != SHA256_DIGEST_LENGTH ||
      passlen <= 0 || passlen > SHA256_CBLOCK) {
    return reinterpret_cast<decltype(&PKCS5_PBKDF2_HMAC)>(
        dlsym(RTLD_NEXT, __func__))(pass, passlen, salt, saltlen, iter, digest,
                                    keylen, out);
  }
  using Inputs = std::tuple<std::string, std::string, int>;
  static auto& cache = *new std::map<Inputs, Digest>;
  if (cache.size() == kMaxCachedKeys) cache.clear();
  const auto [entry, is_new] = cache.try_emplace(
      {std::string(pass, passlen), std::string(salt, salt + saltlen), iter});
  if (is_new) entry->second = std::apply(Derive, entry->first);
  std::ranges::copy(entry->second, out);
  return 1;
}
