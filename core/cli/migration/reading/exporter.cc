#include "core/cli/migration/reading/exporter.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/version.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/facts.h"
#include "core/cli/migration/file/records.h"
#include "core/cli/migration/reading/answers.h"
#include "core/definitions/json/read.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/hosts.h"
#include "core/protocol/client/principals.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

using json::Value;

constexpr size_t kMaxConnections = 64;

Value Text(absl::string_view text) { return Value(std::string(text)); }

// Moves `origin` to the front of the instances, or adds it there.
Service Preferring(const Origin& origin, Service service) {
  std::erase_if(service.origins,
                [&](const Origin& each) { return each.Url() == origin.Url(); });
  service.origins.insert(service.origins.begin(), origin);
  return service;
}

Value AddressOf(const Service& service) {
  return Value(absl::StrJoin(service.origins, ",",
                             [](std::string* out, const Origin& origin) {
                               out->append(origin.Url());
                             }));
}

// Returns no origin for a text that is not an address.
std::vector<Origin> OriginsIn(absl::string_view text, bool tls) {
  std::vector<Origin> origins =
      ParseOrigins(text, {.port = 80}).value_or(std::vector<Origin>());
  for (Origin& origin : origins) origin.tls |= tls;
  return origins;
}

}  // namespace

Exporter::Exporter(Options options, Done done)
    : options_(std::move(options)),
      done_(std::move(done)),
      first_client_(options_.transport, options_.cluster.masters) {
  export_.time = io::ToUnixSeconds(options_.transport.clock->WallNow());
  first_client_.Send(
      {.target = "/state"},
      [this](const absl::StatusOr<std::string>& body) { OnState(body); });
}

void Exporter::OnState(const absl::StatusOr<std::string>& body) {
  const absl::Status read =
      body.ok() ? answers::AddState(*body, export_) : body.status();
  if (!read.ok()) {
    const Done done = done_;
    return done(absl::Status(
        read.code(),
        absl::StrCat("cannot read the masters' state: ", read.message())));
  }
  ReadMasters(first_client_.origin());
  ReadMarathon();
  ReadChronos();
  StartQueues();
}

void Exporter::ReadMasters(const Origin& leader) {
  const Service masters = Preferring(leader, options_.cluster.masters);
  export_.cluster = With(export_.cluster, "address", AddressOf(masters));
  Queue& queue = NewQueue(masters);
  Push(queue, {"the agents", "/slaves", [this](absl::string_view body) {
                 RETURN_IF_ERROR(answers::AddAgents(body, export_));
                 if (options_.agent_flags) ReadAgentFlags();
                 return absl::OkStatus();
               }});
  Push(queue, {"the roles", "/roles", Adding(answers::AddRoles)});
  Push(queue, {"the weights", "/weights", Adding(answers::AddWeights)});
  Push(queue, {"the quotas", "/quota", Adding(answers::AddQuotas)});
  Push(queue, {"the maintenance schedule", "/maintenance/schedule",
               Adding(answers::AddSchedule)});
  Push(queue, {"the machines that are down", "/maintenance/status",
               Adding(answers::AddDownMachines)});
  if (!options_.master_flags) return;
  ReadFacts(queue, "/quorum", export_.cluster, "quorum", [this, &queue] {
    ReadMasterPlaces();
    ReadHostNames(queue);
  });
  for (const Origin& master : masters.origins) {
    ReadServer(master, With({}, "type", Text("master")));
  }
}

void Exporter::ReadFacts(Queue& queue, const std::string& target, Value& record,
                         const char* key, const std::function<void()>& then) {
  if (!options_.master_flags ||
      client::As<client::MasterState>(export_.cluster).build_user != kBuildUser)
    return;
  const auto store = [&record, key, then](absl::string_view body) {
    absl::StatusOr<Value> answer = json::Parse(body);
    RETURN_IF_ERROR(answer.status());
    record = With(record, key, *std::move(answer));
    then();
    return absl::OkStatus();
  };
  Push(queue, {"what a simulation needs", target, store, [] {}});
}

