#include "core/base/budget/decoded_size.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <limits>

#include "absl/strings/str_cat.h"

namespace quorate {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using Wire = google::protobuf::internal::WireFormatLite;

// The estimates include the slack of the lists that hold the values.
constexpr size_t kScalarCost = 24;
constexpr size_t kObjectCost = 64;  // A string, or a message without fields.
constexpr size_t kFieldCost = 8;
// No byte of input costs more, so a small input needs no scan.
constexpr size_t kMaxCostOfByte = 512;

class SizeScanner {
 public:
  SizeScanner(absl::string_view bytes, size_t limit)
      : input_(reinterpret_cast<const uint8_t*>(bytes.data()),
               static_cast<int>(bytes.size())),
        limit_(limit) {}

  bool exceeded() const { return cost_ > limit_; }

  // `type` is null for a group, which ends with a tag and not at a length.
  bool ScanMessage(const Descriptor* type) {
    if (!input_.IncrementRecursionDepth()) return false;
    cost_ += kObjectCost + (type ? kFieldCost * type->field_count() : 0);
    while (input_.BytesUntilLimit() > 0) {
      const uint32_t tag = input_.ReadTag();
      if (!type && Wire::GetTagWireType(tag) == Wire::WIRETYPE_END_GROUP) break;
      if (!ScanField(type, tag) || exceeded()) return false;
    }
    input_.DecrementRecursionDepth();
    return true;
  }

 private:
  bool ScanField(const Descriptor* type, uint32_t tag) {
    switch (Wire::GetTagWireType(tag)) {
      case Wire::WIRETYPE_START_GROUP:
        return ScanMessage(nullptr);
      case Wire::WIRETYPE_LENGTH_DELIMITED:
        return ScanDelimited(
            type ? type->FindFieldByNumber(Wire::GetTagFieldNumber(tag))
                 : nullptr);
      default:
        cost_ += kScalarCost;
        return Wire::SkipField(&input_, tag);
    }
  }

  // `field` is null if it is unknown.
  bool ScanDelimited(const FieldDescriptor* field) {
    int size = 0;
    if (!input_.ReadVarintSizeAsInt(&size) || size > input_.BytesUntilLimit()) {
      return false;
    }
    if (field == nullptr || field->message_type() == nullptr) {
      cost_ += field && field->is_packable() ? kScalarCost * size : kObjectCost;
      return input_.Skip(size);
    }
    const auto outer = input_.PushLimit(size);
    const bool scanned = ScanMessage(field->message_type());
    input_.PopLimit(outer);
    return scanned;
  }

  google::protobuf::io::CodedInputStream input_;
  const size_t limit_;
  size_t cost_ = 0;
};

}  // namespace

absl::Status CheckDecodedSize(absl::string_view bytes, const Descriptor& type,
                              size_t limit) {
  if (bytes.size() <= limit / kMaxCostOfByte) return absl::OkStatus();
  if (bytes.size() < std::numeric_limits<int>::max()) {
    SizeScanner scanner(bytes, limit);
    if (scanner.ScanMessage(&type)) return absl::OkStatus();
    if (!scanner.exceeded()) {
      return absl::InvalidArgumentError("the message is malformed");
    }
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "the message has so many values that it would take more than ",
      limit >> 20, " MiB of memory; send them in several messages"));
}

}  // namespace quorate
