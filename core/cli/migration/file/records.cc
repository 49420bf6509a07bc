#include "core/cli/migration/file/records.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text/text.h"
#include "core/cli/migration/file/facts.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/deployments.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::migration {
namespace {

template <typename T>
absl::Status CheckEach(const char* kind, const Export::Records& records) {
  for (const json::Value& record : records) {
    T decoded;
    const std::string problem =
        record.is_null() ? "" : client::ReadInto(record, decoded);
    if (problem.empty()) continue;
    // The rest of the record may hold secrets.
    return absl::InvalidArgumentError(absl::StrCat(
        "in ", kind, " number ", &record - records.data() + 1,
        IdOf(record).empty() ? "" : ", ",
        text::Escaped(IdOf(record).substr(0, 200)), ", ", problem));
  }
  return absl::OkStatus();
}

}  // namespace

void Source::Read(const client::Field& in) {
  in.Optional("address", address);
  in.Optional("frameworkId", framework_id);
  in.Optional("api", api);
  in.Optional("released", released);
}

void ServerRecord::Read(const client::Field& in) {
  in.Required("type", type);
  in.Required("address", address);
  in.Optional("id", agent_id);
  name = address;
  in.Optional("hostname", name);
  in.Required("flags", flags);
}

void Omission::Read(const client::Field& in) {
  in.Required("object", object);
  in.Optional("error", error);
  in.Optional("flags_of", flags_of);
  // Files of releases up to 3.3 lack the key.
  if (absl::string_view rest = object;
      flags_of.empty() && absl::ConsumePrefix(&rest, "the flags of "))
    flags_of = std::string(rest.substr(0, rest.find(' ')));
}

absl::string_view IdOf(const json::Value& record) {
  return record["id"].AsString();
}

absl::Status CheckRecords(const Export& file) {
  absl::Status status;
  status.Update(CheckEach<client::MasterState>("cluster", {file.cluster}));
  status.Update(CheckEach<ServerRecord>("server", file.servers));
  status.Update(CheckEach<client::Agent>("agent", file.agents));
  status.Update(CheckEach<client::Framework>("framework", file.frameworks));
  status.Update(CheckEach<client::Task>("task", file.tasks));
  status.Update(CheckEach<client::Allocation>("executor", file.executors));
  status.Update(CheckEach<client::Weight>("weight", file.weights));
  status.Update(CheckEach<client::Quota>("quota", file.quotas));
  status.Update(CheckEach<client::Window>("window", file.windows));
  status.Update(CheckEach<client::Machine>("down_machine", file.down_machines));
  status.Update(CheckEach<client::MarathonInfo>("marathon", {file.marathon}));
  status.Update(CheckEach<client::Group>("group", file.groups));
  status.Update(CheckEach<client::Definition>("app", file.apps));
  status.Update(CheckEach<client::Definition>("pod", file.pods));
  status.Update(CheckEach<client::AppTask>("instance", file.instances));
  status.Update(
      CheckEach<client::PodInstance>("pod_instance", file.pod_instances));
  status.Update(CheckEach<client::Deployment>("deployment", file.deployments));
  status.Update(CheckEach<client::Job>("job", file.jobs));
  status.Update(CheckEach<MasterFacts>("cluster", {file.cluster}));
  status.Update(CheckEach<MarathonFacts>("marathon", {file.marathon}));
  status.Update(CheckEach<ChronosFacts>("chronos", {file.chronos}));
  return status;
}

}  // namespace quorate::migration