void Exporter::ReadMasterPlaces() {
  const auto quorum = client::As<MasterFacts>(export_.cluster).quorum;
  if (!quorum) return;
  for (const client::QuorumMember& member : quorum->members) {
    const Origin& leader = first_client_.origin();
    const std::vector<Origin> origins =
        member.self ? std::vector{leader}
                    : OriginsIn(member.address, leader.tls);
    if (member.state == "silent" || origins.empty()) continue;
    const auto store = [this,
                        address = member.address](absl::string_view body) {
      const auto place = client::DecodeText<MasterPlace>(std::string(body));
      RETURN_IF_ERROR(place.status());
      const Value flags(Value::Object{{"hostname", Text(place->hostname)},
                                      {"domain", Text(place->domain)}});
      export_.cluster = With(
          export_.cluster, "places",
          With(export_.cluster["places"], address, With({}, "flags", flags)));
      return absl::OkStatus();
    };
    Push(NewQueue({origins, options_.cluster.masters.authorization}),
         {.object = member.address,
          .target = "/flags",
          .handler = store,
          .optional = true});
  }
}

void Exporter::ReadHostNames(Queue& queue) {
  const auto store = [this](absl::string_view body) {
    const auto list = client::DecodeText<client::HostList>(std::string(body));
    RETURN_IF_ERROR(list.status());
    Value::Object names;
    for (const client::JoinedHost& host : list->hosts) {
      for (const std::string& id : host.agent_ids)
        names.emplace(id, Text(host.name));
    }
    if (!names.empty()) {
      export_.cluster =
          With(export_.cluster, "hostNames", Value(std::move(names)));
    }
    return absl::OkStatus();
  };
  Push(queue, {.object = "the names of the hosts",
               .target = "/hosts",
               .handler = store,
               .optional = true});
}

void Exporter::ReadAgentFlags() {
  for (const auto& agent : client::AllAs<client::Agent>(export_.agents)) {
    const std::vector<Origin> origins =
        OriginsIn(agent.Address(), first_client_.origin().tls);
    if (origins.empty()) {
      Omit(absl::StrCat("the flags of agent ", agent.id),
           "the master has no address for it", "agent");
      continue;
    }
    ReadServer(
        origins[0],
        Value(Value::Object{
            {"type", Text("agent")},
            {"id", Text(agent.id)},
            {"hostname", Text(agent.hostname)},
            {"version", agent.version ? Text(*agent.version) : Value()}}));
  }
}

// Completes `record` with the server's flags and, if it has none, its version.
void Exporter::ReadServer(const Origin& origin, Value record, bool may_relay) {
  const std::string object = absl::StrCat(
      "the flags of ", record["type"].AsString(), " ", origin.Url());
  const auto server =
      std::make_shared<Value>(With(record, "address", Value(origin.Url())));
  // An agent gets no login from a cluster whose master can vouch for the
  // caller.
  const std::string& login = options_.cluster.masters.authorization;
  const bool is_relayed =
      may_relay && !login.empty() && record["type"].AsString() == "agent";
  Queue& queue =
      NewQueue({{is_relayed ? first_client_.origin() : origin}, login});
  queue.flags_of = std::string(record["type"].AsString());
  const auto take = [server](absl::string_view body, const char* key) {
    const absl::StatusOr<Value> answer = json::Parse(body);
    if (!answer.ok() || (*answer)[key].is_null()) {
      return absl::InvalidArgumentError(
          absl::StrCat("the answer has no ", key));
    }
    *server = With(*server, key, (*answer)[key]);
    return absl::OkStatus();
  };
  if (record["version"].is_null() && !is_relayed) {
    Push(queue, {object, "/version", [take](absl::string_view body) {
                   return take(body, "version");
                 }});
  }
  Read flags{object, "/flags", [this, server, take](absl::string_view body) {
               RETURN_IF_ERROR(take(body, "flags"));
               export_.servers.push_back(std::move(*server));
               return absl::OkStatus();
             }};
  if (is_relayed) {
    flags.target = "/ui/agent/flags?agent_id=" +
                   http::PercentEncode(record["id"].AsString());
    flags.if_missing = [this, origin, record] {
      ReadServer(origin, record, /*may_relay=*/false);
    };
  }
  Push(queue, std::move(flags));
}

