#include "core/protocol/client/framework_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text/text.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/refusal.h"

namespace quorate::client {
namespace {

// Marathon's codes for a wrong type, in words.
absl::string_view Explain(absl::string_view path, absl::string_view error) {
  if (error == "error.expected.jsnumber" &&
      (absl::EndsWith(path, "/mem") || absl::EndsWith(path, "/disk") ||
       absl::EndsWith(path, "/size"))) {
    return "must be a number of MiB, such as 512, without quotes or a unit";
  }
  if (error == "error.path.missing") return "is required";
  if (error == "error.expected.int") return "must be a whole number";
  if (error == "error.expected.jsnumber")
    return "must be a number, without quotes";
  if (error == "error.expected.jsstring") return "must be a string, in quotes";
  if (error == "error.expected.jsboolean") return "must be true or false";
  if (error == "error.expected.jsarray") return "must be an array";
  if (error == "error.expected.jsobject") return "must be an object";
  return error;
}

absl::Status ErrorOf(int status, const Refusal& body) {
  std::string message = text::Escaped(body.message.value_or(""));
  if (!body.deployments.empty()) {
    message = absl::StrCat(
        "deployment ", text::Escaped(body.deployments[0].id),
        " is still running on the same apps; wait for it, or use --force to "
        "change these now, while it goes on with its others");
  }
  if (!body.detail.empty()) {
    absl::StrAppend(&message, ": ", text::Escaped(body.detail));
  }
  for (const RefusedField& detail : body.fields) {
    for (const std::string& error : detail.errors) {
      const absl::string_view path = detail.path;
      absl::StrAppend(&message, "\n  ",
                      path == "/" && !absl::StartsWith(error, "error.")
                          ? ""
                          : text::Escaped(path) + ": ",
                      text::Escaped(Explain(path, error)));
    }
  }
  if (!body.deployments.empty())
    return WithLock(absl::AbortedError(message), body.deployments[0].id);
  if (message.empty()) message = absl::StrCat("HTTP status ", status);
  if (status == 404) return absl::NotFoundError(message);
  if (MeansUnavailable(status)) return absl::UnavailableError(message);
  return absl::InvalidArgumentError(message);
}

std::vector<std::string> WarningsOf(const http::Response& response) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : response.headers.fields()) {
    if (!absl::EqualsIgnoreCase(name, "Warning")) continue;
    warnings.push_back(text::Escaped(
        absl::StripSuffix(absl::StripPrefix(value, "299 - \""), "\"")));
  }
  return warnings;
}

absl::StatusOr<json::Value> Interpret(
    const Service& service, const Origin& server,
    const absl::StatusOr<http::Response>& response, bool as_text) {
  const std::string flag = "--" + absl::AsciiStrToLower(service.name);
  if (IsTooOld(response.status())) return response.status();
  if (!response.ok()) {
    return absl::UnavailableError(
        absl::StrCat("no answer from ", service.name, " at ", server.Address(),
                     ": ", response.status().message(),
                     "; check that it runs, or name it with ", flag));
  }
  if (response->status == 401) {
    return absl::InvalidArgumentError(
        absl::StrCat(service.name, " at ", server.Address(),
                     " requires a valid user and password, or a token; set "
                     "MESOS_CREDENTIAL or --credential"));
  }
  // The service is not at that address, and a retry would not change that.
  const auto wrong_program = [&](absl::string_view evidence) {
    return Because(kUnavailableCode,
                   absl::InvalidArgumentError(absl::StrCat(
                       server.Address(), evidence, "; check that ",
                       service.name, " runs, and that ", flag,
                       " names its HTTP port (", service.port, ")")));
  };
  for (const Service& other : {kMarathon, kChronos}) {
    if (other.port != service.port &&
        response->headers.Get(absl::StrCat("X-", other.name, "-Leader"))) {
      return wrong_program(absl::StrCat(" is ", other.name));
    }
  }
  if (as_text && response->status == 200) return json::Value(response->body);
  absl::StatusOr<json::Value> body =
      response->body.empty() && response->status / 100 == 2
          ? json::Value()
          : json::Parse(response->body);
  if (response->status == 414) {
    return absl::InvalidArgumentError(absl::StrCat(
        server.Address(), " refuses the request's URL as too long (414); ",
        "shorten the names in it, or upgrade ", service.name,
        " if it is older than this command"));
  }
  if (!body.ok() && response->status < 500 && response->status != 403) {
    return wrong_program(
        absl::StrCat(" answered ", response->status, " without JSON"));
  }
  if (response->status / 100 != 2) {
    return ErrorOf(response->status, As<Refusal>(body.value_or(json::Value())));
  }
  const auto deployment = response->headers.Get("Marathon-Deployment-Id");
  if (!deployment) return body;
  json::Value::Object accepted = {
      {"deploymentId", json::Value(std::string(*deployment))}};
  if (body.ok() && !(*body)["version"].is_null())
    accepted.insert(accepted.end(), {"version", (*body)["version"]});
  return json::Value(std::move(accepted));
}

