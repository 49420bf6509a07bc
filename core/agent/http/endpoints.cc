#include "core/agent/http/endpoints.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/agent/http/container_views.h"
#include "core/agent/http/help.h"
#include "core/base/build/git_sha.h"
#include "core/base/json/writer.h"
#include "core/base/version.h"
#include "core/protocol/api/json.h"
#include "core/protocol/monitoring/exposition.h"
#include "core/protocol/wire/leader_header.h"

namespace quorate::agent {
namespace {

using http::Request;
using http::Responder;
using mesos::v1::agent::Call;

constexpr absl::string_view kRecovering = "Agent has not finished recovery";

absl::Status Validate(const Call& call) {
  const auto missing = [](absl::string_view field) {
    return absl::InvalidArgumentError(
        absl::StrCat("Failed to validate agent::Call: Expecting '", field,
                     "' to be present"));
  };
  if (!call.has_type()) return missing("type");
  if (call.type() == Call::GET_METRICS && !call.has_get_metrics()) {
    return missing("get_metrics");
  }
  if (call.type() == Call::SET_LOGGING_LEVEL && !call.has_set_logging_level()) {
    return missing("set_logging_level");
  }
  if (call.type() == Call::LIST_FILES && !call.has_list_files()) {
    return missing("list_files");
  }
  if (call.type() == Call::READ_FILE && !call.has_read_file()) {
    return missing("read_file");
  }
  return absl::OkStatus();
}

int HttpStatus(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kInvalidArgument:
      return 400;
    case absl::StatusCode::kResourceExhausted:
      return 503;
    default:
      return 500;
  }
}

// `message` has only lists of messages, and messages that are like it.
void WriteWithEmptyLists(const google::protobuf::Message& message,
                         json::JsonWriter& writer) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  writer.StartObject();
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = type.field(i);
    writer.Key(field->name());
    if (!field->is_repeated()) {
      WriteWithEmptyLists(reflection.GetMessage(message, field), writer);
      continue;
    }
    writer.StartArray();
    for (int k = 0; k < reflection.FieldSize(message, field); ++k) {
      api::WriteMessage(reflection.GetRepeatedMessage(message, field, k),
                        writer);
    }
    writer.EndArray();
  }
  writer.EndObject();
}

// Mesos writes the lists of these responses even if they are empty, and clients
// iterate over them without a check. Null for other responses.
const google::protobuf::Message* ListsOf(
    const mesos::v1::agent::Response& response) {
  if (response.has_get_state()) return &response.get_state();
  if (response.has_get_tasks()) return &response.get_tasks();
  if (response.has_get_executors()) return &response.get_executors();
  if (response.has_get_frameworks()) return &response.get_frameworks();
  return nullptr;
}

void Send(const mesos::v1::agent::Response& response, api::MediaType media,
          Responder& responder) {
  const google::protobuf::Message* lists = ListsOf(response);
  if (media == api::MediaType::kJson && lists != nullptr) {
    const std::string& type =
        mesos::v1::agent::Response::Type_Name(response.type());
    std::string text;
    json::JsonWriter writer(&text);
    writer.StartObject();
    writer.Key("type").String(type);
    writer.Key(absl::AsciiStrToLower(type));
    WriteWithEmptyLists(*lists, writer);
    writer.EndObject();
    return responder.Send(
        http::Response::Ok(std::move(text), api::MediaTypeName(media)));
  }
  responder.Send(http::Response::Ok(api::SerializeBody(media, response),
                                    api::MediaTypeName(media)));
}

}  // namespace

void Endpoints::Add(http::Router& router, const std::string& path,
                    std::function<std::string()> body) {
  router.Add("GET", path,
             [body = std::move(body)](const Request&, Responder responder) {
               responder.Send(http::Response::Json(body()));
             });
}

void Endpoints::AddRoutes(http::Router& router) {
  router.Add("GET", "/health", [this](const Request&, Responder responder) {
    http::Response response;
    response.headers.Set(wire::kLeaderHeader,
                         context_.snapshot().master_hostname);
    responder.Send(std::move(response));
  });
  Add(router, "/version", VersionJson);
  Add(router, "/flags",
      [this] { return FlagsJson(context_.snapshot().options.flags); });
  AddMonitoringRoutes(router);
  router.Add("GET", "/containers",
             [this](const Request& request, Responder responder) {
               if (request.query.contains("usage") ||
                   request.query.contains("service"))
                 return responder.Send(meter_.Answer(request));
               if (request.query.contains("history")) {
                 return responder.Send(http::Response::Json(usage_history_.Json(
                     request.query.at("history"), auth::ViewFilter(request))));
               }
               const auto id = request.query.find("container_id");
               responder.Send(http::Response::Json(ContainersJson(
                   context_.snapshot().workload, context_.containerizer,
                   id == request.query.end() ? "" : id->second,
                   auth::ViewFilter(request))));
             });
  for (const char* path : {"/monitor/statistics", "/monitor/statistics.json"}) {
    router.Add("GET", path,
               [this](const Request& request, Responder responder) {
                 responder.Send(http::Response::Json(StatisticsJson(
                     context_.snapshot().workload, context_.containerizer,
                     auth::ViewFilter(request))));
               });
  }
  // Older tools request /state.json.
  for (const char* path : {"/state", "/state.json"}) {
    router.Add(
        "GET", path, [this](const Request& request, Responder responder) {
          if (context_.recovering()) {
            return responder.Send(http::Response::Text(503, kRecovering));
          }
          responder.Send(http::Response::Json(
              StateJson(context_.snapshot(), auth::ViewFilter(request))));
        });
  }
  router.Add("POST", "/api/v1",
             [this](const Request& request, Responder responder) {
               HandleApi(request, std::move(responder));
             });
  context_.files.AddRoutes(router);
}

