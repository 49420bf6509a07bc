#include "sim/cluster/nodes/executor_program.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/framework/executor/command_executor.h"
#include "core/framework/executor/stand_in.h"
#include "core/protocol/api/executor.pb.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/subscription.h"
#include "sim/cluster/nodes/thread_executor.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

using ExecutorCall = mesos::v1::executor::Call;
using std::chrono::seconds;

// The agent waits a minute for an executor to subscribe.
constexpr io::Duration kLatestStart = seconds(80);
constexpr io::Duration kLongestPause = seconds(30);
constexpr io::Duration kRepeatedWithin = seconds(2);
// How long the answer to a repeated or senseless request is waited for.
constexpr io::Duration kWaitLimit = seconds(5);

// Writes some bytes on a new connection and ignores the response.
class RawRequest final : private io::Connection::Listener {
 public:
  RawRequest(io::Environment& environment, const io::Endpoint& to,
             std::string bytes, std::function<void()> on_written)
      : bytes_(std::move(bytes)), on_written_(std::move(on_written)) {
    connector_ =
        environment.network().Connect(to, kWaitLimit, [this](auto connected) {
          if (!connected.ok()) return;
          connection_ = *std::move(connected);
          connection_->Start(this);
          connection_->Write(bytes_);
          on_written_();
        });
    end_ =
        environment.clock().RunAfter(2 * kWaitLimit, [this] { over = true; });
  }

  bool over = false;

 private:
  void OnData(absl::string_view) override {}
  void OnClosed(const absl::Status&) override { over = true; }

  const std::string bytes_;
  const std::function<void()> on_written_;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<io::Connection> connection_;
  io::Timer end_;
};

// A network that also passes each request to a callback.
class TappedNetwork final : public io::Network {
 public:
  using OnRequest =
      std::function<void(const io::Endpoint& to, absl::string_view bytes)>;

  TappedNetwork(io::Network& network, OnRequest on_request)
      : network_(network), on_request_(std::move(on_request)) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override {
    return network_.Listen(at, std::move(on_accepted));
  }

  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override {
    return network_.Connect(
        to, timeout,
        [this, on_connected = std::move(on_connected)](auto connected) {
          if (!connected.ok()) return on_connected(connected.status());
          on_connected(std::make_unique<TappedConnection>(*std::move(connected),
                                                          on_request_));
        });
  }

 private:
  class TappedConnection final : public io::Connection {
   public:
    TappedConnection(std::unique_ptr<io::Connection> real,
                     const OnRequest& on_request)
        : real_(std::move(real)), on_request_(on_request) {}

    void Start(Listener* listener) override { real_->Start(listener); }
    bool Write(absl::string_view bytes) override {
      on_request_(real_->peer(), bytes);
      return real_->Write(bytes);
    }
    size_t queued_bytes() const override { return real_->queued_bytes(); }
    void CloseWrite() override { real_->CloseWrite(); }
    void PauseReading() override { real_->PauseReading(); }
    void ResumeReading() override { real_->ResumeReading(); }
    io::Endpoint local() const override { return real_->local(); }
    io::Endpoint peer() const override { return real_->peer(); }

   private:
    const std::unique_ptr<io::Connection> real_;
    const OnRequest& on_request_;
  };

  io::Network& network_;
  const OnRequest on_request_;
};

// An environment with another network.
class Surroundings final : public io::Environment {
 public:
  Surroundings(io::Environment& real, TappedNetwork::OnRequest on_request)
      : real_(real), network_(real.network(), std::move(on_request)) {}

  io::Clock& clock() override { return real_.clock(); }
  io::Network& network() override { return network_; }
  io::Disk& disk() override { return real_.disk(); }
  io::Random& random() override { return real_.random(); }
  io::Coordination& coordination() override { return real_.coordination(); }
  io::Containers& containers() override { return real_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return real_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    real_.Exit(code, message);
  }

 private:
  io::Environment& real_;
  TappedNetwork network_;
};

