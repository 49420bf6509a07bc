#include "core/coordination/registry/records.h"

#include <glog/logging.h>

#include "core/coordination/registry/record.pb.h"

namespace quorate::registry {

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
