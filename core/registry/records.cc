#include "core/registry/records.h"

#include <glog/logging.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/registry/record.pb.h"

namespace quorate::registry {

absl::Status CheckRecordsWritable(const RegistryState& state,
                                  const std::vector<std::string>& older) {
  // No older master runs on a registry with such entries.
  if (older.empty() || !state.network().empty() || !state.hosts().empty())
    return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("The masters at ", absl::StrJoin(older, ", "),
                   " are down or older than version 3.1; start or upgrade "
                   "them, and try again"));
}

void PutRecord(const std::string& key,
               const google::protobuf::MessageLite& record, Operation& write) {
  RecordEnvelope envelope;
  envelope.set_record(record.SerializeAsString());
  NetworkEntry& entry = *write.mutable_update_network()->add_entries();
  entry.set_key(key);
  entry.set_value(envelope.SerializeAsString());
}

void EraseRecord(const std::string& key, Operation& write) {
  write.mutable_update_network()->add_entries()->set_key(key);
}

void ParseRecord(const std::string& value,
                 google::protobuf::MessageLite& record) {
  RecordEnvelope envelope;
  CHECK(envelope.ParseFromString(value) && envelope.has_record() &&
        record.ParseFromString(envelope.record()))
      << "the registry holds a malformed " << record.GetTypeName();
}

}  // namespace quorate::registry