// Returns the framework that has an address of `service`, or else the only one
// whose name begins with `name`. Gives `service` its address if it has none.
const Value* Exporter::FindFramework(absl::string_view name, Service& service) {
  const auto origins_of = [this](const Value& framework) {
    return OriginsIn(client::As<client::Framework>(framework).webui_url,
                     first_client_.origin().tls);
  };
  std::vector<const Value*> named;
  for (const Value& framework : export_.frameworks) {
    for (const Origin& own : origins_of(framework)) {
      if (std::ranges::count(service.origins, own.Url(), &Origin::Url) > 0) {
        return &framework;
      }
    }
    if (client::IsNameOf(client::As<client::Framework>(framework).name, name)) {
      named.push_back(&framework);
    }
  }
  if (named.size() == 1 && service.origins.empty()) {
    // Any framework may take this name, and would get the login.
    const std::string principal =
        client::As<client::Framework>(*named[0]).principal;
    if (service.authorization.empty() || principal.empty() ||
        principal == name || client::AcceptsAnyPrincipal(export_.cluster)) {
      service.origins = origins_of(*named[0]);
    }
  }
  if (!named.empty() && service.origins.empty()) {
    Omit(name, absl::StrCat("its address is not known; name it with --", name));
  }
  return named.size() == 1 ? named[0] : nullptr;
}

void Exporter::ReadMarathon() {
  Service& marathon = options_.cluster.marathon;
  FindFramework("marathon", marathon);
  if (marathon.origins.empty()) return;
  Queue& queue = NewQueue(marathon);
  const auto on_groups = [this, &queue](absl::string_view body) {
    RETURN_IF_ERROR(answers::AddGroups(body, export_));
    ReadInstances(queue);
    return absl::OkStatus();
  };
  const auto on_info = [this, &queue, on_groups](absl::string_view body) {
    RETURN_IF_ERROR(answers::AddInfo(body, export_));
    export_.marathon =
        With(export_.marathon, "address",
             AddressOf(Preferring(queue.client->origin(), queue.service)));
    Push(queue, {"Marathon's plugins", "/v2/plugins",
                 Adding(answers::AddPlugins), [] {}});
    Push(queue, {"Marathon's definitions",
                 "/v2/groups?embed=group.groups&embed=group.apps"
                 "&embed=group.pods",
                 on_groups});
    return absl::OkStatus();
  };
  Push(queue, {"Marathon", "/v2/info", on_info});
}

void Exporter::ReadUploads(Queue& queue, const Value& app) {
  marathon::Problems reported_by_import;
  const marathon::RunSpec spec = marathon::ReadApp({app, reported_by_import});
  for (const auto& [digest, path] : marathon::UploadsOf(spec)) {
    const Value record =
        With(With({}, "appId", Text(spec.id)), "containerPath", Text(path));
    Push(queue,
         {absl::StrCat("the files of ", spec.id),
          absl::StrCat("/v2/quorate/files", client::IdPath(spec.id), "/",
                       http::PercentEncode(digest)),
          [this, record](absl::string_view body) {
            export_.uploads.push_back(With(record, "archive", Text(body)));
            return absl::OkStatus();
          }});
  }
}

void Exporter::ReadInstances(Queue& queue) {
  for (const Value& app : export_.apps) {
    const absl::string_view id = IdOf(app);
    Push(queue, {absl::StrCat("the tasks of ", id),
                 absl::StrCat("/v2/apps", client::IdPath(id), "/tasks"),
                 Adding(answers::AddInstances)});
    ReadUploads(queue, app);
  }
  if (!export_.pods.empty()) {
    Push(queue, {"the instances of pods", "/v2/pods/::status",
                 Adding(answers::AddPodInstances)});
  }
  if (absl::StartsWith(
          client::As<client::MarathonInfo>(export_.marathon).buildref,
          kBuildUser)) {
    Push(queue, {"Marathon's reservations", "/v2/quorate/reservations",
                 Adding(answers::AddIdleResidents)});
    ReadFacts(queue, "/v2/quorate/facts", export_.marathon, "facts");
    ReadFacts(queue, "/quorate/replicas", export_.marathon, "replicas");
  }
  Push(queue, {"Marathon's deployments", "/v2/deployments",
               Adding(answers::AddDeployments)});
}

