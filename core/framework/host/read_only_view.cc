#include "core/framework/host/read_only_view.h"

#include <map>
#include <utility>

namespace quorate::framework_host {

class ReadOnlyView::Surroundings final : public io::Environment,
                                         public store::Store,
                                         private io::Clock,
                                         private io::Network,
                                         private io::Coordination {
 public:
  Surroundings(io::Environment& real, store::State state)
      : real_(real), state_(std::move(state)) {}

  io::Clock& clock() override { return *this; }
  io::Network& network() override { return *this; }
  io::Coordination& coordination() override { return *this; }
  io::Disk& disk() override { return real_.disk(); }
  io::Random& random() override { return real_.random(); }
  io::Containers& containers() override { return real_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return real_.NewWorkQueue(name);
  }
  // A detector asks for this when it gets no session.
  void Exit(int, absl::string_view) override {}

  const store::State& state() const override { return state_; }
  size_t pending_bytes() const override { return 0; }
  void Commit(store::Transaction transaction,
              std::function<void()> on_durable) override {
    Schedule({}, [this, changes = std::move(transaction).Release(),
                  on_durable = std::move(on_durable)] {
      for (const auto& [key, value] : changes) {
        state_.erase(key);
        if (value) state_.emplace(key, *value);
      }
      if (on_durable) on_durable();
    });
  }

 private:
  io::Instant Now() const override { return real_.clock().Now(); }
  io::WallTime WallNow() const override { return real_.clock().WallNow(); }
  uint64_t Schedule(io::Duration delay,
                    std::function<void()> callback) override {
    const uint64_t id = ++last_timer_;
    if (delay > io::Duration::zero()) return id;
    timers_[id] =
        real_.clock().RunAfter({}, [this, id, callback = std::move(callback)] {
          const auto fired = timers_.extract(id);
          callback();
        });
    return id;
  }
  void Cancel(uint64_t id) override { timers_.erase(id); }

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(const io::Endpoint&,
                                                       OnAccepted) override {
    return absl::PermissionDeniedError("a read-only view opens no port");
  }
  std::unique_ptr<io::Connector> Connect(const io::Endpoint&, io::Duration,
                                         OnConnected) override {
    return std::make_unique<io::Connector>();
  }
  absl::StatusOr<std::unique_ptr<io::CoordinationSession>> Connect(
      const Options&, io::CoordinationSession::Listener*) override {
    return absl::PermissionDeniedError("a read-only view opens no session");
  }

  io::Environment& real_;
  store::State state_;
  uint64_t last_timer_ = 0;
  std::map<uint64_t, io::Timer> timers_;
};

ReadOnlyView::ReadOnlyView(io::Environment& environment, Framework& framework,
                           store::State state)
    : surroundings_(
          std::make_unique<Surroundings>(environment, std::move(state))),
      leader_(framework.View(*surroundings_, *surroundings_)) {}

ReadOnlyView::~ReadOnlyView() = default;

}  // namespace quorate::framework_host
