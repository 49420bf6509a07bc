// Records of any protobuf type in the registry, under keys like "user/bob".
//
//   Operation write;
//   PutRecord("user/bob", user, write);   // One operation is atomic.
//   EraseRecord("user/eve", write);
//   for (const auto& [name, user] : ReadRecords<User>(state, "user/")) ...
//
// Records share the table of the cluster network. A master of the previous
// release keeps a new kind of record and ignores it, whereas it would exit on a
// new field of the registry.

#ifndef QUORATE_CORE_COORDINATION_REGISTRY_RECORDS_H_
#define QUORATE_CORE_COORDINATION_REGISTRY_RECORDS_H_

#include <map>
#include <optional>
#include <string>

#include "core/coordination/registry/registrar.h"

namespace quorate::registry {

void PutRecord(const std::string& key,
               const google::protobuf::MessageLite& record, Operation& write);
void EraseRecord(const std::string& key, Operation& write);

// Parses a value of the table that PutRecord has written.
void ParseRecord(const std::string& value,
                 google::protobuf::MessageLite& record);

template <typename Record>
std::optional<Record> ReadRecord(const RegistryState& state,
                                 const std::string& key) {
  const auto found = state.network().find(key);
  if (found == state.network().end()) return std::nullopt;
  Record record;
  ParseRecord(found->second, record);
  return record;
}

// Returns the records below `prefix`, by the rest of their keys.
template <typename Record>
std::map<std::string, Record> ReadRecords(const RegistryState& state,
                                          const std::string& prefix) {
  const auto& table = state.network();
  std::map<std::string, Record> records;
  for (auto at = table.lower_bound(prefix);
       at != table.end() && at->first.starts_with(prefix); ++at) {
    ParseRecord(at->second, records[at->first.substr(prefix.size())]);
  }
  return records;
}

}  // namespace quorate::registry

#endif  // QUORATE_CORE_COORDINATION_REGISTRY_RECORDS_H_
