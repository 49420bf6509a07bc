#include "core/marathon/client/client.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/cli/table.h"
#include "core/marathon/json/object.h"

namespace quorate::marathon::client {
namespace {

using cli::Printable;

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

absl::Status ErrorOf(int status, const json::Value& body) {
  std::string message = Printable(body["message"].AsString());
  if (!body["deployments"].items().empty()) {
    return absl::AbortedError(absl::StrCat(
        "deployment ", Printable(body["deployments"][0]["id"].AsString()),
        " is still running on the same apps; wait for it, or use --force to "
        "cancel it"));
  }
  if (body["details"].is_string()) {
    absl::StrAppend(&message, ": ", Printable(body["details"].AsString()));
  }
  for (const json::Value& detail : body["details"].items()) {
    for (const json::Value& error : detail["errors"].items()) {
      const absl::string_view path = detail["path"].AsString();
      absl::StrAppend(&message, "\n  ", Printable(path), ": ",
                      Printable(Explain(path, error.AsString())));
    }
  }
  if (message.empty()) message = absl::StrCat("HTTP status ", status);
  if (status == 404) return absl::NotFoundError(message);
  if (status >= 502 && status <= 504) return absl::UnavailableError(message);
  return absl::InvalidArgumentError(message);
}

std::vector<std::string> WarningsOf(const http::Response& response) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : response.headers.fields()) {
    if (!absl::EqualsIgnoreCase(name, "Warning")) continue;
    warnings.push_back(Printable(
        absl::StripSuffix(absl::StripPrefix(value, "299 - \""), "\"")));
  }
  return warnings;
}

absl::StatusOr<json::Value> Interpret(
    const Service& service, const io::Endpoint& server,
    const absl::StatusOr<http::Response>& response, bool as_text) {
  const std::string flag = "--" + absl::AsciiStrToLower(service.name);
  if (!response.ok()) {
    return absl::UnavailableError(
        absl::StrCat("no answer from ", service.name, " at ", server.ToString(),
                     ": ", response.status().message(),
                     "; check that it runs, or name it with ", flag));
  }
  if (response->status == 401) {
    return absl::InvalidArgumentError(
        absl::StrCat(service.name, " at ", server.ToString(),
                     " requires a valid user and password, or a token; set "
                     "MESOS_CREDENTIAL or --credential"));
  }
  const std::string advice =
      absl::StrCat("; check that ", flag, " names the HTTP port of ",
                   service.name, " (", service.port, ")");
  for (const Service& other : {kMarathon, kChronos}) {
    if (other.port != service.port &&
        response->headers.Get(absl::StrCat("X-", other.name, "-Leader"))) {
      return absl::InvalidArgumentError(
          absl::StrCat(server.ToString(), " is ", other.name, advice));
    }
  }
  if (as_text && response->status == 200) return json::Value(response->body);
  absl::StatusOr<json::Value> body =
      response->body.empty() && response->status / 100 == 2
          ? json::Value()
          : json::Parse(response->body);
  if (!body.ok() && response->status < 500) {
    return absl::InvalidArgumentError(
        absl::StrCat(server.ToString(), " answered ", response->status,
                     " without JSON", advice));
  }
  if (response->status / 100 != 2) {
    return ErrorOf(response->status, body.value_or(json::Value()));
  }
  const auto deployment = response->headers.Get("Marathon-Deployment-Id");
  if (!deployment) return body;
  return json::Parse(ObjectText(
      [&](ObjectWriter& out) { out.Put("deploymentId", *deployment); }));
}

}  // namespace

Client::Client(io::Clock& clock, io::Network& network,
               std::vector<io::Endpoint> servers, io::Duration timeout,
               std::string authorization, Service service)
    : clock_(clock),
      network_(network),
      servers_(std::move(servers)),
      timeout_(timeout),
      authorization_(std::move(authorization)),
      service_(service) {}

void Client::Read(http::Request request, Done done) {
  Attempt(std::move(request), servers_.size(), std::move(done));
}

void Client::Write(http::Request request, Done done) {
  Attempt(std::move(request), 1, std::move(done));
}

void Client::Attempt(http::Request request, size_t attempts, Done done) {
  if (!connection_) {
    connection_ = std::make_unique<http::ClientConnection>(
        clock_, network_, servers_[current_],
        http::ClientOptions{.connect_timeout = timeout_,
                            .response_timeout = timeout_});
  }
  if (!authorization_.empty())
    request.headers.Set("Authorization", authorization_);
  const bool as_text = request.headers.Get("Accept") == "text/plain";
  if (!as_text) request.headers.Set("Accept", "application/json");
  request.headers.Set("Content-Type", "application/json");
  connection_->Send(
      request, [this, request, attempts, as_text, done = std::move(done)](
                   const absl::StatusOr<http::Response>& response) {
        const absl::StatusOr<json::Value> result =
            Interpret(service_, servers_[current_], response, as_text);
        if (response.ok()) warnings_ = WarningsOf(*response);
        if (!absl::IsUnavailable(result.status())) return done(result);
        // The connection owns this closure until the end of the
        // call.
        const auto failed = std::move(connection_);
        current_ = (current_ + 1) % servers_.size();
        if (attempts > 1) return Attempt(request, attempts - 1, done);
        done(result);
      });
}

std::string IdPath(absl::string_view id) {
  std::string path;
  for (absl::string_view segment : absl::StrSplit(id, '/', absl::SkipEmpty())) {
    absl::StrAppend(&path, "/", http::PercentEncode(segment));
  }
  return path;
}

}  // namespace quorate::marathon::client
