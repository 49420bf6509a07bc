#include "core/log/paxos/types.h"

#include <xxhash.h>

namespace quorate::log {
namespace {

constexpr size_t kHashBytes = 16;

std::string Bytes(XXH128_hash_t hash) {
  XXH128_canonical_t canonical;
  XXH128_canonicalFromHash(&canonical, hash);
  static_assert(sizeof(canonical.digest) == kHashBytes);
  return std::string(reinterpret_cast<const char*>(canonical.digest),
                     kHashBytes);
}

}  // namespace

bool FreesSpace(const EntryProto& entry) {
  if (entry.type() != TRUNCATE) return false;
  Truncation truncation;
  const bool is_mark = entry.payload_size() == 1 &&
                       truncation.ParsePartialFromString(entry.payload(0)) &&
                       truncation.has_usage() && truncation.to() == 0;
  return !is_mark;
}

// Hashes the hashes of the payloads, so that their boundaries matter.
std::string EntryHash(const EntryProto& entry) {
  std::string parts(1, static_cast<char>(entry.type()));
  for (const std::string& payload : entry.payload()) {
    parts += Bytes(XXH3_128bits(payload.data(), payload.size()));
  }
  return Bytes(XXH3_128bits(parts.data(), parts.size()));
}

}  // namespace quorate::log
