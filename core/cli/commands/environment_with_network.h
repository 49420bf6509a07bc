// An environment that differs from another only in the layers of its network.

#ifndef QUORATE_CORE_CLI_COMMANDS_ENVIRONMENT_WITH_NETWORK_H_
#define QUORATE_CORE_CLI_COMMANDS_ENVIRONMENT_WITH_NETWORK_H_

#include <memory>
#include <utility>
#include <vector>

#include "io/environment.h"

namespace quorate::cli::commands {

class EnvironmentWithNetwork final : public io::Environment {
 public:
  // `base` outlives this object.
  explicit EnvironmentWithNetwork(io::Environment& base) : base_(base) {}

  // Makes `layer` the network, unless it is null. It may use the previous one.
  void AddLayer(std::unique_ptr<io::Network> layer) {
    if (layer != nullptr) layers_.push_back(std::move(layer));
  }

  io::Network& network() override {
    return layers_.empty() ? base_.network() : *layers_.back();
  }
  io::Clock& clock() override { return base_.clock(); }
  io::Disk& disk() override { return base_.disk(); }
  io::Random& random() override { return base_.random(); }
  io::Coordination& coordination() override { return base_.coordination(); }
  io::Containers& containers() override { return base_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return base_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    base_.Exit(code, message);
  }

 private:
  io::Environment& base_;
  std::vector<std::unique_ptr<io::Network>> layers_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ENVIRONMENT_WITH_NETWORK_H_