void Endpoints::AddMonitoringRoutes(http::Router& router) {
  Add(router, "/metrics/snapshot",
      [this] { return context_.metrics.ToJson(); });
  router.Add(
      "GET", "/metrics", [this](const Request& request, Responder responder) {
        responder.Send(monitoring::ExpositionResponse(
            context_.metrics.ToPrometheus() +
            usage_.Collect(context_.snapshot().workload, context_.containerizer,
                           auth::ViewFilter(request))));
      });
  router.Add("GET", "/system/stats.json",
             [this](const Request&, Responder responder) {
               responder.Send(monitoring::SystemStatsResponse(
                   context_.snapshot().options.system));
             });
  for (const char* method : {"GET", "POST"}) {
    router.Add(method, "/logging/toggle",
               [this](const Request& request, Responder responder) {
                 responder.Send(logging_.Toggle(request));
               });
  }
  for (const char* path : {"/help", "/help/*"}) {
    router.Add("GET", path, [](const Request& request, Responder responder) {
      responder.Send(monitoring::HelpResponse(request, HelpEntries()));
    });
  }
}

void Endpoints::AddStreamedCalls(http::Server& server) {
  server.StreamBodies(
      [](const Request& request) {
        absl::string_view path = absl::StripSuffix(request.path, "/");
        absl::ConsumePrefix(&path, "/slave(1)");
        return request.method == "POST" && path == "/api/v1" &&
               api::NegotiateContentType(request.headers.Get("Content-Type"),
                                         api::Streams::kAllowed)
                       .type == api::MediaType::kRecordIo;
      },
      [this](const Request& request, std::unique_ptr<http::RequestBody> body,
             Responder responder) {
        if (context_.recovering()) {
          return responder.Send(http::Response::Text(503, kRecovering));
        }
        context_.nested.HandleStream(request, std::move(body),
                                     std::move(responder));
      });
}

void Endpoints::HandleApi(const Request& request, Responder responder) {
  const auto refuse = [&responder](int status, absl::string_view text) {
    responder.Send(http::Response::Text(status, text));
  };
  if (context_.recovering()) return refuse(503, kRecovering);
  const api::Negotiation input = api::NegotiateContentType(
      request.headers.Get("Content-Type"), api::Streams::kAllowed);
  if (!input.type.has_value()) return refuse(input.http_status, input.error);
  if (*input.type == api::MediaType::kRecordIo) {
    return refuse(415, "A stream of calls must not be compressed");
  }
  Call call;
  absl::Status status = api::ParseBody(*input.type, request.body, &call);
  if (status.ok()) status = Validate(call);
  if (!status.ok()) return refuse(400, status.message());
  if (NestedApi::Handles(call.type())) {
    return context_.nested.Handle(call, request, std::move(responder));
  }
  const api::Negotiation output =
      api::NegotiateAccept(request.headers.GetJoined("Accept"));
  if (!output.type.has_value()) {
    return refuse(output.http_status, output.error);
  }
  if (call.type() == Call::LIST_FILES) {
    return ListFiles(call.list_files().path(), *output.type,
                     std::move(responder));
  }
  if (call.type() == Call::READ_FILE) {
    return ReadFile(call.read_file(), *output.type, std::move(responder));
  }
  if (call.type() == Call::SET_LOGGING_LEVEL) {
    const Call::SetLoggingLevel& wanted = call.set_logging_level();
    status = logging_.Set(wanted.level(),
                          io::Duration(wanted.duration().nanoseconds()));
    return status.ok() ? responder.Send(http::Response())
                       : refuse(400, status.message());
  }
  // Call::Type and Response::Type use the same names for the same calls.
  Response response;
  Response::Type type;
  if (!Response::Type_Parse(Call::Type_Name(call.type()), &type) ||
      !(Answer(call, &response) ||
        AnswerView(call, auth::ViewFilter(request), &response))) {
    return refuse(
        501, absl::StrCat(Call::Type_Name(call.type()), " is not implemented"));
  }
  response.set_type(type);
  Send(response, *output.type, responder);
}