std::vector<Origin> OriginsAt(const std::vector<io::Endpoint>& servers) {
  std::vector<Origin> origins;
  origins.reserve(servers.size());
  for (const io::Endpoint& each : servers)
    origins.push_back({false, each.ip, each.port});
  return origins;
}

}  // namespace

FrameworkClient::FrameworkClient(io::Clock& clock, io::Network& network,
                                 std::vector<io::Endpoint> servers,
                                 io::Duration timeout,
                                 std::string authorization, Service service)
    : transport_(TransportOver(clock, network, timeout)),
      authorization_(std::move(authorization)),
      service_(service) {
  Open(std::move(servers));
}

void FrameworkClient::Open(std::vector<io::Endpoint> servers) {
  servers_ = std::move(servers);
  Channel::Options options = {.origins = OriginsAt(servers_),
                              .authorization = authorization_};
  // A host without power does not refuse a connection, so it gets only a share
  // of the time if another may answer. A slow link needs a longer timeout.
  options.connect_timeout =
      servers_.size() == 1
          ? transport_.timeout
          : std::min(transport_.timeout,
                     std::max(options.connect_timeout, transport_.timeout / 6));
  channel_.emplace(transport_, std::move(options));
  channel_->set_reload_login(reload_);
  channel_->CheckReleaseAt(release_path_);
}

void FrameworkClient::CheckReleases() {
  release_path_ = "/quorate/version";
  channel_->CheckReleaseAt(release_path_);
}

void FrameworkClient::Exchange(http::Request request, Channel::Retry retry,
                               Channel::Done done) {
  if (!relocate_)
    return channel_->Send(std::move(request), retry, std::move(done));
  const uint64_t exchange = ++exchanges_;
  std::optional<http::Request> again;
  if (retry != Channel::Retry::kNever) again = request;
  channel_->Send(
      std::move(request), retry, [=, this](const Origin& from, auto response) {
        if (response.ok()) return done(from, std::move(response));
        relocate_([=, this](std::vector<io::Endpoint> found) {
          if (exchange != exchanges_) return;  // It has been abandoned.
          if (found.empty() || found == servers_) return done(from, response);
          Open(std::move(found));
          again ? channel_->Send(*again, retry, done) : done(from, response);
        });
      });
}

void FrameworkClient::Read(http::Request request, Done done) {
  Send(std::move(request), Channel::Retry::kEachInstance, std::move(done));
}

void FrameworkClient::Write(http::Request request, Done done) {
  if (servers_.size() == 1 || channel_->is_in_touch())
    return Send(std::move(request), Channel::Retry::kNever, std::move(done));
  // A stalled instance accepts connections, and a change that it has got cannot
  // go to another. So a request that may be repeated chooses the instance.
  Exchange(
      {.target = "/ping"}, Channel::Retry::kEachInstance,
      [this, request = std::move(request), done = std::move(done)](
          const Origin& from, const absl::StatusOr<http::Response>& response) {
        if (response.ok()) return Send(request, Channel::Retry::kNever, done);
        done(WithCause(Interpret(service_, from, response, false).status(),
                       response));
      });
}

void FrameworkClient::Send(http::Request request, Channel::Retry retry,
                           Done done) {
  const bool as_text = request.headers.Get("Accept") == "text/plain";
  if (!as_text) request.headers.Set("Accept", "application/json");
  request.headers.Set("Content-Type", "application/json");
  Exchange(
      std::move(request), retry,
      [this, as_text, done = std::move(done)](
          const Origin& from, const absl::StatusOr<http::Response>& response) {
        if (response.ok()) warnings_ = WarningsOf(*response);
        absl::StatusOr<json::Value> result =
            Interpret(service_, from, response, as_text);
        if (!result.ok()) result = WithCause(result.status(), response);
        done(std::move(result));
      });
}

std::string IdPath(absl::string_view id) {
  std::string path;
  for (absl::string_view segment : absl::StrSplit(id, '/', absl::SkipEmpty())) {
    absl::StrAppend(&path, "/", http::PercentEncode(segment));
  }
  return path;
}

}  // namespace quorate::client
