#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/build/git_sha.h"
#include "core/base/build/release.h"
#include "core/base/json/writer.h"
#include "core/master/snapshot/encoders.h"
#include "core/master/state/events.h"
#include "core/protocol/api/json.h"
#include "core/resources/attributes.h"

namespace quorate::master::classic {
namespace {

using json::JsonWriter;
using mesos::v1::FrameworkInfo;
using mesos::v1::TaskState;

constexpr TaskState kCountedStates[] = {
    mesos::v1::TASK_STAGING,  mesos::v1::TASK_STARTING,
    mesos::v1::TASK_RUNNING,  mesos::v1::TASK_KILLING,
    mesos::v1::TASK_FINISHED, mesos::v1::TASK_KILLED,
    mesos::v1::TASK_FAILED,   mesos::v1::TASK_LOST,
    mesos::v1::TASK_ERROR,    mesos::v1::TASK_UNREACHABLE};

// The members that `write` produces, each after a comma.
template <typename Write>
std::string Members(const Write& write) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  write(writer);
  text[0] = ',';
  if (text.size() == 1) text.clear();
  return text;
}

double Seconds(const mesos::v1::TimeInfo& time) {
  return io::ToUnixSeconds(ToWallTime(time));
}

void WriteMessage(JsonWriter& writer, absl::string_view key,
                  const google::protobuf::Message& message) {
  writer.Key(key);
  api::WriteMessage(message, writer);
}

void WriteLabels(JsonWriter& writer, const mesos::v1::Labels& labels) {
  writer.Key("labels").StartArray();
  for (const mesos::v1::Label& label : labels.labels()) {
    api::WriteMessage(label, writer);
  }
  writer.EndArray();
}

void WriteResources(JsonWriter& writer, absl::string_view key,
                    const Resources& resources) {
  writer.Key(key);
  resources.WriteSummary(writer);
}

void WriteResourceList(JsonWriter& writer, absl::string_view key,
                       const Resources& resources) {
  Resources::Protos protos;
  v1::AppendResources(resources, &protos);
  writer.Key(key).StartArray();
  for (const mesos::v1::Resource& resource : protos) {
    api::WriteMessage(resource, writer);
  }
  writer.EndArray();
}

void AppendStatusDetails(const mesos::v1::TaskStatus& status,
                         std::string* out) {
  if (!status.has_labels() && !status.has_container_status() &&
      !status.has_healthy()) {
    return;
  }
  out->append(Members([&](JsonWriter& writer) {
    if (status.has_labels()) WriteLabels(writer, status.labels());
    if (status.has_container_status()) {
      mesos::v1::ContainerStatus container = status.container_status();
      container.clear_executor_pid();
      WriteMessage(writer, "container_status", container);
    }
    if (status.has_healthy()) writer.Key("healthy").Bool(status.healthy());
  }));
}

void WriteLimits(JsonWriter& writer, const mesos::v1::Task& task) {
  // The order of a protobuf map differs between runs.
  std::map<std::string, double> sorted;
  for (const auto& [name, limit] : task.limits()) sorted[name] = limit.value();
  writer.Key("limits").StartObject();
  for (const auto& [name, limit] : sorted) writer.Key(name).Double(limit);
  writer.EndObject();
}

void AppendTaskDetails(const mesos::v1::Task& task, std::string* out) {
  out->append(Members([&](JsonWriter& writer) {
    if (!task.limits().empty()) WriteLimits(writer, task);
    if (task.has_user()) writer.Key("user").String(task.user());
    if (task.has_labels()) WriteLabels(writer, task.labels());
    if (task.has_discovery())
      WriteMessage(writer, "discovery", task.discovery());
    if (task.has_container())
      WriteMessage(writer, "container", task.container());
    if (task.has_health_check()) {
      WriteMessage(writer, "health_check", task.health_check());
    }
  }));
}

void WriteCommand(JsonWriter& writer, const mesos::v1::CommandInfo& command) {
  writer.Key("command").StartObject();
  if (command.has_shell()) writer.Key("shell").Bool(command.shell());
  if (command.has_value()) writer.Key("value").String(command.value());
  writer.Key("argv").StartArray();
  for (const std::string& argument : command.arguments()) {
    writer.String(argument);
  }
  writer.EndArray();
  if (command.has_environment()) {
    WriteMessage(writer, "environment", command.environment());
  }
  writer.Key("uris").StartArray();
  for (const auto& uri : command.uris()) {
    writer.StartObject();
    writer.Key("value").String(uri.value());
    writer.Key("executable").Bool(uri.executable());
    writer.EndObject();
  }
  writer.EndArray();
  writer.EndObject();
}

void WriteAgentInfo(JsonWriter& writer, const std::string& id, int port,
                    const mesos::v1::AgentInfo& info) {
  writer.Key("id").String(id);
  writer.Key("hostname").String(info.hostname());
  writer.Key("port").Int(port);
  writer.Key("attributes");
  WriteAttributes(info.attributes(), writer);
  if (info.has_domain()) WriteMessage(writer, "domain", info.domain());
}

void WriteAgentStatus(JsonWriter& writer, const Agent& agent, bool active) {
  writer.Key("active").Bool(active);
  writer.Key("deactivated").Bool(agent.deactivated);
  writer.Key("version").String(agent.version);
  writer.Key("capabilities").StartArray();
  for (const std::string& capability : agent.capabilities) {
    writer.String(capability);
  }
  writer.EndArray();
  if (agent.drain_info) WriteMessage(writer, "drain_info", *agent.drain_info);
  if (agent.drain_start_time) {
    writer.Key("estimated_drain_start_time_seconds")
        .Double(io::ToUnixSeconds(*agent.drain_start_time));
  }
}

void WriteReserved(JsonWriter& writer, const Resources& total) {
  writer.Key("reserved_resources").StartObject();
  for (const auto& [role, resources] : total.Reserved()) {
    WriteResources(writer, role, resources);
  }
  writer.EndObject();
}

void WriteResourceLists(JsonWriter& writer, const Resources& total,
                        const Resources& used, const Resources& offered) {
  writer.Key("reserved_resources_full").StartObject();
  for (const auto& [role, resources] : total.Reserved()) {
    WriteResourceList(writer, role, resources);
  }
  writer.EndObject();
  WriteResourceList(writer, "unreserved_resources_full", total.Unreserved());
  WriteResourceList(writer, "used_resources_full", used);
  WriteResourceList(writer, "offered_resources_full", offered);
}

void WriteFlags(JsonWriter& writer, const MasterOptions& options) {
  writer.Key("flags").StartObject();
  for (const auto& [name, value] : options.flags) {
    writer.Key(name).String(value);
  }
  writer.EndObject();
}

void WriteBuild(JsonWriter& writer) {
  writer.Key("build_date").String(kBuildDate);
  writer.Key("build_time").Double(kBuildTime);
  writer.Key("build_user").String(kBuildUser);
  if (const std::string sha = GitSha(); !sha.empty()) {
    writer.Key("git_sha").String(sha);
  }
}

void WriteIdentity(JsonWriter& writer, const Context& context) {
  writer.Key("version").String(kVersion);
  WriteBuild(writer);
  writer.Key("start_time").Double(io::ToUnixSeconds(context.start_time));
  if (context.elected_time) {
    writer.Key("elected_time").Double(io::ToUnixSeconds(*context.elected_time));
  }
  writer.Key("id").String(context.id());
  writer.Key("pid").String(context.info.pid());
  writer.Key("hostname").String(context.info.hostname());
  writer.Key("capabilities").StartArray();
  for (const auto& capability : context.info.capabilities()) {
    writer.String(
        mesos::v1::MasterInfo::Capability::Type_Name(capability.type()));
  }
  writer.EndArray();
  if (context.info.has_domain()) {
    WriteMessage(writer, "domain", context.info.domain());
  }
}

void WriteLeader(JsonWriter& writer, const mesos::v1::MasterInfo& leader) {
  writer.Key("leader").String(leader.pid());
  writer.Key("leader_info").StartObject();
  writer.Key("id").String(leader.id());
  writer.Key("pid").String(leader.pid());
  writer.Key("port").Uint(leader.port());
  writer.Key("hostname").String(leader.hostname());
  if (leader.has_domain()) WriteMessage(writer, "domain", leader.domain());
  writer.EndObject();
}

void WriteClusterName(JsonWriter& writer, const MasterOptions& options) {
  if (!options.cluster.empty()) writer.Key("cluster").String(options.cluster);
}

}  // namespace

