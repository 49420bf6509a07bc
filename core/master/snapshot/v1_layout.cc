// The layouts of the operator API's GET_STATE, its parts, and SUBSCRIBED.

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "core/master/snapshot/encoders.h"
#include "core/master/snapshot/layout.h"
#include "core/master/state/limits.h"
#include "core/protocol/api/media.h"

namespace quorate::master {
namespace {

using mesos::v1::master::Event;
using mesos::v1::master::Response;

class V1Layout final : public Layout {
 public:
  V1Layout(Query wanted, std::shared_ptr<Snapshot> snapshot, const Meter& meter)
      : Layout(std::move(wanted), std::move(snapshot), meter) {
    switch (query().kind) {
      case Query::Kind::kState:
        Begin(Response::GET_STATE);
        State(Response::kGetStateFieldNumber);
        break;
      case Query::Kind::kAgents:
        Begin(Response::GET_AGENTS);
        Agents(Response::kGetAgentsFieldNumber);
        break;
      case Query::Kind::kFrameworks:
        Begin(Response::GET_FRAMEWORKS);
        Frameworks(Response::kGetFrameworksFieldNumber);
        break;
      case Query::Kind::kTasks:
        Begin(Response::GET_TASKS);
        Tasks(Response::kGetTasksFieldNumber);
        break;
      case Query::Kind::kExecutors:
        Begin(Response::GET_EXECUTORS);
        Executors(Response::kGetExecutorsFieldNumber);
        break;
      case Query::Kind::kSubscribed:
        Subscribed();
        return;
      case Query::Kind::kSummary:
        LOG(FATAL) << "this query has no v1 form";
    }
    End();
  }

 private:
  bool is_json() const { return query().encoding == Encoding::kJson; }

  // Adds the fields of `message` to the message that is open. In protobuf the
  // order of fields does not matter.
  void AddFields(const google::protobuf::Message& message) {
    if (!is_json()) {
      return document().Copy(
          api::SerializeBody(api::MediaType::kProtobuf, message));
    }
    std::string members = api::SerializeBody(api::MediaType::kJson, message);
    members.front() = ',';
    members.pop_back();
    document().Copy(members);
  }

  void Begin(Response::Type type) {
    Then([this, type] {
      Response head;
      head.set_type(type);
      if (is_json()) document().Copy("{");
      AddFields(head);
    });
  }

  void End() {
    if (is_json()) Then([this] { document().Copy("}"); });
  }

  void Open(const char* name, int field) {
    Then([this, name, field] { document().OpenMessage(name, field); });
  }
  void Close() {
    Then([this] { document().CloseMessage(); });
  }

  // JSON has these lists even if they are empty: clients iterate over them
  // without checking.
  void OpenList(const char* name) {
    Then([this, name] { document().OpenList(name); });
  }
  void CloseList() {
    Then([this] { document().CloseList(); });
  }
  void List(const char* name, Which which,
            std::function<void(const FrameworkView&)> add) {
    OpenList(name);
    ForEachFramework(which, std::move(add));
    CloseList();
  }

  void Subscribed() {
    Then([this] {
      Event head;
      head.set_type(Event::SUBSCRIBED);
      document().OpenRecord();
      if (is_json()) document().Copy("{");
      AddFields(head);
    });
    Open("subscribed", Event::kSubscribedFieldNumber);
    State(Event::Subscribed::kGetStateFieldNumber);
    Then([this] {
      Event::Subscribed rest;
      rest.set_heartbeat_interval_seconds(
          std::chrono::duration<double>(kHeartbeatInterval).count());
      AddFields(rest);
    });
    Close();
    End();
    Then([this] { document().CloseRecord(); });
  }

  void State(int field) {
    Open("get_state", field);
    Tasks(Response::GetState::kGetTasksFieldNumber);
    Executors(Response::GetState::kGetExecutorsFieldNumber);
    Frameworks(Response::GetState::kGetFrameworksFieldNumber);
    Agents(Response::GetState::kGetAgentsFieldNumber);
    Close();
  }

  void Tasks(int field) {
    Open("get_tasks", field);
    List("tasks", Which::kLive,
         [this](const FrameworkView& framework) { AddTasks(framework); });
    List("unreachable_tasks", Which::kAll,
         [this](const FrameworkView& framework) {
           AddPastTasks(framework, framework.history->unreachable);
         });
    List("completed_tasks", Which::kAll,
         [this](const FrameworkView& framework) {
           AddPastTasks(framework, framework.history->completed);
         });
    Close();
  }

  void Executors(int field) {
    Open("get_executors", field);
    List("executors", Which::kLive,
         [this](const FrameworkView& framework) { AddExecutors(framework); });
    Close();
  }

  void Frameworks(int field) {
    Open("get_frameworks", field);
    List("frameworks", Which::kLive, [this](const FrameworkView& framework) {
      AddFramework(framework, Response::GetFrameworks::kFrameworksFieldNumber);
    });
    List("completed_frameworks", Which::kCompleted,
         [this](const FrameworkView& framework) {
           AddFramework(
               framework,
               Response::GetFrameworks::kCompletedFrameworksFieldNumber);
         });
    Close();
  }

  void AddFramework(const FrameworkView& framework, int field) {
    v1::FrameworkMessage message = framework.record->message;
    v1::AppendResources(framework.used, message.mutable_allocated_resources());
    v1::AppendResources(framework.offered, message.mutable_offered_resources());
    document().OpenMessage("", field);
    AddFields(message);
    if (!framework.offers.empty()) {
      document().OpenList("offers");
      AddOffers(framework);
      document().CloseList();
    }
    document().CloseMessage();
    Spend(Budget::kPerObject);
  }

  void Agents(int field) {
    Open("get_agents", field);
    OpenList("agents");
    ForEach(0, contents().agents.size(), [this](size_t i) {
      AddAgent(*contents().agents[i], /*recovered=*/false);
    });
    CloseList();
    OpenList("recovered_agents");
    ForEach(0, contents().recovered_agents.size(), [this](size_t i) {
      AddAgent(*contents().recovered_agents[i], /*recovered=*/true);
    });
    CloseList();
    Close();
  }

  void AddAgent(const AgentRecord& agent, bool recovered) {
    if (agent.reservations == nullptr || query().filter.all()) {
      return document().Refer(agent.text);
    }
    v1::AgentMessage message = agent.reservations->message;
    v1::FilterAgent(query().filter, &message);
    std::string text;
    if (recovered) {
      v1::AppendElement(query().encoding,
                        Response::GetAgents::kRecoveredAgentsFieldNumber,
                        message.agent_info(), &text);
    } else {
      v1::AppendElement(query().encoding,
                        Response::GetAgents::kAgentsFieldNumber, message,
                        &text);
    }
    document().Copy(text);
    Spend(2 * text.size());
  }
};

}  // namespace

std::unique_ptr<Layout> MakeV1Layout(Query query,
                                     std::shared_ptr<Snapshot> snapshot,
                                     const Meter& meter) {
  return std::make_unique<V1Layout>(std::move(query), std::move(snapshot),
                                    meter);
}

}  // namespace quorate::master
