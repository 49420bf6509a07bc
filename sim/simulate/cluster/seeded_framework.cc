#include "sim/simulate/cluster/seeded_framework.h"

#include <chrono>
#include <utility>
#include <vector>

#include "io/status_macros.h"

namespace quorate::whatif {
namespace {

constexpr io::Duration kCommitTime = std::chrono::milliseconds(2);

class TimedStore final : public store::Store {
 public:
  TimedStore(io::Clock& clock, store::State state)
      : clock_(clock), state_(std::move(state)) {}

  const store::State& state() const override { return state_; }
  size_t pending_bytes() const override { return 0; }
  void Commit(store::Transaction transaction,
              std::function<void()> on_durable) override {
    if (pending_.empty()) {
      timer_ = clock_.RunAfter(kCommitTime, [this] { Complete(); });
    }
    pending_.emplace_back(std::move(transaction), std::move(on_durable));
  }

 private:
  void Complete() {
    for (auto& [transaction, on_durable] : std::exchange(pending_, {})) {
      for (auto& [key, value] : std::move(transaction).Release()) {
        if (value) {
          state_[key] = *std::move(value);
        } else {
          state_.erase(key);
        }
      }
      if (on_durable) on_durable();
    }
  }

  io::Clock& clock_;
  store::State state_;
  std::vector<std::pair<store::Transaction, std::function<void()>>> pending_;
  io::Timer timer_;
};

// Gives a framework another store than that of its host.
class FrameworkOnStore final : public framework_host::Framework {
 public:
  FrameworkOnStore(std::unique_ptr<Framework> framework, store::Store& store)
      : framework_(std::move(framework)), store_(store) {}

  absl::StatusOr<std::unique_ptr<framework_host::Leader>> Lead(
      const framework_host::Term& term) override {
    return framework_->Lead({term.epoch, store_});
  }

 private:
  const std::unique_ptr<Framework> framework_;
  store::Store& store_;
};

}  // namespace

SeededFramework::SeededFramework(io::Environment& process,
                                 framework_host::FrameworkHostOptions options,
                                 const NewFactory& new_factory,
                                 store::State state,
                                 ProbeNetwork::Oracle oracle)
    : process_(process),
      network_(process.clock(), process.network(), std::move(oracle)),
      store_(std::make_unique<TimedStore>(process.clock(), std::move(state))),
      host_(*this, std::move(options)) {
  const absl::Status started = host_.Start(
      [&](io::Environment& environment, framework_host::FrameworkHost& host)
          -> absl::StatusOr<std::unique_ptr<framework_host::Framework>> {
        auto framework = new_factory(network_)(environment, host);
        RETURN_IF_ERROR(framework.status());
        return std::make_unique<FrameworkOnStore>(*std::move(framework),
                                                  *store_);
      });
  if (!started.ok()) process.Exit(io::kExitFailure, started.message());
}

}  // namespace quorate::whatif