void TaskEncoder::Append(const Task& task, const TaskIds& ids,
                         std::string* out) {
  mesos::v1::Task info;
  task.info.Unpack(&info);
  Append(task, info, ids, out);
}

// Most of /state is made here, so the members that every task has bypass the
// writer's bookkeeping.
void TaskEncoder::Append(const Task& task, const mesos::v1::Task& info,
                         const TaskIds& ids, std::string* out) {
  JsonWriter writer(out);
  const auto text = [&](absl::string_view before, absl::string_view value) {
    out->append(before.data(), before.size());
    writer.String(value);
  };
  text(R"(,{"id":)", ids.task);
  text(R"(,"name":)", info.name());
  text(R"(,"framework_id":)", ids.framework);
  text(R"(,"executor_id":)", info.executor_id().value());
  text(R"(,"slave_id":)", ids.agent);
  text(R"(,"state":)", mesos::v1::TaskState_Name(info.state()));
  if (resources_ != task.resources) {
    resources_ = task.resources;
    resources_text_ = Members([&](JsonWriter& members) {
      WriteResources(members, "resources", task.resources);
    });
  }
  out->append(resources_text_);
  text(R"(,"role":)", task.role);
  out->append(R"(,"statuses":[)");
  for (const mesos::v1::TaskStatus& status : info.statuses()) {
    if (out->back() != '[') out->push_back(',');
    text(R"({"state":)", mesos::v1::TaskState_Name(status.state()));
    out->append(R"(,"timestamp":)");
    writer.Double(status.timestamp());
    AppendStatusDetails(status, out);
    out->push_back('}');
  }
  out->push_back(']');
  AppendTaskDetails(info, out);
  out->push_back('}');
}

