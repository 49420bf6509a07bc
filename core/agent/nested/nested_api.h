// The calls of the agent's operator API that launch, wait for, kill, remove and
// attach to nested containers. They must wait until the agent has recovered.

#ifndef QUORATE_CORE_AGENT_NESTED_NESTED_API_H_
#define QUORATE_CORE_AGENT_NESTED_NESTED_API_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/agent/launch_steps/console.h"
#include "core/base/http/server.h"
#include "core/protocol/api/agent.pb.h"
#include "core/protocol/api/media.h"
#include "io/environment.h"

namespace quorate::files {
class Files;
}

namespace quorate::agent {

class Attachments;
class Containerizer;
class Workload;
struct NestedRequest;
struct Termination;

class NestedApi {
 public:
  // Requests that wait for one launch, or for the end of one container. The
  // server does not say when such a client has left, so the oldest request is
  // answered 503 to make room.
  static constexpr size_t kMaxWaiters = 64;

  // Everything that the context refers to outlives the API.
  struct Context {
    io::Environment& environment;
    Containerizer& containerizer;
    const Workload& workload;
    files::Files& files;
    Consoles& consoles;
    std::string agent_ip;
    // May refuse ATTACH_CONTAINER_INPUT once its container is known.
    std::function<std::optional<http::Response>(const http::Request&,
                                                const mesos::v1::ContainerID&)>
        admit_input = nullptr;
  };

  explicit NestedApi(Context context);
  ~NestedApi();

  static bool Handles(mesos::v1::agent::Call::Type type);
  void Handle(const mesos::v1::agent::Call& call, const http::Request& request,
              http::Responder responder);

  // A request with the content type application/recordio.
  void HandleStream(const http::Request& request,
                    std::unique_ptr<http::RequestBody> body,
                    http::Responder responder);

 private:
  struct Waiter {
    http::Responder responder;
    api::MediaType media = api::MediaType::kJson;
    bool deprecated = false;  // The client sent WAIT_NESTED_CONTAINER.
  };
  using Waiters = std::map<std::string, std::vector<Waiter>>;

  // Returns true if `waiter` is the first for `id`.
  static bool AddWaiter(Waiters& waiters, const std::string& id, Waiter waiter);

  void Launch(const NestedRequest& nested, const http::Request& request,
              http::Responder responder);
  void OnLaunched(const std::string& id, const absl::Status& status);
  void Wait(const std::string& id, bool deprecated,
            const http::Request& request, http::Responder responder);
  void OnEnded(const std::string& id, const Termination& termination);
  http::Response Kill(const std::string& id, int signal);
  http::Response Remove(const std::string& id);

  const Context context_;
  const std::unique_ptr<Attachments> attachments_;
  Waiters launching_;
  Waiters waiting_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_NESTED_API_H_
