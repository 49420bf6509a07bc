// Records in files: little-endian u32 length, u32 CRC-32C of the payload,
// payload (a protobuf).

#ifndef QUORATE_CORE_PROTOCOL_WORK_DIR_RECORDS_H_
#define QUORATE_CORE_PROTOCOL_WORK_DIR_RECORDS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace google::protobuf {
class Message;
}

namespace quorate::agent {

inline constexpr size_t kMaxRecordBytes = 128 << 20;

// Equal messages give equal records.
std::string EncodeRecord(const google::protobuf::Message& message);

// These convert between an encoded message, which is not empty, and its record.
std::string FrameRecord(absl::string_view payload);
absl::string_view PayloadOf(absl::string_view record);

// Decodes a file that holds one record. DataLoss describes any damage.
absl::Status DecodeRecord(absl::string_view file,
                          google::protobuf::Message* message);

// A file to which records are appended, each of them synced before the next.
struct RecordLog {
  std::vector<absl::string_view> payloads;
  // The length of the prefix that holds whole records. The rest is a record
  // that a crash has torn.
  size_t valid_bytes = 0;
};
// Returns DataLoss if a record other than the last one is damaged.
absl::Status SplitRecords(absl::string_view file, RecordLog* log);
// Like SplitRecords, but `log` also gets the intact records after any damage.
absl::Status SalvageRecords(absl::string_view file, RecordLog* log);
// Returns the payloads before the first torn or damaged record.
std::vector<absl::string_view> IntactPayloads(absl::string_view file);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_PROTOCOL_WORK_DIR_RECORDS_H_
