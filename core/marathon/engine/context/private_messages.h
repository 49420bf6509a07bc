// The messages that Marathon exchanges with the master and the agents
// themselves. They travel in the MESSAGE calls and events of the scheduler API,
// with the name of their channel in the place of the executor id.
//
//   calls.Send(PrivateMessage(kToMaster, wire::kAgentList, ""));
//   messages.FromMaster<wire::AgentList>(wire::kAgentList, on_list);
//
// Any message may be lost, so a sender repeats its question and must cope
// without an answer.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_PRIVATE_MESSAGES_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_PRIVATE_MESSAGES_H_

#include <functional>
#include <map>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::marathon {

// The master fills in the agent id of all that it relays, so neither an agent
// nor an executor can pose as the master.
inline constexpr char kToMaster[] = "";

mesos::v1::scheduler::Call PrivateMessage(const std::string& agent_id,
                                          absl::string_view channel,
                                          std::string data);

class MessageDispatcher {
 public:
  using Message = mesos::v1::scheduler::Event::Message;

  // Each channel has at most one handler for each kind of sender. `Data` is a
  // protobuf message, or std::string for the bytes as they are.
  template <typename Data>
  void FromMaster(absl::string_view channel,
                  std::function<void(const Data&)> handler) {
    Add(from_master_, channel,
        Decoding<Data>(
            [handler = std::move(handler)](
                const std::string&, const Data& data) { handler(data); }));
  }
  template <typename Data>
  void FromAgent(
      absl::string_view channel,
      std::function<void(const std::string& agent_id, const Data&)> handler) {
    Add(from_agents_, channel, Decoding<Data>(std::move(handler)));
  }

  // Returns false if no handler takes `message`, which is then an executor's. A
  // malformed one is logged and dropped.
  bool Dispatch(const Message& message) const;

 private:
  using Handler = std::function<bool(const Message&)>;  // False if malformed.
  using Handlers = std::map<std::string, Handler>;      // By channel.

  static void Add(Handlers& handlers, absl::string_view channel,
                  Handler handler);
  template <typename Data>
  static Handler Decoding(auto handler) {
    return [handler = std::move(handler)](const Message& message) {
      Data data;
      if constexpr (std::is_same_v<Data, std::string>) {
        data = message.data();
      } else if (!data.ParseFromString(message.data())) {
        return false;
      }
      handler(message.agent_id().value(), data);
      return true;
    };
  }

  Handlers from_master_;
  Handlers from_agents_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_PRIVATE_MESSAGES_H_
