// Reads the output and the resource usage of a framework's tasks for its users,
// who need no access to the masters or the agents.
//
// Requests go through the leading master, which knows the agents' addresses,
// and carry the framework's own credential.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_TASK_PROXY_H_
#define QUORATE_CORE_FRAMEWORK_HOST_TASK_PROXY_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/coordination/election/election.h"
#include "core/framework/host/framework.h"
#include "core/security/rights/caller.h"
#include "io/environment.h"

namespace quorate::framework_host {

class TaskProxy {
 public:
  // Followed by "TASK_ID/" and "stdout", "stderr", "usage", "usage-history" or
  // "service-usage". The parameter `host`, as HOST or HOST/AGENT_ID, says where
  // the task has run.
  static constexpr absl::string_view kPrefix = "/quorate/tasks/";
  static constexpr size_t kMaxRequests = 128;
  static constexpr io::Duration kTimeout = std::chrono::seconds(25);

  // The references outlive the proxy. It looks for the master from now on.
  TaskProxy(io::Environment& environment,
            const election::MasterLocation& master, const Framework& framework,
            std::function<std::string()> authorization);
  ~TaskProxy();

  // Serves a request whose path begins with kPrefix.
  void Serve(const Leader& leader, const rights::Caller& caller,
             const http::Request& request, http::Responder responder);

 private:
  struct Exchange;
  using Step = void (TaskProxy::*)(uint64_t id, const std::string& body);

  void Begin(uint64_t id);
  void OnTask(uint64_t id, const std::string& body);
  void AskAgent(uint64_t id);
  void OnContainers(uint64_t id, const std::string& body);
  void OnServiceUsage(uint64_t id, const std::string& body);
  // `next` receives the body of a successful response.
  void Get(uint64_t id, std::string target, absl::string_view if_missing,
           Step next);
  void Succeed(uint64_t id, const std::string& body);
  void Fail(uint64_t id, int status, absl::string_view message);

  io::Environment& environment_;
  const Framework& framework_;
  const std::function<std::string()> authorization_;
  std::optional<io::Endpoint> master_;
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Exchange>> exchanges_;
  const std::unique_ptr<election::Detector> detector_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_TASK_PROXY_H_
