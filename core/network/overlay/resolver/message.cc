#include "core/network/overlay/resolver/message.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/network/addresses/names.h"

namespace quorate::overlay {
namespace {

constexpr size_t kHeaderBytes = 12;
constexpr size_t kRecordFieldBytes = 10;  // Type, class, TTL and length.
constexpr size_t kLongestLabel = 63;
constexpr size_t kLongestName = 255;
constexpr size_t kUnfragmentedBytes = 1232;
constexpr size_t kInternetClass = 1;
constexpr size_t kPointerToQuestion = 0xC000 | kHeaderBytes;

// The fields of the header's second word.
constexpr size_t kResponseBit = 0x8000;
constexpr size_t kOpcodeBits = 0x7800;
constexpr size_t kTruncatedBit = 0x200;
constexpr size_t kRecursionDesiredBit = 0x100;
constexpr size_t kRecursionAvailableBit = 0x80;
constexpr size_t kCodeBits = 0xF;

std::string EncodeWords(std::initializer_list<size_t> words) {
  std::string bytes;
  for (const size_t word : words) bytes += EncodeUint16(word);
  return bytes;
}

// The offset after the name at `at`. It may be beyond the end.
size_t SkipName(absl::string_view bytes, size_t at) {
  while (at < bytes.size() && bytes[at] != 0) {
    const size_t length = static_cast<uint8_t>(bytes[at]);
    if (length > kLongestLabel) return at + 2;  // A pointer ends the name.
    at += 1 + length;
  }
  return at + 1;
}

bool ReadQuestion(absl::string_view bytes, DnsMessage& message) {
  const size_t end = SkipName(bytes, 0);
  if (end > kLongestName || end + 4 > bytes.size()) return false;
  for (size_t at = 0; bytes[at] != 0;) {
    const size_t length = static_cast<uint8_t>(bytes[at]);
    if (length > kLongestLabel) return false;
    std::string label = absl::AsciiStrToLower(bytes.substr(at + 1, length));
    std::ranges::replace(label, '.', '?');  // It does not separate labels.
    absl::StrAppend(&message.name, at == 0 ? "" : ".", label);
    at += 1 + length;
  }
  message.type = static_cast<RecordType>(Uint16At(bytes, end));
  message.question = std::string(bytes.substr(0, end + 4));
  return true;
}

void ReadRecords(absl::string_view bytes, int answers, DnsMessage& message) {
  for (size_t at = SkipName(bytes, 0); at + kRecordFieldBytes <= bytes.size();
       --answers) {
    const auto type = static_cast<RecordType>(Uint16At(bytes, at));
    const size_t data = at + kRecordFieldBytes;
    const size_t length = Uint16At(bytes, data - 2);
    if (data + length > bytes.size()) return;
    if (answers > 0 && type == message.type)
      message.answers.emplace_back(bytes.substr(data, length));
    if (type == RecordType::kOpt) {
      message.has_edns = true;
      message.max_reply_bytes = std::clamp<size_t>(
          Uint16At(bytes, at + 2), message.max_reply_bytes, kUnfragmentedBytes);
    }
    at = SkipName(bytes, data + length);
  }
}

}  // namespace

std::optional<DnsMessage> DnsMessage::Parse(absl::string_view bytes) {
  if (bytes.size() < kHeaderBytes) return std::nullopt;
  const size_t flags = Uint16At(bytes, 2);
  const int questions = Uint16At(bytes, 4);
  DnsMessage message = {.id = Uint16At(bytes, 0),
                        .is_response = (flags & kResponseBit) != 0,
                        .wants_recursion = (flags & kRecursionDesiredBit) != 0,
                        .is_truncated = (flags & kTruncatedBit) != 0,
                        .code = static_cast<ResponseCode>(flags & kCodeBits)};
  if ((flags & kOpcodeBits) != 0 || questions != 1 ||
      !ReadQuestion(bytes.substr(kHeaderBytes), message))
    return std::nullopt;
  ReadRecords(bytes.substr(kHeaderBytes + message.question.size()),
              /*answers=*/Uint16At(bytes, 6), message);
  return message;
}

std::string DnsMessage::Reply(ResponseCode result,
                              const std::vector<std::string>& records) const {
  const std::string edns =
      has_edns
          ? EncodeName("") + EncodeWords({static_cast<size_t>(RecordType::kOpt),
                                          kUnfragmentedBytes, 0, 0, 0})
          : "";
  std::string body = question;
  size_t count = 0;
  for (const std::string& data : records) {
    const std::string record = absl::StrCat(
        EncodeWords(
            {kPointerToQuestion, static_cast<size_t>(type), kInternetClass}),
        EncodeUint32(kTtlSeconds), EncodeUint16(data.size()), data);
    if (kHeaderBytes + body.size() + record.size() + edns.size() >
        max_reply_bytes)
      break;
    body += record;
    ++count;
  }
  const size_t flags = kResponseBit | kRecursionAvailableBit |
                       (wants_recursion ? kRecursionDesiredBit : 0) |
                       (count < records.size() ? kTruncatedBit : 0) |
                       static_cast<size_t>(result);
  return EncodeWords({id, flags, 1, count, 0, has_edns ? 1U : 0U}) + body +
         edns;
}

std::string EncodeName(absl::string_view name) {
  std::string bytes;
  for (const absl::string_view label :
       absl::StrSplit(name, '.', absl::SkipEmpty())) {
    if (label.size() > kLongestLabel) return "";
    bytes += static_cast<char>(label.size());
    absl::StrAppend(&bytes, label);
  }
  return bytes.size() < kLongestName ? bytes + '\0' : "";
}

std::string EncodeQuery(uint16_t id, absl::string_view name, RecordType type) {
  const std::string encoded = EncodeName(name);
  if (encoded.empty()) return "";
  return EncodeWords({id, kRecursionDesiredBit, 1, 0, 0, 0}) + encoded +
         EncodeWords({static_cast<size_t>(type), kInternetClass});
}

std::string EncodeUint16(size_t value) {
  return {static_cast<char>(value >> 8), static_cast<char>(value)};
}

std::string EncodeUint32(uint32_t value) {
  return EncodeWords({value >> 16, value});
}

uint16_t Uint16At(absl::string_view bytes, size_t offset) {
  return static_cast<uint8_t>(bytes[offset]) << 8 |
         static_cast<uint8_t>(bytes[offset + 1]);
}

}  // namespace quorate::overlay
