#include "core/agent/images/credentials.h"

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"

namespace quorate::agent {
namespace {

std::string BasicAuth(absl::string_view user, absl::string_view password) {
  return absl::Base64Escape(absl::StrCat(user, ":", password));
}

// Returns false if the entry has no credentials.
bool WriteEntry(absl::string_view registry, const json::Value& entry,
                json::JsonWriter& writer) {
  std::string auth(entry["auth"].AsString());
  if (auth.empty() && entry["username"].is_string()) {
    auth =
        BasicAuth(entry["username"].AsString(), entry["password"].AsString());
  }
  const absl::string_view token = entry["identitytoken"].AsString();
  if (auth.empty() && token.empty()) return false;
  writer.Key(registry).StartObject().Key("auth").String(auth);
  if (!token.empty()) writer.Key("identitytoken").String(token);
  writer.EndObject();
  return true;
}

// The host of a key such as "https://host:5000/v1/" or "host/team". All names
// of Docker Hub give the same result.
std::string HostOfEntry(absl::string_view key) {
  if (!absl::ConsumePrefix(&key, "https://"))
    absl::ConsumePrefix(&key, "http://");
  std::string host = absl::AsciiStrToLower(key.substr(0, key.find('/')));
  const bool hub = host == "index.docker.io" || host == "registry-1.docker.io";
  return hub ? "docker.io" : host;
}

}  // namespace

absl::StatusOr<std::string> ParseDockerConfig(absl::string_view text,
                                              CredentialSource source) {
  const auto config = json::Parse(text);
  if (!config.ok() || !config->is_object()) {
    return absl::InvalidArgumentError(
        "a Docker configuration must be a JSON object in UTF-8, as `docker "
        "login` writes it");
  }
  const json::Value& auths =
      (*config)["auths"].is_object() ? (*config)["auths"] : *config;
  std::string result;
  json::JsonWriter writer(&result);
  writer.StartObject().Key("auths").StartObject();
  bool usable = false;
  for (const auto& [registry, entry] : auths.members()) {
    usable |= WriteEntry(registry, entry, writer);
  }
  writer.EndObject();
  const json::Value::Object& helpers = (*config)["credHelpers"].members();
  if (source == CredentialSource::kOperator && !helpers.empty()) {
    writer.Key("credHelpers").StartObject();
    for (const auto& [registry, helper] : helpers) {
      writer.Key(registry).String(helper.AsString());
    }
    writer.EndObject();
    usable = true;
  }
  writer.EndObject();
  if (!usable && (!helpers.empty() || (*config)["credsStore"].is_string())) {
    return absl::InvalidArgumentError(
        "the Docker configuration has no credentials under \"auths\"; "
        "\"credsStore\" is not supported, and \"credHelpers\" only in the "
        "agent's --docker_config");
  }
  return result;
}

std::string CredentialsForRegistry(absl::string_view config,
                                   absl::string_view registry) {
  if (config.empty()) return "";
  const auto parsed = json::Parse(config);
  // Text that is not understood keeps distinguishing its owner.
  if (!parsed.ok()) return std::string(config);
  const std::string host = HostOfEntry(registry);
  std::string result;
  json::JsonWriter writer(&result);
  bool found = false;
  writer.StartObject().Key("auths").StartObject();
  for (const auto& [key, entry] : (*parsed)["auths"].members()) {
    if (HostOfEntry(key) == host) found |= WriteEntry(key, entry, writer);
  }
  writer.EndObject();
  for (const auto& [key, helper] : (*parsed)["credHelpers"].members()) {
    if (HostOfEntry(key) != host) continue;
    writer.Key("credHelpers").StartObject().Key(key).String(helper.AsString());
    writer.EndObject();
    found = true;
    break;
  }
  writer.EndObject();
  return found ? result : "";
}

std::string StoredOrOwnCredentials(absl::string_view stored,
                                   const std::string& own,
                                   absl::string_view registry) {
  // A credential helper is a program, so only the agent's own file may name it.
  const std::string login = CredentialsForRegistry(
      ParseDockerConfig(stored, CredentialSource::kTask).value_or(""),
      registry);
  return login.empty() ? own : login;
}

ImageRights RightsOf(absl::string_view stored, absl::string_view registry) {
  const json::Value config = json::Parse(stored).value_or(json::Value());
  ImageRights rights{std::string(config["team"].AsString()), true};
  for (const auto& [key, entry] : config["auths"].members()) {
    if (HostOfEntry(key) == HostOfEntry(registry))
      rights.shared_login &= config["shared"][key].AsBool();
  }
  return rights;
}

std::string DockerConfigFor(absl::string_view registry, absl::string_view user,
                            absl::string_view password) {
  std::string result;
  json::JsonWriter writer(&result);
  writer.StartObject().Key("auths").StartObject().Key(registry).StartObject();
  writer.Key("auth").String(BasicAuth(user, password));
  writer.EndObject().EndObject().EndObject();
  return result;
}

}  // namespace quorate::agent