bool Endpoints::Answer(const Call& call, Response* response) const {
  const Snapshot snapshot = context_.snapshot();
  switch (call.type()) {
    case Call::GET_HEALTH:
      response->mutable_get_health()->set_healthy(true);
      return true;
    case Call::GET_VERSION: {
      auto& version = *response->mutable_get_version()->mutable_version_info();
      version.set_version(kVersion);
      version.set_build_date(kBuildDate);
      version.set_build_time(kBuildTime);
      version.set_build_user(kBuildUser);
      if (const std::string sha = GitSha(); !sha.empty())
        version.set_git_sha(sha);
      return true;
    }
    case Call::GET_FLAGS:
      for (const auto& [name, value] : snapshot.options.flags) {
        auto& flag = *response->mutable_get_flags()->add_flags();
        flag.set_name(name);
        flag.set_value(value);
      }
      return true;
    case Call::GET_METRICS:
      for (const auto& [name, value] : context_.metrics.Snapshot()) {
        auto& metric = *response->mutable_get_metrics()->add_metrics();
        metric.set_name(name);
        metric.set_value(value);
      }
      return true;
    case Call::GET_LOGGING_LEVEL:
      response->mutable_get_logging_level()->set_level(logging_.level());
      return true;
    case Call::GET_RESOURCE_PROVIDERS:
      response->mutable_get_resource_providers();
      return true;
    default:
      return false;
  }
}

bool Endpoints::AnswerView(const Call& call, const auth::ViewFilter& filter,
                           Response* response) const {
  const Snapshot snapshot = context_.snapshot();
  switch (call.type()) {
    case Call::GET_AGENT:
      FillAgent(snapshot, response->mutable_get_agent(), filter);
      return true;
    case Call::GET_OPERATIONS:
      FillOperations(snapshot, response->mutable_get_operations(), filter);
      return true;
    case Call::GET_TASKS:
      FillTasks(snapshot.workload, response->mutable_get_tasks(), filter);
      return true;
    case Call::GET_EXECUTORS:
      FillExecutors(snapshot.workload, response->mutable_get_executors(),
                    filter);
      return true;
    case Call::GET_FRAMEWORKS:
      FillFrameworks(snapshot.workload, response->mutable_get_frameworks(),
                     filter);
      return true;
    case Call::GET_CONTAINERS:
      FillContainers(snapshot.workload, context_.containerizer,
                     call.get_containers().show_nested(),
                     response->mutable_get_containers(), filter);
      return true;
    case Call::GET_STATE: {
      auto& state = *response->mutable_get_state();
      FillTasks(snapshot.workload, state.mutable_get_tasks(), filter);
      FillExecutors(snapshot.workload, state.mutable_get_executors(), filter);
      FillFrameworks(snapshot.workload, state.mutable_get_frameworks(), filter);
      return true;
    }
    default:
      return false;
  }
}

void Endpoints::ListFiles(const std::string& path, api::MediaType media,
                          Responder responder) {
  auto shared = std::make_shared<Responder>(std::move(responder));
  context_.files.Browse(path, [shared, media](auto entries) {
    if (!entries.ok()) {
      return shared->Send(http::Response::Text(HttpStatus(entries.status()),
                                               entries.status().message()));
    }
    Response response;
    response.set_type(Response::LIST_FILES);
    for (const files::Entry& entry : *entries) {
      auto& info = *response.mutable_list_files()->add_file_infos();
      info.set_path(entry.path);
      info.set_nlink(static_cast<int32_t>(entry.info.links));
      info.set_size(entry.info.size);
      info.mutable_mtime()->set_nanoseconds(
          entry.info.modified.time_since_epoch().count());
      info.set_mode(entry.info.mode);
      info.set_uid(entry.info.user);
      info.set_gid(entry.info.group);
    }
    response.mutable_list_files();
    agent::Send(response, media, *shared);
  });
}

void Endpoints::ReadFile(const Call::ReadFile& call, api::MediaType media,
                         Responder responder) {
  auto shared = std::make_shared<Responder>(std::move(responder));
  files::Range range;
  range.offset = call.offset();
  if (call.has_length()) {
    range.length = std::min(call.length(), files::kMaxReadBytes);
  }
  context_.files.Read(call.path(), range, [shared, media](auto content) {
    if (!content.ok()) {
      return shared->Send(http::Response::Text(HttpStatus(content.status()),
                                               content.status().message()));
    }
    Response response;
    response.set_type(Response::READ_FILE);
    response.mutable_read_file()->set_size(content->file_size);
    response.mutable_read_file()->set_data(content->data);
    agent::Send(response, media, *shared);
  });
}

}  // namespace quorate::agent