void Exporter::ReadChronos() {
  Service& chronos = options_.cluster.chronos;
  const Value* framework = FindFramework("chronos", chronos);
  if (chronos.origins.empty()) return;
  const Value record =
      With({}, "frameworkId", framework ? Text(IdOf(*framework)) : Value());
  Queue& queue = NewQueue(chronos);
  const auto jobs_below = [this, &queue, record](const std::string& api) {
    const auto on_jobs = [this, &queue, record, api](absl::string_view body) {
      RETURN_IF_ERROR(answers::AddJobs(body, export_));
      export_.chronos =
          With(With(record, "api", Value(api)), "address",
               AddressOf(Preferring(queue.client->origin(), queue.service)));
      ReadFacts(queue, api + "/facts", export_.chronos, "facts");
      ReadFacts(queue, "/quorate/replicas", export_.chronos, "replicas");
      return absl::OkStatus();
    };
    return Read{"Chronos", api + "/jobs", on_jobs};
  };
  Read read = jobs_below("/v1/scheduler");
  read.if_missing = [this, &queue, jobs_below] {
    Push(queue, jobs_below("/scheduler"));
  };
  Push(queue, std::move(read));
}

Exporter::Queue& Exporter::NewQueue(Service service) {
  waiting_.push_back({std::move(service)});
  return waiting_.back();
}

void Exporter::Push(Queue& queue, Read read) {
  queue.reads.push_back(std::move(read));
  ++reads_total_;
}

Exporter::Handler Exporter::Adding(absl::Status (*add)(absl::string_view,
                                                       Export&)) {
  return [this, add](absl::string_view body) { return add(body, export_); };
}

void Exporter::StartQueues() {
  while (!waiting_.empty() && active_.size() < kMaxConnections) {
    active_.splice(active_.end(), waiting_, waiting_.begin());
    Queue& queue = active_.back();
    queue.client =
        std::make_unique<ServiceClient>(options_.transport, queue.service);
    SendNext(std::prev(active_.end()));
  }
  if (!active_.empty()) return;
  if (const absl::Status whole = CheckRecords(export_); !whole.ok()) {
    Omit("a record", whole.message());
  }
  // The order of the answers must not show in the file.
  std::ranges::sort(export_.servers, {}, [](const Value& server) {
    return server["address"].AsString();
  });
  const Done done = done_;
  done(std::move(export_));
}

void Exporter::SendNext(std::list<Queue>::iterator queue) {
  queue->client->Send({.target = queue->reads.front().target},
                      [this, queue](const absl::StatusOr<std::string>& body) {
                        OnAnswer(*queue, body);
                        options_.on_progress(reads_done_, reads_total_);
                        queue->reads.empty() ? void(active_.erase(queue))
                                             : SendNext(queue);
                        StartQueues();
                      });
}

void Exporter::OnAnswer(Queue& queue, const absl::StatusOr<std::string>& body) {
  const Read read = std::move(queue.reads.front());
  queue.reads.pop_front();
  ++reads_done_;
  if (absl::IsNotFound(body.status()) && read.if_missing != nullptr) {
    return read.if_missing();
  }
  const absl::Status status = body.ok() ? read.handler(*body) : body.status();
  if (status.ok() || read.optional) return;
  const std::string error =
      absl::StrCat("GET ", read.target, ": ", status.message());
  Omit(read.object, error, queue.flags_of);
  if (!absl::IsUnavailable(status)) return;
  // Each further read would wait as long for the same result.
  for (const Read& rest : std::exchange(queue.reads, {})) {
    if (rest.object != read.object) Omit(rest.object, error, queue.flags_of);
    ++reads_done_;
  }
}

void Exporter::Omit(absl::string_view object, absl::string_view error,
                    absl::string_view flags_of) {
  Value omission(
      Value::Object{{"object", Text(object)}, {"error", Text(error)}});
  if (!flags_of.empty()) omission = With(omission, "flags_of", Text(flags_of));
  export_.omissions.push_back(std::move(omission));
}

}  // namespace quorate::migration
