#include "sim/cluster/stack/other_balancer.h"

#include <memory>
#include <utility>

#include "core/base/http/server.h"

namespace quorate::sim::stack {
namespace {

class HealthPathServer final : public Program {
 public:
  explicit HealthPathServer(io::Environment& host)
      : server_(host.clock(), {},
                [](const http::Request&, http::Responder responder) {
                  responder.Send(http::Response::Ok("ok", "text/plain"));
                }),
        acceptor_(host.network()
                      .Listen({OtherBalancer::kAddress, 80},
                              [this](std::unique_ptr<io::Connection> accepted) {
                                server_.Adopt(std::move(accepted), "");
                              })
                      .value()) {}

 private:
  http::Server server_;
  const std::unique_ptr<io::Acceptor> acceptor_;
};

}  // namespace

void OtherBalancer::Start() {
  process_ = &host_.Start("other-balancer", [](io::Environment& host) {
    return std::make_unique<HealthPathServer>(host);
  });
}

}  // namespace quorate::sim::stack
