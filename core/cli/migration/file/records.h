// The records that only an export has. core/protocol/client has the structs of
// the rest.

#ifndef QUORATE_CORE_CLI_MIGRATION_FILE_RECORDS_H_
#define QUORATE_CORE_CLI_MIGRATION_FILE_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/cli/migration/file/export_file.h"
#include "core/protocol/client/decode.h"

namespace quorate::migration {

// Where Export::cluster, Export::marathon or Export::chronos was read.
struct Source {
  std::string address;  // URLs, of which the first has answered.
  std::string framework_id;
  std::string api = "/scheduler";  // Only for Chronos.
  // The instances whose volumes Marathon will destroy, such as those of a
  // deleted app.
  std::vector<std::string> released;

  void Read(const client::Field& in);
};

struct ServerRecord {
  std::string type;  // "master" or "agent".
  std::string address;
  std::string agent_id;
  std::string name;  // The host name, or else the address.
  std::map<std::string, std::string> flags;

  void Read(const client::Field& in);
};

struct Omission {
  std::string object;
  std::string error;
  std::string flags_of;  // The server's type, if only its flags are missing.

  void Read(const client::Field& in);
};

// For the kinds of record whose `id` ParseExport requires.
absl::string_view IdOf(const json::Value& record);

// InvalidArgument for the first record that lacks a needed key. After it has
// succeeded, client::As reads the records.
absl::Status CheckRecords(const Export& file);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_FILE_RECORDS_H_
