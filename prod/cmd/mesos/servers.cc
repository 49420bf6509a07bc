#include "prod/cmd/mesos/servers.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/setup/settings.h"
#include "core/hosts/files.h"
#include "io/status_macros.h"
#include "prod/program.h"
#include "prod/security/secret_files.h"

namespace quorate::prod {
namespace {

std::string Variable(absl::string_view name) {
  for (const auto& [key, value] : EnvironmentVariables()) {
    if (absl::EqualsIgnoreCase(key, name)) return value;
  }
  return "";
}

void TakeFromEnvironment(Servers& servers) {
  if (servers.master.empty()) servers.master = Variable("MESOS_MASTER");
  if (servers.marathon.empty()) servers.marathon = Variable("MESOS_MARATHON");
  if (servers.marathon.empty()) servers.marathon = Variable("MARATHON_URL");
  if (servers.chronos.empty()) servers.chronos = Variable("MESOS_CHRONOS");
}

void AddToEnvironment(cli::Variables variables) {
  // A token and a credential are two forms of one setting.
  if (!Variable("MESOS_CREDENTIAL").empty()) variables.erase("MESOS_TOKEN");
  for (const auto& [name, value] : variables) {
    if (Variable(name).empty()) setenv(name.c_str(), value.c_str(), 1);
  }
}

absl::Status LoadProfile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSecretFile(path);
  if (!text.ok()) {
    return absl::NotFoundError(
        absl::StrCat("cannot read the profile: ", text.status().message()));
  }
  const absl::StatusOr<cli::Variables> variables = cli::ParseProfile(
      *text, std::filesystem::path(path).parent_path().string(),
      Variable("HOME"));
  if (!variables.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": ", variables.status().message()));
  }
  AddToEnvironment(*variables);
  return absl::OkStatus();
}

std::optional<std::string> ReadIfPossible(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSecretFile(path);
  return text.ok() ? std::optional(*text) : std::nullopt;
}

}  // namespace

std::string ProfilePath(const std::string& name) {
  if (absl::StrContains(name, '/')) return name;
  const std::string base = Variable("XDG_CONFIG_HOME");
  return absl::StrCat(base.empty() ? Variable("HOME") + "/.config" : base,
                      "/mesos/", name, ".conf");
}

absl::Status FindServers(const std::optional<std::string>& profile,
                         Servers& servers) {
  servers.chosen = !servers.master.empty();
  servers.prefers_defaults = servers.empty();
  std::string name = profile.value_or(Variable("MESOS_PROFILE"));
  const bool is_asked_for = !name.empty();
  if (is_asked_for) {
    // Nothing of another cluster may mix with the one that is asked for.
    for (const std::string& variable : cli::ProfileVariables()) {
      unsetenv(variable.c_str());
    }
  } else {
    TakeFromEnvironment(servers);
    if (servers.empty() && access(ProfilePath("default").c_str(), F_OK) == 0) {
      name = "default";
    }
  }
  if (!name.empty()) {
    RETURN_IF_ERROR(LoadProfile(ProfilePath(name)));
    TakeFromEnvironment(servers);
    servers.chosen = !servers.empty();
    servers.prefers_defaults = servers.empty();
  }
  if (is_asked_for && servers.empty()) {
    return absl::InvalidArgumentError(
        ProfilePath(name) + " names no server; set MESOS_MASTER in it");
  }
  if (!servers.chosen && servers.master.empty()) {
    cli::Variables host = cli::HostVariables(ReadIfPossible);
    // This host's TLS settings need not suit a server that the user has named.
    if (!servers.empty()) {
      std::erase_if(host, [](auto& v) { return v.first != "MESOS_MASTER"; });
    }
    if (const auto joined = ReadIfPossible(absl::StrCat(
            hosts::kDefaultDirectory, "/", hosts::kMarathonsFile))) {
      servers.fallback_marathon = *joined;
      // An app may have the port that Marathon has left.
      if (servers.empty()) servers.prefers_defaults = false;
    }
    AddToEnvironment(host);
    TakeFromEnvironment(servers);
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