// A request that no agent can make sense of, of several kinds.
constexpr uint64_t kKindsOfGarbage = 9;

std::string RandomBytes(io::Random& random) {
  std::string bytes(1 + random.Below(300), '\0');
  for (char& c : bytes) c = static_cast<char>(random.Below(256));
  return bytes;
}

ExecutorCall SenselessCall(const executor::ExecutorOptions& options,
                           uint64_t kind, io::Random& random) {
  ExecutorCall call;
  call.mutable_executor_id()->set_value(options.executor_id);
  call.mutable_framework_id()->set_value(options.framework_id);
  call.set_type(ExecutorCall::UPDATE);
  if (kind == 0) return call;  // No update in it.
  auto& status = *call.mutable_update()->mutable_status();
  status.mutable_task_id()->set_value(options.executor_id);
  status.set_state(mesos::v1::TASK_RUNNING);
  status.set_source(mesos::v1::TaskStatus::SOURCE_EXECUTOR);
  status.set_uuid(random.UuidBytes());
  if (kind == 1) status.set_uuid("no uuid");
  if (kind == 2) status.set_source(mesos::v1::TaskStatus::SOURCE_MASTER);
  if (kind == 3) status.set_state(mesos::v1::TASK_STAGING);
  if (kind == 4) status.mutable_task_id()->set_value("../no task\n");
  if (kind == 5) call.mutable_framework_id()->set_value("no framework");
  if (kind == 6) status.mutable_executor_id()->set_value("somebody else");
  return call;
}

std::string HttpPost(const io::Endpoint& to, absl::string_view body,
                     size_t declared) {
  return absl::StrCat("POST /api/v1/executor HTTP/1.1\r\nHost: ", to.ToString(),
                      "\r\nContent-Type: application/json\r\n"
                      "Accept: application/json\r\nContent-Length: ",
                      declared, "\r\n\r\n", body);
}

std::string Garbage(const executor::ExecutorOptions& options,
                    io::Random& random) {
  const uint64_t kind = random.Below(kKindsOfGarbage);
  if (kind == 7) return RandomBytes(random);
  if (kind == 8) {
    const std::string body = RandomBytes(random);
    // Sometimes less is said than was promised.
    const size_t declared = body.size() + random.Below(2) * 100;
    return HttpPost(options.agent, body, declared);
  }
  const std::string body = api::SerializeBody(
      api::MediaType::kJson, SenselessCall(options, kind, random));
  return HttpPost(options.agent, body, body.size());
}

class ExecutorProgram final : public Program {
 public:
  ExecutorProgram(io::Environment& environment, bool has_threads,
                  std::map<std::string, std::string> variables,
                  const ExecutorFaults& faults)
      : process_(static_cast<Process&>(environment)),
        has_threads_(has_threads),
        faults_(faults),
        random_(process_.world().NewRandom(
            absl::StrCat("executor ", process_.name()))),
        surroundings_(environment,
                      [this](const io::Endpoint& to, absl::string_view bytes) {
                        OnRequestSent(to, bytes);
                      }) {
    auto options = executor::OptionsFromEnvironment(std::move(variables));
    if (!options.ok()) {
      environment.Exit(io::kExitFailure, options.status().message());
      return;
    }
    if (Draw(faults_.garbage)) TalkGarbage(*options);
    if (!Draw(faults_.slow)) {
      Begin(*std::move(options));
      return;
    }
    Took(Fault::kExecutorSlow);
    begin_ = process_.clock().RunAfter(
        random_->Between(io::Duration::zero(), kLatestStart),
        [this, options = *std::move(options)] {
          Begin(options);
          PauseLater();
        });
  }

 private:
  bool Draw(double chance) {
    return chance > 0 && random_->Fraction() < chance;
  }
  void Took(Fault fault) { process_.world().Took(fault, process_.name()); }

