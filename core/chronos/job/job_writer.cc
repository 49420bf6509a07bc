#include "core/chronos/job/job_writer.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/chronos/job/job.pb.h"

namespace quorate::chronos {
namespace {

using google::protobuf::RepeatedPtrField;
using json::JsonWriter;
using json::WriteStrings;

void WriteKeyValues(const RepeatedPtrField<KeyValue>& pairs,
                    absl::string_view key_name, JsonWriter& out) {
  out.StartArray();
  for (const KeyValue& pair : pairs) {
    out.StartObject().Key(key_name).String(pair.key());
    if (pair.secret().empty()) {
      out.Key("value").String(pair.value()).EndObject();
    } else {
      out.Key("secret").String(pair.secret()).EndObject();
    }
  }
  out.EndArray();
}

void WriteUnlessEmpty(absl::string_view key, absl::string_view value,
                      JsonWriter& out) {
  if (!value.empty()) out.Key(key).String(value);
}

void WriteNetwork(const Container::NetworkInfo& network, JsonWriter& out) {
  out.StartObject().Key("name").String(network.name());
  WriteUnlessEmpty("protocol", network.protocol(), out);
  WriteKeyValues(network.labels(), "key", out.Key("labels"));
  out.Key("portMappings").StartArray();
  for (const Container::PortMapping& mapping : network.port_mappings()) {
    // The original returns ports as strings.
    out.StartObject().Key("hostPort").String(absl::StrCat(mapping.host_port()));
    out.Key("containerPort").String(absl::StrCat(mapping.container_port()));
    WriteUnlessEmpty("protocol", mapping.protocol(), out);
    out.EndObject();
  }
  out.EndArray().EndObject();
}

void WriteVolume(const Container::Volume& volume, JsonWriter& out) {
  out.StartObject();
  WriteUnlessEmpty("hostPath", volume.host_path(), out);
  out.Key("containerPath").String(volume.container_path());
  out.Key("mode").String(Container::Volume::Mode_Name(volume.mode()));
  if (volume.has_external()) {
    out.Key("external").StartObject();
    out.Key("name").String(volume.external().name());
    out.Key("provider").String(volume.external().provider());
    WriteKeyValues(volume.external().options(), "key", out.Key("options"));
    out.EndObject();
  }
  out.EndObject();
}

void WriteContainer(const Container& container, JsonWriter& out) {
  out.StartObject();
  out.Key("type").String(Container::Type_Name(container.type()));
  out.Key("image").String(container.image());
  out.Key("network").String(Container::Network_Name(container.network()));
  WriteUnlessEmpty("networkName", container.network_name(), out);
  out.Key("networkInfos").StartArray();
  for (const auto& network : container.network_infos()) {
    WriteNetwork(network, out);
  }
  out.EndArray().Key("volumes").StartArray();
  for (const auto& volume : container.volumes()) WriteVolume(volume, out);
  out.EndArray().Key("forcePullImage").Bool(container.force_pull_image());
  WriteKeyValues(container.parameters(), "key", out.Key("parameters"));
  out.EndObject();
}

void WriteTaskMembers(const JobDefinition& job, JsonWriter& out) {
  out.Key("command").String(job.command());
  out.Key("shell").Bool(job.shell());
  WriteStrings(job.arguments(), out.Key("arguments"));
  WriteKeyValues(job.environment(), "name", out.Key("environmentVariables"));
  out.Key("runAsUser").String(job.run_as_user());
  out.Key("executor").String(job.executor());
  out.Key("executorFlags").String(job.executor_flags());
  out.Key("taskInfoData").String(job.task_info_data());
  out.Key("cpus").Double(job.cpus());
  out.Key("mem").Double(job.mem());
  out.Key("disk").Double(job.disk());
  if (job.gpus() > 0) out.Key("gpus").Int(job.gpus());
  WriteUnlessEmpty("role", job.role(), out);
  WriteStrings(job.uris(), out.Key("uris"));
  out.Key("fetch").StartArray();
  for (const Fetch& fetch : job.fetch()) {
    out.StartObject().Key("uri").String(fetch.uri());
    out.Key("executable").Bool(fetch.executable());
    out.Key("cache").Bool(fetch.cache());
    out.Key("extract").Bool(fetch.extract());
    WriteUnlessEmpty("output_file", fetch.output_file(), out);
    out.EndObject();
  }
  out.EndArray().Key("constraints").StartArray();
  for (const Constraint& constraint : job.constraints()) {
    out.StartArray().String(constraint.attribute());
    out.String(Constraint::Operator_Name(constraint.op()));
    out.String(constraint.value()).EndArray();
  }
  out.EndArray();
  if (job.has_container()) {
    WriteContainer(job.container(), out.Key("container"));
  }
}

}  // namespace

void WriteJobMembers(const JobDefinition& job, absl::string_view schedule,
                     JsonWriter& out) {
  out.Key("name").String(job.name());
  if (job.parents().empty()) {
    out.Key("schedule").String(job.cron().empty() ? schedule : "");
    WriteUnlessEmpty("cron", job.cron(), out);
    out.Key("scheduleTimeZone").String(job.time_zone());
  } else {
    WriteStrings(job.parents(), out.Key("parents"));
  }
  WriteUnlessEmpty("epsilon", job.epsilon(), out);
  out.Key("description").String(job.description());
  out.Key("owner").String(job.owner());
  out.Key("ownerName").String(job.owner_name());
  out.Key("disabled").Bool(job.disabled());
  out.Key("concurrent").Bool(job.concurrent());
  out.Key("softError").Bool(job.soft_error());
  out.Key("highPriority").Bool(job.high_priority());
  if (job.preemptible()) out.Key("preemptible").Bool(true);
  out.Key("retries").Int(job.retries());
  out.Key("maxCompletionTime").Int(job.max_completion_seconds());
  out.Key("dataProcessingJobType").Bool(job.data_processing_job_type());
  if (job.has_async()) out.Key("async").Bool(job.async());
  WriteTaskMembers(job, out);
}

}  // namespace quorate::chronos
