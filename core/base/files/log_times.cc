#include "core/base/files/log_times.h"

#include <optional>

#include "absl/strings/str_cat.h"

namespace quorate::files {
namespace {

constexpr size_t kMaxRunBytes = kMarkSearchBytes - 64;
// Numbers stay exact in JavaScript.
constexpr int kMaxMarkBits = 49;

void PutMarkNumber(uint64_t number, std::string& out) {
  for (++number; number >= 0x80; number >>= 7)
    out.push_back(static_cast<char>(number | 0x80));
  out.push_back(static_cast<char>(number));
}

// Consumes no zero byte.
std::optional<uint64_t> TakeMarkNumber(absl::string_view& bytes) {
  uint64_t number = 0;
  for (int shift = 0; shift < kMaxMarkBits; shift += 7) {
    if (bytes.empty() || bytes[0] == 0) break;
    const auto byte = static_cast<unsigned char>(bytes[0]);
    bytes.remove_prefix(1);
    number |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return number - 1;
  }
  return std::nullopt;
}

}  // namespace

std::string MarkEncoder::Encode(TimeMark mark) {
  std::string bytes;
  if (run_bytes_ > 0 && mark.time_ms == last_.time_ms) return bytes;
  if (run_bytes_ == 0 || run_bytes_ > kMaxRunBytes ||
      mark.time_ms < last_.time_ms || mark.offset < last_.offset) {
    bytes.push_back('\0');
    last_ = {};
    run_bytes_ = 0;
  }
  PutMarkNumber(mark.offset - last_.offset, bytes);
  PutMarkNumber(mark.time_ms - last_.time_ms, bytes);
  last_ = mark;
  run_bytes_ += bytes.size();
  return bytes;
}

std::vector<TimeMark> DecodeMarks(absl::string_view bytes) {
  std::vector<TimeMark> marks;
  for (size_t zero; (zero = bytes.find('\0')) != bytes.npos;) {
    bytes.remove_prefix(zero + 1);
    TimeMark mark;
    while (const auto offset = TakeMarkNumber(bytes)) {
      const auto time = TakeMarkNumber(bytes);
      if (!time) break;
      mark.offset += *offset;
      mark.time_ms += static_cast<int64_t>(*time);
      if ((mark.offset | mark.time_ms) >> kMaxMarkBits != 0) break;
      marks.push_back(mark);
    }
  }
  return marks;
}

std::string LogTimesPath(absl::string_view log) {
  const size_t name = log.rfind('/') + 1;
  return absl::StrCat(log.substr(0, name), ".", log.substr(name), ".times");
}

}  // namespace quorate::files
