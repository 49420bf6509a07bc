// A leading master without its log and its port, for tests: frameworks and
// operators send it HTTP messages, agents use in-memory links, and the test
// controls when registry writes complete.
//
//   Harness master;
//   TestAgent agent(master, "10.0.0.2");
//   agent.Register("cpus:2;mem:1024");
//   TestFramework framework(master);
//   framework.Subscribe();
//   EXPECT_EQ(framework.TakeOffers().size(), 1);

#ifndef QUORATE_CORE_MASTER_TESTING_HARNESS_H_
#define QUORATE_CORE_MASTER_TESTING_HARNESS_H_

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/files/files.h"
#include "core/base/http/testing/fakes.h"
#include "core/log/log_node.h"
#include "core/master/agents/agents.h"
#include "core/master/http/endpoints.h"
#include "core/master/http/operator_api.h"
#include "core/master/http/scheduler_api.h"
#include "core/master/leadership/leadership_state.h"
#include "core/master/maintenance/maintenance.h"
#include "core/master/offers/offers.h"
#include "core/master/offers/role_settings.h"
#include "core/master/state/context.h"
#include "core/master/tasks/frameworks.h"
#include "core/master/tasks/operations.h"
#include "core/master/tasks/tasks.h"
#include "core/master/testing/fake_agent.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/protocol/link/link.h"

namespace quorate::master::testing {

class HarnessEnvironment final : public io::Environment {
 public:
  http::testing::FakeClock& clock() override { return clock_; }
  io::Random& random() override { return random_; }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override;
  // The code under test does not use these; a call is fatal.
  io::Network& network() override;
  io::Disk& disk() override;
  io::Coordination& coordination() override;
  io::Containers& containers() override;
  void Exit(int code, absl::string_view message) override;

 private:
  http::testing::FakeClock clock_;
  io::SeededRandom random_{7};
};

// Applies operations at the next turn of the event loop, unless they are held.
class FakeRegistry final : public RegistryWriter {
 public:
  explicit FakeRegistry(io::Clock& clock) : clock_(clock) {}

  void Apply(registry::Operation operation, OnApplied done) override;
  void Confirm(std::function<void()> done) override {
    if (!deposed_) done();
  }
  const registry::RegistryState& state() const override { return state_; }
  registry::RegistryState& mutable_state() { return state_; }

  // Keeps operations pending until Release().
  void Hold() { held_ = true; }
  void Release();
  // Applies that many of the oldest pending operations now.
  void Answer(int operations);
  // Fails every further operation with `reason`; an OK status ends this.
  void Refuse(absl::Status reason) { rejection_ = std::move(reason); }
  // Simulates lost leadership: pending operations never complete.
  void Lose() { pending_.clear(); }
  // Simulates an unnoticed newer leader: Confirm() never completes.
  void Depose() { deposed_ = true; }
  // Stores a wrong name with every further framework update.
  void Distort() { distorted_ = true; }
  // The number of calls of Apply() so far.
  int asked() const { return asked_; }

 private:
  struct Pending {
    registry::Operation operation;
    OnApplied done;
  };
  void Drain();
  void AnswerNext();

  io::Clock& clock_;
  registry::RegistryState state_;
  bool held_ = false;
  absl::Status rejection_;
  bool distorted_ = false;
  bool deposed_ = false;
  int asked_ = 0;
  std::deque<Pending> pending_;
  io::Timer timer_;
};

// The client's end of a streaming response.
struct StreamEnd {
  std::string bytes;
  bool closed = false;
  std::function<void()> on_peer_left;
};

// The response to a request; empty until the master has sent it.
struct Answer {
  std::optional<http::Response> response;
  std::shared_ptr<StreamEnd> stream;
};

class Harness {
 public:
  // Creates master M1, which recovers the `admitted` agents from its registry.
  explicit Harness(MasterOptions options = {},
                   const std::vector<mesos::v1::AgentInfo>& admitted = {});

  // Creates a successor, which starts from the registry of its predecessor.
  Harness(MasterOptions options, const registry::RegistryState& registry,
          const std::string& id = "M2");

  // Runs what is due within `time`, by default until after the next allocation,
  // and checks the invariants.
  void Run(io::Duration time = std::chrono::milliseconds(5));

