#include "core/master/http/proto_views.h"

#include <glog/logging.h>

#include <string>

#include "core/base/build/git_sha.h"
#include "core/base/json/writer.h"
#include "core/master/snapshot/direct.h"
#include "core/protocol/api/json.h"

namespace quorate::master {
namespace {

using Reply = mesos::v1::master::Response;

Reply Answer(const Context& context, Query::Kind kind) {
  Reply response;
  CHECK(response.ParsePartialFromString(AnswerDirectly(
      context, {.kind = kind, .encoding = Encoding::kProtobuf})));
  return response;
}

template <typename Message>
void WriteList(json::JsonWriter& writer, absl::string_view key,
               const google::protobuf::RepeatedPtrField<Message>& list) {
  writer.Key(key).StartArray();
  for (const Message& item : list) api::WriteMessage(item, writer);
  writer.EndArray();
}

void WriteTasks(json::JsonWriter& writer, const Reply::GetTasks& tasks) {
  writer.Key("get_tasks").StartObject();
  WriteList(writer, "tasks", tasks.tasks());
  WriteList(writer, "unreachable_tasks", tasks.unreachable_tasks());
  WriteList(writer, "completed_tasks", tasks.completed_tasks());
  writer.EndObject();
}

void WriteExecutors(json::JsonWriter& writer,
                    const Reply::GetExecutors& executors) {
  writer.Key("get_executors").StartObject();
  WriteList(writer, "executors", executors.executors());
  writer.EndObject();
}

void WriteFrameworks(json::JsonWriter& writer,
                     const Reply::GetFrameworks& frameworks) {
  writer.Key("get_frameworks").StartObject();
  WriteList(writer, "frameworks", frameworks.frameworks());
  WriteList(writer, "completed_frameworks", frameworks.completed_frameworks());
  writer.EndObject();
}

void WriteAgents(json::JsonWriter& writer, const Reply::GetAgents& agents) {
  writer.Key("get_agents").StartObject();
  WriteList(writer, "agents", agents.agents());
  WriteList(writer, "recovered_agents", agents.recovered_agents());
  writer.EndObject();
}

// False for a reply without such lists.
bool WriteLists(json::JsonWriter& writer, const Reply& reply) {
  switch (reply.type()) {
    case Reply::GET_TASKS:
      WriteTasks(writer, reply.get_tasks());
      return true;
    case Reply::GET_EXECUTORS:
      WriteExecutors(writer, reply.get_executors());
      return true;
    case Reply::GET_FRAMEWORKS:
      WriteFrameworks(writer, reply.get_frameworks());
      return true;
    case Reply::GET_AGENTS:
      WriteAgents(writer, reply.get_agents());
      return true;
    case Reply::GET_STATE:
      writer.Key("get_state").StartObject();
      WriteTasks(writer, reply.get_state().get_tasks());
      WriteExecutors(writer, reply.get_state().get_executors());
      WriteFrameworks(writer, reply.get_state().get_frameworks());
      WriteAgents(writer, reply.get_state().get_agents());
      writer.EndObject();
      return true;
    default:
      return false;
  }
}

}  // namespace

std::string ReplyJson(const Reply& reply) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("type").String(Reply::Type_Name(reply.type()));
  if (!WriteLists(writer, reply)) return api::MessageToJson(reply);
  writer.EndObject();
  return text;
}

void FillVersion(mesos::v1::VersionInfo* info) {
  info->set_version(kVersion);
  info->set_build_date(kBuildDate);
  info->set_build_time(kBuildTime);
  info->set_build_user(kBuildUser);
  if (const std::string sha = GitSha(); !sha.empty()) info->set_git_sha(sha);
}

void FillMaster(const Context& context, Reply::GetMaster* master) {
  *master->mutable_master_info() = context.info;
  master->set_start_time(io::ToUnixSeconds(context.start_time));
  if (context.elected_time) {
    master->set_elected_time(io::ToUnixSeconds(*context.elected_time));
  }
}

void FillAgents(const Context& context, Reply::GetAgents* agents) {
  agents->MergeFrom(Answer(context, Query::Kind::kAgents).get_agents());
}

void FillFrameworks(const Context& context, Reply::GetFrameworks* frameworks) {
  frameworks->MergeFrom(
      Answer(context, Query::Kind::kFrameworks).get_frameworks());
}

void FillExecutors(const Context& context, Reply::GetExecutors* executors) {
  executors->MergeFrom(
      Answer(context, Query::Kind::kExecutors).get_executors());
}

void FillTasks(const Context& context, Reply::GetTasks* tasks) {
  tasks->MergeFrom(Answer(context, Query::Kind::kTasks).get_tasks());
}

}  // namespace quorate::master
