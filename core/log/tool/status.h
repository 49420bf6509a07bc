// Queries the status of a running log as its leader sees it, and formats it as
// text and as JSON.

#ifndef QUORATE_CORE_LOG_TOOL_STATUS_H_
#define QUORATE_CORE_LOG_TOOL_STATUS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/json/writer.h"
#include "core/log/paxos/log.pb.h"
#include "core/log/tool/client.h"

namespace quorate::log_tool {

// Asks whichever of the servers answers, and then the leader that it names.
class StatusQuestion {
 public:
  // The errors are those of Client::Ask.
  using OnStatus = std::function<void(absl::StatusOr<log::LogStatusProto>)>;

  // `environment` must outlive the object. `done` may destroy the object.
  StatusQuestion(io::Environment& environment,
                 std::vector<io::Endpoint> servers, OnStatus done,
                 wire::Authenticator* authenticator = nullptr);

 private:
  void AskLeader();

  io::Environment& environment_;
  const OnStatus done_;
  wire::Authenticator* const authenticator_;
  Client client_;
  std::unique_ptr<Client> leader_client_;
  log::LogStatusProto asked_;
};

std::vector<std::string> StatusLines(const log::LogStatusProto& status);
// Writes the status as fields of the writer's open JSON object.
void WriteStatus(const log::LogStatusProto& status, json::JsonWriter& writer);

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_TOOL_STATUS_H_
