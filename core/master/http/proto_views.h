// The master's state as v1 messages, for the operator API. Pure.
//
// The functions about the cluster build the whole answer at once. The master's
// calls use StateReads instead.

#ifndef QUORATE_CORE_MASTER_HTTP_PROTO_VIEWS_H_
#define QUORATE_CORE_MASTER_HTTP_PROTO_VIEWS_H_

#include <string>

#include "core/master/state/context.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::master {

void FillVersion(mesos::v1::VersionInfo* info);
void FillMaster(const Context& context,
                mesos::v1::master::Response::GetMaster* master);
void FillAgents(const Context& context,
                mesos::v1::master::Response::GetAgents* agents);
void FillFrameworks(const Context& context,
                    mesos::v1::master::Response::GetFrameworks* frameworks);
void FillExecutors(const Context& context,
                   mesos::v1::master::Response::GetExecutors* executors);
void FillTasks(const Context& context,
               mesos::v1::master::Response::GetTasks* tasks);

// Returns the reply as JSON. Lists of tasks, agents, frameworks and executors
// are written even if they are empty, because clients iterate over them without
// checking that they exist.
std::string ReplyJson(const mesos::v1::master::Response& reply);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_PROTO_VIEWS_H_
