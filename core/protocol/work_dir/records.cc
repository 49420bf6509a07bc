#include "core/protocol/work_dir/records.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/message.h>

#include <cstdint>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"

namespace quorate::agent {
namespace {

constexpr size_t kHeaderBytes = 8;
// Limits the bytes that are checksummed to distinguish damage from a torn
// record. This many take about a second.
constexpr size_t kMaxSummedBytes = size_t{8} << 30;

uint32_t ReadU32(absl::string_view bytes) {
  uint32_t value = 0;
  for (int i = 3; i >= 0; --i) {
    value = value << 8 | static_cast<unsigned char>(bytes[i]);
  }
  return value;
}

void WriteU32(uint32_t value, char* out) {
  for (int i = 0; i < 4; ++i) out[i] = static_cast<char>(value >> 8 * i);
}

// Returns the length of the first record, if `bytes` holds all of it. No record
// is empty, so the zeros that a crash may leave are not taken for one.
std::optional<size_t> LengthOf(absl::string_view bytes) {
  if (bytes.size() < kHeaderBytes) return std::nullopt;
  const size_t length = ReadU32(bytes);
  if (length == 0 || length > kMaxRecordBytes ||
      length > bytes.size() - kHeaderBytes) {
    return std::nullopt;
  }
  return length;
}

bool IsIntact(absl::string_view bytes) {
  const std::optional<size_t> length = LengthOf(bytes);
  return length.has_value() && Crc32c(bytes.substr(kHeaderBytes, *length)) ==
                                   ReadU32(bytes.substr(4));
}

// Moves past the damaged first record, whose length may be wrong, to the next
// intact one. Returns false if there is none. If the search is too expensive,
// it returns true and moves to the end.
bool SkipToRecord(absl::string_view* bytes) {
  size_t summed = 0;
  while (!bytes->empty()) {
    bytes->remove_prefix(1);
    const std::optional<size_t> length = LengthOf(*bytes);
    if (!length.has_value()) continue;
    summed += *length;
    if (summed > kMaxSummedBytes) bytes->remove_prefix(bytes->size());
    if (bytes->empty() || IsIntact(*bytes)) return true;
  }
  return false;
}

// Moves past the intact records at the front.
void TakeIntact(absl::string_view* bytes,
                std::vector<absl::string_view>* payloads) {
  while (IsIntact(*bytes)) {
    const size_t length = *LengthOf(*bytes);
    payloads->push_back(bytes->substr(kHeaderBytes, length));
    bytes->remove_prefix(kHeaderBytes + length);
  }
}

// Fills in the header in front of the payload.
void WriteHeader(std::string* record) {
  const absl::string_view payload = PayloadOf(*record);
  WriteU32(static_cast<uint32_t>(payload.size()), record->data());
  WriteU32(Crc32c(payload), record->data() + 4);
}

}  // namespace

std::string EncodeRecord(const google::protobuf::Message& message) {
  const size_t size = message.ByteSizeLong();
  std::string record(kHeaderBytes + size, '\0');
  char* const payload = record.data() + kHeaderBytes;
  {
    google::protobuf::io::ArrayOutputStream stream(payload,
                                                   static_cast<int>(size));
    google::protobuf::io::CodedOutputStream output(&stream);
    output.SetSerializationDeterministic(true);
    message.SerializeWithCachedSizes(&output);
  }
  WriteHeader(&record);
  return record;
}

std::string FrameRecord(absl::string_view payload) {
  std::string record = absl::StrCat(std::string(kHeaderBytes, '\0'), payload);
  WriteHeader(&record);
  return record;
}

absl::string_view PayloadOf(absl::string_view record) {
  return record.substr(kHeaderBytes);
}

absl::Status DecodeRecord(absl::string_view file,
                          google::protobuf::Message* message) {
  if (!IsIntact(file) || kHeaderBytes + *LengthOf(file) != file.size()) {
    return absl::DataLossError("its length or checksum is wrong");
  }
  const absl::string_view payload = file.substr(kHeaderBytes);
  if (!message->ParseFromArray(payload.data(),
                               static_cast<int>(payload.size()))) {
    return absl::DataLossError(
        absl::StrCat("it is not a ", message->GetTypeName()));
  }
  return absl::OkStatus();
}

absl::Status SplitRecords(absl::string_view file, RecordLog* log) {
  absl::string_view rest = file;
  TakeIntact(&rest, &log->payloads);
  log->valid_bytes = file.size() - rest.size();
  // A record is appended only after the previous one is durable. An intact
  // record after a broken one therefore means damage, not a crash.
  if (SkipToRecord(&rest)) {
    return absl::DataLossError(
        absl::StrCat("the record at offset ", log->valid_bytes, " is damaged"));
  }
  return absl::OkStatus();
}

absl::Status SalvageRecords(absl::string_view file, RecordLog* log) {
  absl::Status status = SplitRecords(file, log);
  absl::string_view rest = file.substr(log->valid_bytes);
  while (!status.ok() && SkipToRecord(&rest)) TakeIntact(&rest, &log->payloads);
  return status;
}

std::vector<absl::string_view> IntactPayloads(absl::string_view file) {
  std::vector<absl::string_view> payloads;
  TakeIntact(&file, &payloads);
  return payloads;
}

}  // namespace quorate::agent
