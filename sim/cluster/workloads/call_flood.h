// Pipelines many calls of a framework on a dedicated connection, without
// waiting for the answers.

#ifndef QUORATE_SIM_CLUSTER_WORKLOADS_CALL_FLOOD_H_
#define QUORATE_SIM_CLUSTER_WORKLOADS_CALL_FLOOD_H_

#include <functional>
#include <memory>
#include <string>

#include "core/base/http/parser.h"
#include "io/environment.h"
#include "io/network.h"

namespace quorate::sim {

class CallFlood final : private io::Connection::Listener {
 public:
  struct Options {
    io::Endpoint master;
    std::string framework_id;
    std::string stream_id;
    int calls = 0;
    int tasks = 1;  // The number of tasks in each call.
  };

  // Each call reconciles unknown tasks. `on_answer` receives each HTTP status,
  // and must not destroy the flood.
  CallFlood(io::Environment& environment, Options options,
            std::function<void(int status)> on_answer);

 private:
  void OnData(absl::string_view bytes) override;
  void OnClosed(const absl::Status& reason) override;

  const std::function<void(int)> on_answer_;
  http::Parser parser_;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<io::Connection> connection_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_WORKLOADS_CALL_FLOOD_H_