void AppendExecutor(const std::string& framework_id,
                    const std::string& agent_id, const Executor& executor,
                    std::string* out) {
  const mesos::v1::ExecutorInfo& info = executor.info;
  out->push_back(',');
  JsonWriter writer(out);
  writer.StartObject();
  writer.Key("executor_id").String(info.executor_id().value());
  writer.Key("name").String(info.name());
  writer.Key("framework_id").String(framework_id);
  WriteCommand(writer, info.command());
  WriteResources(writer, "resources", executor.resources);
  writer.Key("role").String(executor.role);
  if (info.has_labels()) WriteLabels(writer, info.labels());
  if (info.has_type()) {
    writer.Key("type").String(mesos::v1::ExecutorInfo::Type_Name(info.type()));
  }
  writer.Key("slave_id").String(agent_id);
  writer.EndObject();
}

void AppendOffer(const Offer& offer, std::string* out) {
  out->push_back(',');
  JsonWriter writer(out);
  writer.StartObject();
  writer.Key("id").String(offer.id);
  writer.Key("framework_id").String(offer.framework_id);
  writer.Key("allocation_info").StartObject();
  writer.Key("role").String(offer.role).EndObject();
  writer.Key("slave_id").String(offer.agent_id);
  WriteResources(writer, "resources", offer.resources);
  writer.EndObject();
}

void EncodeAgent(const Cluster& cluster, const Agent& agent, Detail detail,
                 AgentRecord* record) {
  std::string& text = record->text = ",";
  JsonWriter writer(&text);
  writer.StartObject();
  WriteAgentInfo(writer, agent.id, agent.address.port, agent.info);
  writer.Key("pid").String(agent.pid());
  writer.Key("registered_time")
      .Double(io::ToUnixSeconds(agent.registered_time));
  if (agent.reregistered_time) {
    writer.Key("reregistered_time")
        .Double(io::ToUnixSeconds(*agent.reregistered_time));
  }
  WriteResources(writer, "resources", agent.total);
  WriteResources(writer, "used_resources", agent.used);
  WriteResources(writer, "offered_resources", agent.offered);
  Reservations parts{.summary_begin = text.size()};
  WriteReserved(writer, agent.total);
  parts.summary_end = text.size();
  WriteResources(writer, "unreserved_resources", agent.total.Unreserved());
  WriteAgentStatus(writer, agent, record->active);
  parts.lists_begin = text.size();
  if (detail == Detail::kResources) {
    parts.used = cluster.UsedOn(agent);
    parts.offered = cluster.OfferedOn(agent);
    WriteResourceLists(writer, agent.total, parts.used, parts.offered);
  }
  if (agent.total.HasReservations()) {
    parts.total = agent.total;
    record->reservations = std::make_unique<Reservations>(std::move(parts));
  }
}

void EncodeRecoveredAgent(const std::string& id,
                          const mesos::v1::AgentInfo& info,
                          AgentRecord* record) {
  record->text = ",";
  JsonWriter writer(&record->text);
  writer.StartObject();
  WriteAgentInfo(writer, id, info.port(), info);
}

std::string FilteredAgent(const AgentRecord& agent,
                          const auth::ViewFilter& filter) {
  const Reservations& parts = *agent.reservations;
  const auto shown = [&filter](const Resources& resources) {
    return resources.Select(
        [&filter](const auto& resource) { return filter.Resource(resource); });
  };
  const Resources total = shown(parts.total);
  const absl::string_view text = agent.text;
  std::string filtered = absl::StrCat(
      text.substr(0, parts.summary_begin),
      Members([&](JsonWriter& writer) { WriteReserved(writer, total); }),
      text.substr(parts.summary_end, parts.lists_begin - parts.summary_end));
  if (parts.lists_begin == text.size()) return filtered;
  return filtered + Members([&](JsonWriter& writer) {
           WriteResourceLists(writer, total, shown(parts.used),
                              shown(parts.offered));
         });
}

