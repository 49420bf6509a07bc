// POST /api/v1: the calls of operators and their tools.

#ifndef QUORATE_CORE_MASTER_HTTP_OPERATOR_API_H_
#define QUORATE_CORE_MASTER_HTTP_OPERATOR_API_H_

#include <map>
#include <string>

#include "core/base/files/files.h"
#include "core/base/http/server.h"
#include "core/master/agents/agents.h"
#include "core/master/offers/role_settings.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"
#include "core/master/tasks/frameworks.h"
#include "core/protocol/api/master.pb.h"
#include "core/protocol/api/media.h"

namespace quorate::master {

class OperatorApi {
 public:
  struct Registered {
    std::string help;
    Dispatch::OperatorHandler handler;
  };
  using Calls = std::map<mesos::v1::master::Call::Type, Registered>;

  OperatorApi(Context& context, Agents& agents, Frameworks& frameworks,
              RoleSettings& roles, files::Files& files);

  // Requires that this master leads.
  void Handle(const http::Request& request, http::Responder responder);

  // See Dispatch::AddOperatorCall.
  void AddCall(mesos::v1::master::Call::Type type, std::string help,
               Dispatch::OperatorHandler handler);
  void SetGate(Gate* gate) { gate_ = gate; }
  const Calls& calls() const { return calls_; }

  // Removes a framework, even one that has not subscribed with this master.
  // Answers once the removal is durable, or with 400 if there is no such
  // framework.
  void TearDown(const std::string& framework_id, http::Responder responder);

  // These answer once the change is durable, or with 400 if it is invalid.
  void UpdateWeights(const http::Request& request, const WeightInfos& infos,
                     http::Responder responder);
  // Answers with 409 if more would be guaranteed than the cluster has.
  void SetQuota(const mesos::v1::quota::QuotaRequest& request,
                http::Responder responder);
  void RemoveQuota(const std::string& role, http::Responder responder);

 private:
  using Call = mesos::v1::master::Call;

  void AddChanges();
  void AddReads();
  void MarkAgentGone(const std::string& agent_id, http::Responder responder);
  void ListFiles(const Call& call, api::MediaType type,
                 http::Responder responder);
  void ReadFile(const Call& call, api::MediaType type,
                http::Responder responder);

  Context& context_;
  Agents& agents_;
  Frameworks& frameworks_;
  RoleSettings& roles_;
  files::Files& files_;
  Gate* gate_ = nullptr;
  Calls calls_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_OPERATOR_API_H_