  Context& context() { return context_; }
  LeadershipState& leadership_state() { return leadership_state_; }
  // Initially the status of a one-member log that this master leads.
  log::LogStatus& log() { return log_; }
  FakeRegistry& registry() { return registry_; }
  Agents& agents() { return agents_; }
  RoleSettings& roles() { return roles_; }
  Endpoints& endpoints() { return endpoints_; }

  http::Response Send(http::Request request);
  http::Response Get(const std::string& target);
  http::Response Post(const std::string& target, const std::string& body,
                      http::Headers headers = {
                          {"Content-Type", "application/json"}});
  http::Response Send(http::Request request, std::shared_ptr<StreamEnd> stream);
  std::shared_ptr<Answer> Ask(http::Request request,
                              std::shared_ptr<StreamEnd> stream = nullptr);

 private:
  HarnessEnvironment environment_;
  const MasterOptions options_;
  Context context_;
  FakeRegistry registry_;
  LeadershipState leadership_state_;
  log::LogStatus log_;
  Offers offers_;
  Operations operations_;
  Tasks tasks_;
  Frameworks frameworks_;
  Agents agents_;
  RoleSettings roles_;
  files::Files files_;
  SchedulerApi scheduler_api_;
  OperatorApi operator_api_;
  Endpoints endpoints_;
  Maintenance maintenance_;
};

// Returns the operator call MARK_AGENT_GONE.
http::Request MarkGone(const std::string& agent_id);

// An agent on an in-memory link. It sends nothing unless the test asks it to.
class TestAgent : public FakeAgentState {
 public:
  TestAgent(Harness& harness, std::string ip, uint16_t port = 5051);
  ~TestAgent();

  // Opens a new link to the master.
  void Connect();
  // Breaks the link, as a connection reset would.
  void Break();

  void Register(const std::string& resources);
  // Reports the contents of `listing`.
  void Reregister();
  void Send(const wire::AgentMessage& message);
  void SendPong();
  // Sends a status update with a new UUID, and returns the UUID.
  std::string SendUpdate(const std::string& framework_id,
                         const std::string& task_id,
                         mesos::v1::TaskState state);

  // Returns the master's messages since the last call.
  std::vector<wire::AgentMessage> Take();
  // Returns the next message of that kind and drops the earlier ones.
  std::optional<wire::AgentMessage> Next(wire::AgentMessage::KindCase kind);

  bool connected() const;

 private:
  class FakeLink;
  struct Ends;

  Harness& harness_;
  std::shared_ptr<Ends> ends_;
  int updates_ = 0;
};

class TestFramework {
 public:
  using Call = mesos::v1::scheduler::Call;
  using Event = mesos::v1::scheduler::Event;

  // The framework is named "test" and has user "root", role "*" and MULTI_ROLE.
  explicit TestFramework(Harness& harness);

  // Opens a new event stream, with the id of an earlier subscription if any.
  http::Response Subscribe();
  void Disconnect();

  http::Response Send(Call call);
  // Accepts the offers and launches tasks of these ids, each with `resources`.
  http::Response Launch(const std::vector<mesos::v1::Offer>& offers,
                        const std::vector<std::string>& task_ids,
                        const std::string& resources);
  mesos::v1::TaskInfo MakeTask(const mesos::v1::Offer& offer,
                               const std::string& id,
                               const std::string& resources) const;
  http::Response Acknowledge(const mesos::v1::TaskStatus& status);

  // Returns the events since the last call, without heartbeats.
  std::vector<Event> Take();
  // These return the events of one kind and drop the others.
  std::vector<mesos::v1::Offer> TakeOffers();
  std::vector<mesos::v1::TaskStatus> TakeUpdates();

  const std::string& id() const { return info.id().value(); }
  bool closed() const { return stream_->closed; }
  std::string TakeBytes() { return std::exchange(stream_->bytes, {}); }

  mesos::v1::FrameworkInfo info;
  std::vector<std::string> suppressed_roles;
  mesos::v1::scheduler::OfferConstraints offer_constraints;
  std::string stream_id;

 private:
  Harness& harness_;
  std::shared_ptr<StreamEnd> stream_;
};

}  // namespace quorate::master::testing

#endif  // QUORATE_CORE_MASTER_TESTING_HARNESS_H_