std::string FrameworkSummary(const Snapshot::FrameworkView& framework) {
  const v1::FrameworkMessage& message = framework.record->message;
  const FrameworkInfo& info = message.framework_info();
  return Members([&](JsonWriter& writer) {
    writer.Key("id").String(framework.record->id);
    writer.Key("name").String(info.name());
    WriteResources(writer, "used_resources", framework.used);
    WriteResources(writer, "offered_resources", framework.offered);
    writer.Key("capabilities").StartArray();
    for (const auto& capability : info.capabilities()) {
      writer.String(FrameworkInfo::Capability::Type_Name(capability.type()));
    }
    writer.EndArray();
    writer.Key("hostname").String(info.hostname());
    writer.Key("webui_url").String(info.webui_url());
    writer.Key("active").Bool(message.active());
    writer.Key("connected").Bool(message.connected());
    writer.Key("recovered").Bool(message.recovered());
  });
}

std::string FrameworkDetails(const Snapshot::FrameworkView& framework) {
  const v1::FrameworkMessage& message = framework.record->message;
  const FrameworkInfo& info = message.framework_info();
  return Members([&](JsonWriter& writer) {
    writer.Key("user").String(info.user());
    writer.Key("failover_timeout").Double(info.failover_timeout());
    writer.Key("checkpoint").Bool(info.checkpoint());
    writer.Key("registered_time").Double(Seconds(message.registered_time()));
    writer.Key("unregistered_time")
        .Double(Seconds(message.unregistered_time()));
    if (info.has_principal()) writer.Key("principal").String(info.principal());
    WriteResources(writer, "resources", framework.used + framework.offered);
    if (framework.record->has_reregistered) {
      writer.Key("reregistered_time")
          .Double(Seconds(message.reregistered_time()));
    }
    if (!framework.record->is_multi_role) {
      writer.Key("role").String(info.role());
      return;
    }
    writer.Key("roles").StartArray();
    for (const std::string& role : info.roles()) writer.String(role);
    writer.EndArray();
  });
}

std::string FrameworkTrailer(const Snapshot::FrameworkView& framework) {
  const v1::FrameworkMessage& message = framework.record->message;
  return Members([&](JsonWriter& writer) {
    if (message.framework_info().has_labels()) {
      WriteLabels(writer, message.framework_info().labels());
    }
    WriteMessage(writer, "offer_constraints", message.offer_constraints());
  });
}

std::string Counts(const StateCounts& counts) {
  return Members([&](JsonWriter& writer) {
    for (const TaskState state : kCountedStates) {
      writer.Key(mesos::v1::TaskState_Name(state)).Int(counts[state]);
    }
  });
}

std::string StateHeader(const Context& context, const Snapshot& snapshot,
                        const std::optional<mesos::v1::MasterInfo>& leader,
                        const auth::ViewFilter& filter) {
  const Snapshot::Contents& contents = snapshot.contents();
  const MasterOptions& options = context.options;
  return Members([&](JsonWriter& writer) {
    const auto count = [&writer](absl::string_view key, size_t value) {
      writer.Key(key).Double(static_cast<double>(value));
    };
    WriteIdentity(writer, context);
    count("activated_slaves", snapshot.active_agents());
    count("deactivated_slaves",
          contents.agents.size() - snapshot.active_agents());
    count("unreachable_slaves", contents.unreachable_agents);
    if (leader) WriteLeader(writer, *leader);
    if (!filter.Flags()) return;
    WriteClusterName(writer, options);
    if (auto dir = options.flags.find("log_dir"); dir != options.flags.end()) {
      writer.Key("log_dir").String(dir->second);
    }
    WriteFlags(writer, options);
  });
}

std::string SummaryHeader(const Context& context) {
  return Members([&](JsonWriter& writer) {
    writer.Key("hostname").String(context.info.hostname());
    WriteClusterName(writer, context.options);
  });
}

std::string FlagsObject(const MasterOptions& options) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  WriteFlags(writer, options);
  writer.EndObject();
  return text;
}

std::string VersionObject() {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  WriteBuild(writer);
  writer.Key("version").String(kVersion);
  writer.Key("quorate_version").String(kRelease);
  writer.EndObject();
  return text;
}

}  // namespace quorate::master::classic