  void Begin(executor::ExecutorOptions options) {
    io::Environment* environment = &process_;
    if (faults_.repeats > 0) environment = &surroundings_;
    if (has_threads_) {
      thread_executor_.emplace(*environment, process_.host(),
                               std::move(options));
    } else {
      command_executor_.emplace(*environment, std::move(options));
      command_executor_->Start();
    }
  }

  void PauseLater() {
    pause_ = process_.clock().RunAfter(
        random_->Between(io::Duration::zero(), kLongestPause), [this] {
          Took(Fault::kExecutorSlow);
          process_.Pause();
          process_.world().After(
              random_->Between(io::Duration::zero(), kLongestPause), "wakes",
              [&process = process_] { process.Resume(); });
          PauseLater();
        });
  }

  void TalkGarbage(const executor::ExecutorOptions& options) {
    garbage_ = process_.clock().RunAfter(
        random_->Between(io::Duration::zero(), seconds(3)), [this, options] {
          Say(options.agent, Garbage(options, *random_),
              Fault::kExecutorGarbage);
          TalkGarbage(options);
        });
  }

  void OnRequestSent(const io::Endpoint& to, absl::string_view bytes) {
    if (!absl::StartsWith(bytes, "POST ") || !Draw(faults_.repeats)) return;
    const uint64_t number = next_repetition_++;
    repetitions_[number] = process_.clock().RunAfter(
        random_->Between(io::Duration::zero(), kRepeatedWithin),
        [this, number, to, bytes = std::string(bytes)] {
          Say(to, bytes, Fault::kExecutorRepeats);
          repetitions_.erase(number);
        });
  }

  void Say(const io::Endpoint& to, const std::string& bytes, Fault fault) {
    std::erase_if(raw_requests_,
                  [](const auto& utterance) { return utterance->over; });
    raw_requests_.push_back(std::make_unique<RawRequest>(
        process_, to, bytes, [this, fault] { Took(fault); }));
  }

  Process& process_;
  const bool has_threads_;
  const ExecutorFaults faults_;
  const std::unique_ptr<io::Random> random_;
  Surroundings surroundings_;
  io::Timer begin_, pause_, garbage_;
  uint64_t next_repetition_ = 0;
  std::map<uint64_t, io::Timer> repetitions_;
  std::vector<std::unique_ptr<RawRequest>> raw_requests_;
  // One of the two.
  std::optional<executor::CommandExecutor> command_executor_;
  std::optional<ThreadExecutor> thread_executor_;
};

// `mesos-executor stand-in`, which waits for the end of its standard input.
class StandInProgram final : public Program {
 public:
  StandInProgram(io::Environment& environment, const io::ContainerSpec& spec)
      : process_(static_cast<Process&>(environment)),
        stand_in_(environment, spec.arguments.at(2)),
        input_(
            process_.host().containers().stdio.Find(spec.isolation->stdio[0])) {
    if (input_ == nullptr || input_->input_ended()) {
      stand_in_.Start();
      return;
    }
    input_->Open([this] {
      if (!process_.alive()) return;
      process_.Later(io::Duration::zero(), "stands in",
                     [this] { stand_in_.Start(); });
    });
  }
  ~StandInProgram() override {
    if (input_ != nullptr) input_->Close();
  }

 private:
  Process& process_;
  executor::StandIn stand_in_;
  const std::shared_ptr<StdioChannel> input_;
};

}  // namespace

ProgramFactory NewExecutorProgram(const io::ContainerSpec& spec,
                                  const ExecutorFaults& faults) {
  if (spec.arguments.size() > 1 &&
      spec.arguments[1] == executor::kStandInCommand) {
    return [spec](io::Environment& environment) {
      return std::make_unique<StandInProgram>(environment, spec);
    };
  }
  // A container begins once.
  const bool has_threads = absl::EndsWith(spec.program, kThreadExecutor);
  return [has_threads, variables = spec.environment,
          faults](io::Environment& environment) mutable {
    return std::make_unique<ExecutorProgram>(environment, has_threads,
                                             std::move(variables), faults);
  };
}

}  // namespace quorate::sim
