#include "sim/simulate/testing/sample_export.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "core/base/version.h"

namespace quorate::whatif {
namespace {

using absl::Substitute;

// clang-format off
constexpr char kHead[] =
    R"({"format":"quorate-export","version":1,"time":1772323200})" "\n"
    R"({"cluster":{"cluster":"sample","version":"$0","flags":{"quorum":"2"}}})" "\n"
    R"({"marathon":{"frameworkId":"M","marathon_config":{"mesos_role":"shop"}}})" "\n";
constexpr char kAgent[] =
    R"({"agent":{"id":"$0","hostname":"$0","port":5051,"active":true,)"
    R"("attributes":{"rack":"$1"},"unreserved_resources":{"cpus":$2,)"
    R"("mem":$3,"disk":1000,"ports":"[31000-32000]"},)"
    R"("reserved_resources_full":{"shop":[$4]}}})" "\n";
constexpr char kReserved[] =
    R"({"name":"$0","type":"SCALAR","scalar":{"value":$1},"role":"shop",)"
    R"("reservation":{"labels":{"labels":[)"
    R"({"key":"marathon_framework_id","value":"M"},)"
    R"({"key":"marathon_task_id","value":"$2"}]}}$3})";
constexpr char kVolume[] =
    R"(,"disk":{"persistence":{"id":"$0#data#$1"},)"
    R"("volume":{"container_path":"data","mode":"RW"}})";
constexpr char kTask[] =
    R"({"id":"$0","name":"$1","framework_id":"$2","slave_id":"$3",)"
    R"("executor_id":"$4","state":"TASK_RUNNING","role":"$5","resources":{$6}})";
constexpr char kInstance[] =
    R"({"id":"$0","appId":"$1","stagedAt":"2026-02-01T00:00:00.000Z",)"
    R"("startedAt":"2026-02-01T00:00:03.000Z","healthCheckResults":[)"
    R"({"alive":true,"firstSuccess":"2026-02-01T00:00:07.000Z"}]})";
constexpr char kResidentApp[] =
    R"({"id":"$0","cmd":"db","cpus":1,"mem":128,"instances":1,)"
    R"("portDefinitions":[],"container":{"type":"MESOS","volumes":[)"
    R"({"containerPath":"data","mode":"RW","persistent":{"size":100}}]}})";
constexpr char kPod[] =
    R"({"id":"$0","scaling":{"kind":"fixed","instances":1},)"
    R"("networks":[{"mode":"host"}],"containers":[$1]})";
constexpr char kContainer[] =
    R"({"name":"$0","exec":{"command":{"shell":"run"}},)"
    R"("resources":{"cpus":0.5,"mem":32}})";
constexpr char kExecutor[] =
    R"({"executor_id":"$0","framework_id":"M","slave_id":"$1","role":"shop",)"
    R"("resources":{"cpus":0.1,"mem":32,"disk":10}})";
// clang-format on

}  // namespace

void SampleExport::AddAgent(const std::string& name, const std::string& rack,
                            int cpus) {
  agents_[name] = {rack, cpus};
}

std::string SampleExport::NewUuid() {
  return absl::StrFormat("%08x-0000-4000-8000-000000000000", ++uuids_);
}

void SampleExport::AddApp(const std::string& id,
                          const std::vector<std::string>& agents,
                          const std::string& members) {
  AddRecord("app",
            Substitute(R"({"id":"$0","cmd":"serve","instances":$1$2$3})", id,
                       agents.size(), members.empty() ? "" : ",", members));
  for (const std::string& agent : agents) {
    const std::string task =
        absl::StrCat(id.substr(1), ".instance-", NewUuid(), "._app.1");
    const std::string resources =
        Substitute(R"("cpus":1,"mem":128,"ports":"[$0-$0]")",
                   agents_.at(agent).next_port++);
    AddRecord("task",
              Substitute(kTask, task, id, "M", agent, "", "shop", resources));
    AddRecord("instance", Substitute(kInstance, task, id));
  }
}

void SampleExport::AddResidentApp(const std::string& id,
                                  const std::string& agent) {
  const std::string task = absl::StrCat(id.substr(1), ".", NewUuid());
  const std::string volume = Substitute(kVolume, id.substr(1), NewUuid());
  std::vector<std::string>& reserved = agents_.at(agent).reserved;
  reserved.push_back(Substitute(kReserved, "cpus", 1, task, ""));
  reserved.push_back(Substitute(kReserved, "mem", 128, task, ""));
  reserved.push_back(Substitute(kReserved, "disk", 100, task, volume));
  AddRecord("app", Substitute(kResidentApp, id));
  AddRecord("task", Substitute(kTask, task, id, "M", agent, "", "shop",
                               R"("cpus":1,"mem":128,"disk":100)"));
}

void SampleExport::AddPod(const std::string& id, const std::string& agent) {
  const std::string uuid = NewUuid();
  const std::string executor =
      absl::StrCat("instance-", id.substr(1), ".", uuid);
  std::vector<std::string> containers;
  for (const char* name : {"main", "sidecar"}) {
    containers.push_back(Substitute(kContainer, name));
    const std::string task =
        absl::StrCat(id.substr(1), ".instance-", uuid, ".", name);
    AddRecord("task", Substitute(kTask, task, name, "M", agent, executor,
                                 "shop", R"("cpus":0.5,"mem":32)"));
  }
  AddRecord("executor", Substitute(kExecutor, executor, agent));
  AddRecord("pod", Substitute(kPod, id, absl::StrJoin(containers, ",")));
}

void SampleExport::AddTask(const std::string& framework, const std::string& id,
                           const std::string& agent, double cpus) {
  AddRecord("task", Substitute(kTask, id, id, framework, agent, "", "*",
                               absl::StrCat(R"("cpus":)", cpus)));
}

void SampleExport::AddRecord(absl::string_view kind, absl::string_view json) {
  absl::StrAppend(&records_, "{\"", kind, "\":", json, "}\n");
}

std::string SampleExport::Bytes() const {
  std::string bytes = Substitute(kHead, kVersion);
  for (const auto& [name, agent] : agents_) {
    bytes += Substitute(kAgent, name, agent.rack, agent.cpus, agent.cpus * 1024,
                        absl::StrJoin(agent.reserved, ","));
  }
  return absl::StrCat(bytes, records_, "{\"end\":{}}\n");
}

}  // namespace quorate::whatif
