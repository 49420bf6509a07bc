#include "scenarios/two_clusters/original_marathon.h"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "core/base/http/server.h"

namespace quorate::scenarios {

class OriginalMarathon::Server final : public sim::Program {
 public:
  Server(OriginalMarathon& node, io::Environment& environment)
      : node_(node),
        clock_(environment.clock()),
        server_(
            clock_, {},
            [this](const http::Request& request, http::Responder responder) {
              Answer(request, std::move(responder));
            }),
        acceptor_(environment.network()
                      .Listen(node.address(),
                              [this](std::unique_ptr<io::Connection> accepted) {
                                server_.Adopt(std::move(accepted), "");
                              })
                      .value()) {
    SendHeartbeat();
  }

  void Broadcast(absl::string_view bytes) {
    for (const auto& stream : streams_) stream->Write(bytes);
  }

 private:
  void SendHeartbeat() {
    Broadcast("\r\n");
    heartbeat_ =
        clock_.RunAfter(std::chrono::seconds(10), [this] { SendHeartbeat(); });
  }

  void Answer(const http::Request& request, http::Responder responder) {
    if (request.path == "/v2/events") {
      auto stream = responder.StartStream(200, {});
      stream->Write("event: event_stream_attached\r\ndata: {}\r\n\r\n");
      if (absl::StrContains(request.target, "=status_update_event")) {
        streams_.push_back(std::move(stream));
      }
    } else if (request.path == "/v2/apps" &&
               absl::StrContains(request.target, "embed=apps.tasks")) {
      responder.Send(http::Response::Json(Apps()));
    } else {
      responder.Send(http::Response::Text(404, "URI not found"));
    }
  }

  // In the form of version 1.4.
  std::string Apps() const {
    const auto task = [](std::string* out, const io::Endpoint& at) {
      absl::SubstituteAndAppend(
          out,
          R"({"id":"web.$0-$1","host":"$0","ports":[$1],)"
          R"("state":"TASK_RUNNING","healthCheckResults":[{"alive":true}]})",
          at.ip, at.port);
    };
    return absl::StrCat(
        R"({"apps":[{"id":"/web","labels":{"HAPROXY_GROUP":"external"},)"
        R"("ports":[10000],"portDefinitions":[{"port":10000}],)"
        R"("container":null,"healthChecks":[{"protocol":"TCP"}],"tasks":[)",
        absl::StrJoin(node_.tasks_, ",", task), "]}]}");
  }

  OriginalMarathon& node_;
  io::Clock& clock_;
  http::Server server_;
  std::unique_ptr<io::Acceptor> acceptor_;
  std::vector<std::unique_ptr<http::Stream>> streams_;
  io::Timer heartbeat_;
};

void OriginalMarathon::SetTasks(std::set<io::Endpoint> tasks) {
  tasks_ = std::move(tasks);
  if (!running()) return;
  process()->Run([server = static_cast<Server*>(program())] {
    server->Broadcast(
        "event: status_update_event\r\ndata: {\"appId\":\"/web\"}\r\n\r\n");
  });
}

sim::ProgramFactory OriginalMarathon::MakeFactory() {
  return [this](io::Environment& environment) {
    return std::make_unique<Server>(*this, environment);
  };
}

}  // namespace quorate::scenarios
