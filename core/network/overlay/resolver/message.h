// The parts of DNS messages (RFC 1035 and 6891) that the resolver reads and
// writes. It passes on all others as bytes, so it never expands a compressed
// name.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_MESSAGE_H_
#define QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::overlay {

enum class RecordType : uint16_t { kA = 1, kPtr = 12, kAaaa = 28, kOpt = 41 };
enum class ResponseCode : uint8_t {
  kOk = 0,
  kServerFailure = 2,
  kNoSuchName = 3,
  kRefused = 5
};

inline constexpr size_t kMaxMessageBytes = 65535;

// A standard query with one question, or the response to one.
struct DnsMessage {
  // No value for any other message. Records that are cut off are left out.
  static std::optional<DnsMessage> Parse(absl::string_view bytes);

  // The response to this query, with the data of records of its type. Those
  // that do not fit into `max_reply_bytes` are dropped, and the response says
  // so.
  std::string Reply(ResponseCode result,
                    const std::vector<std::string>& records = {}) const;

  uint16_t id = 0;
  bool is_response = false;
  bool wants_recursion = false;
  bool is_truncated = false;
  bool has_edns = false;
  ResponseCode code = ResponseCode::kOk;
  std::string question;  // As it was sent.
  std::string name;      // In lower case, without the final dot.
  RecordType type = RecordType::kA;
  std::vector<std::string> answers;  // The data of those that have `type`.
  size_t max_reply_bytes = 512;
};

// Both return "" if the name or one of its labels is too long.
std::string EncodeName(absl::string_view name);
std::string EncodeQuery(uint16_t id, absl::string_view name, RecordType type);

// Numbers in network order.
std::string EncodeUint16(size_t value);
std::string EncodeUint32(uint32_t value);
// `bytes` must have two bytes at `offset`.
uint16_t Uint16At(absl::string_view bytes, size_t offset);

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_MESSAGE_H_
