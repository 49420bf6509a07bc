#include "core/coordination/store/replay.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/coordination/store/journal.pb.h"
#include "io/status_macros.h"

namespace quorate::store {
namespace {

absl::Status Damaged(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("the stored state is damaged: ", what,
                                          "; restore a backup into a new "
                                          "ZooKeeper path or --work_dir"));
}

bool Parse(absl::string_view bytes, google::protobuf::MessageLite* message) {
  return message->ParsePartialFromArray(bytes.data(),
                                        static_cast<int>(bytes.size())) &&
         message->IsInitialized();
}

}  // namespace

absl::Status CheckFormat(uint32_t format) {
  if (format == kFormat) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the data has format version ", format, ", but this release reads only ",
      kFormat, "; run the release that wrote it, or a newer one"));
}

uint64_t EntryDigest(absl::string_view key, absl::string_view value) {
  const uint32_t key_crc = Crc32c(key);
  // The odd constant makes an empty entry count, too.
  return ((uint64_t{key_crc} << 32) | Crc32c(value, key_crc)) ^
         0x9e3779b97f4a7c15;
}

std::vector<std::string> SplitIntoRecords(const Batch& batch,
                                          size_t max_bytes) {
  std::string bytes;
  CHECK(batch.SerializeToString(&bytes)) << "a transaction of 2 GiB or more";
  std::vector<std::string> records;
  for (size_t offset = 0; offset < bytes.size(); offset += max_bytes) {
    Record record;
    record.set_format(kFormat);
    record.set_part(static_cast<uint32_t>(records.size()));
    record.set_more(bytes.size() - offset > max_bytes);
    record.set_data(bytes.substr(offset, max_bytes));
    records.push_back(record.SerializeAsString());
  }
  return records;
}

absl::Status Replay::Apply(absl::string_view bytes) {
  Record record;
  if (!Parse(bytes, &record)) return Damaged("a record does not parse");
  RETURN_IF_ERROR(CheckFormat(record.format()));
  if (record.part() == 0) {
    parts_.clear();
  } else if (!expected_part_) {
    return absl::OkStatus();
  } else if (record.part() != *expected_part_) {
    return Damaged("a part of a batch is missing");
  }
  parts_ += record.data();
  expected_part_ = record.part() + 1;
  if (record.more()) return absl::OkStatus();

  const std::string whole = std::exchange(parts_, {});
  expected_part_.reset();
  Batch batch;
  if (!Parse(whole, &batch)) return Damaged("a batch does not parse");
  ApplyBatch(std::move(batch), whole.size() + kRecordOverhead);
  return absl::OkStatus();
}

void Replay::ApplyBatch(Batch batch, uint64_t bytes) {
  for (Batch::Change& change : *batch.mutable_changes()) {
    Erase(change.key());
    if (!change.has_value()) continue;
    digest_ += EntryDigest(change.key(), change.value());
    state_bytes_ += change.key().size() + change.value().size();
    state_.emplace(std::move(*change.mutable_key()),
                   std::move(*change.mutable_value()));
  }
  recorded_digest_ = batch.digest();
  framework_ = batch.framework();
  if (batch.has_leader()) {
    leader_name_ = batch.leader().name();
    leader_endpoint_ = batch.leader().endpoint();
  }
  if (batch.begins_snapshot()) bytes_since_snapshot_began_ = 0;
  bytes_since_snapshot_began_ += bytes;
  journal_bytes_ += bytes;
  if (batch.ends_snapshot()) journal_bytes_ = bytes_since_snapshot_began_;
}

void Replay::Erase(const std::string& key) {
  const auto entry = state_.find(key);
  if (entry == state_.end()) return;
  digest_ -= EntryDigest(key, entry->second);
  state_bytes_ -= key.size() + entry->second.size();
  state_.erase(entry);
}

absl::Status Replay::Verify(absl::string_view framework) const {
  if (!framework_.empty() && framework_ != framework) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the stored state belongs to ", framework_, ", not to ", framework,
        "; give each framework its own ZooKeeper path or --work_dir"));
  }
  if (digest_ != recorded_digest_) return Damaged("its checksum is wrong");
  return absl::OkStatus();
}

}  // namespace quorate::store
