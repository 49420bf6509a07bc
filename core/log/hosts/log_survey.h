// Asks all replicas of one log for their status, which needs no leader.

#ifndef QUORATE_CORE_LOG_HOSTS_LOG_SURVEY_H_
#define QUORATE_CORE_LOG_HOSTS_LOG_SURVEY_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/log/hosts/replica_change.h"

namespace quorate::log_tool {

// The keys are IP addresses. A replica that is down is in neither map.
struct LogView {
  std::map<std::string, log::LogStatusProto> answers;
  // The errors of those that accept connections, but have given no status.
  std::map<std::string, std::string> refusals;
};

class LogSurvey {
 public:
  // Asks `ips`, which is not empty, and the members and rivals that the answers
  // name. `done` must not destroy the survey.
  LogSurvey(io::Environment& environment, HostLog log,
            const std::vector<std::string>& ips,
            std::function<void(LogView)> done);

 private:
  void Ask(const std::string& ip);
  void OnReply(const std::string& ip,
               const absl::StatusOr<log::AdminReply>& reply);
  void FinishOne();

  io::Environment& environment_;
  const HostLog log_;
  const std::function<void(LogView)> done_;
  LogView view_;
  size_t finished_ = 0;
  std::map<std::string, Client> clients_;
  std::vector<std::unique_ptr<io::Connector>> probes_;
};

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_HOSTS_LOG_SURVEY_H_
