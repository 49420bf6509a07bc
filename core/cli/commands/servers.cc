#include "core/cli/commands/servers.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/commands/host_tools.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/setup/packed_login.h"
#include "core/cli/setup/settings.h"
#include "core/hosts/files.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

std::string ValueOfVariable(io::LocalHost& host, absl::string_view name) {
  for (const auto& [key, value] : host.Variables()) {
    if (absl::EqualsIgnoreCase(key, name)) return value;
  }
  return "";
}

void TakeFromEnvironment(io::LocalHost& host, Servers& servers) {
  if (servers.master.empty())
    servers.master = ValueOfVariable(host, "MESOS_MASTER");
  if (servers.marathon.empty())
    servers.marathon = ValueOfVariable(host, "MESOS_MARATHON");
  if (servers.marathon.empty())
    servers.marathon = ValueOfVariable(host, "MARATHON_URL");
  if (servers.chronos.empty())
    servers.chronos = ValueOfVariable(host, "MESOS_CHRONOS");
}

void AddToEnvironment(io::LocalHost& host, Variables variables) {
  // A token and a credential are two forms of one setting.
  if (!ValueOfVariable(host, "MESOS_CREDENTIAL").empty())
    variables.erase("MESOS_TOKEN");
  for (const auto& [name, value] : variables) {
    if (ValueOfVariable(host, name).empty()) host.SetVariable(name, value);
  }
}

absl::Status LoadProfile(io::LocalHost& host, const std::string& path,
                         Servers& servers) {
  const absl::StatusOr<std::string> text = ReadSecretFile(host, path);
  if (!text.ok()) {
    return absl::NotFoundError(
        absl::StrCat("cannot read the profile: ", text.status().message()));
  }
  const absl::StatusOr<Variables> variables =
      ParseProfile(*text, DirectoryOf(path), ValueOfVariable(host, "HOME"));
  if (!variables.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": ", variables.status().message()));
  }
  AddToEnvironment(host, *variables);
  const auto is_used = [&](const char* name) {
    return variables->contains(name) &&
           variables->at(name) == ValueOfVariable(host, name);
  };
  // `mesos login` wrote the profile, with this list or with MESOS_LOGIN.
  const bool has_own_list =
      is_used("MESOS_MASTER") &&
      ValueOfVariable(host, "MESOS_MASTER").ends_with(".masters");
  if (has_own_list && servers.master.empty() &&
      ValueOfVariable(host, "LIBPROCESS_SSL_ENABLED") == "true")
    servers.route = Servers::Route::kDirectOrTunnel;
  if (is_used("MESOS_LOGIN") || (has_own_list && is_used("MESOS_TOKEN"))) {
    const std::string command = text->starts_with(kLoginComment)
                                    ? text->substr(2, text->find('\n') - 2)
                                    : "mesos login";
    servers.login_advice = absl::StrCat(
        "your login has expired or was revoked; run '", command, "' again");
  }
  return absl::OkStatus();
}

// MESOS_LOGIN sets the authority. As with a profile, --master and the other
// variables override its addresses and its token.
absl::Status UnpackLogin(Shell& shell, absl::string_view text,
                         Servers& servers) {
  ASSIGN_OR_RETURN(const PackedLogin login, PackedLogin::Parse(text));
  io::LocalHost& host = shell.host();
  ASSIGN_OR_RETURN(const std::string file,
                   shell.tools().FileInMemory(login.authority));
  host.SetVariable("LIBPROCESS_SSL_CA_FILE", file);
  host.SetVariable("LIBPROCESS_SSL_ENABLED", "true");
  AddToEnvironment(host, {{"MESOS_TOKEN", login.token}});
  if (servers.master.empty()) servers.master = login.addresses;
  servers.chosen = true;
  servers.prefers_defaults = false;
  servers.route = Servers::Route::kTunnel;
  if (ValueOfVariable(host, "MESOS_TOKEN") != login.token) {
    servers.login_advice = "";
  } else if (servers.login_advice.empty()) {
    servers.login_advice =
        "MESOS_LOGIN has expired or was revoked; make another with 'mesos "
        "login --print'";
  }
  return absl::OkStatus();
}

// Empty unless MESOS_TOKEN is, or was meant to be, the login.
std::string AdviceForToken(io::LocalHost& host) {
  if (!host.Variable("MESOS_TOKEN")) return "";
  if (!ValueOfVariable(host, "MESOS_TOKEN").empty()) {
    return "the masters refuse MESOS_TOKEN, which is unknown, has been revoked "
           "or has expired; make another with 'mesos security token create'";
  }
  return ValueOfVariable(host, "MESOS_CREDENTIAL").empty()
             ? "the masters need a login, and MESOS_TOKEN is empty; set it to "
               "what 'mesos security token create' prints"
             : "";
}

}  // namespace

std::string ProfilePath(io::LocalHost& host, const std::string& name) {
  if (absl::StrContains(name, '/')) return name;
  const std::string base = ValueOfVariable(host, "XDG_CONFIG_HOME");
  return absl::StrCat(
      base.empty() ? ValueOfVariable(host, "HOME") + "/.config" : base,
      "/mesos/", name, ".conf");
}

absl::Status FindServers(Shell& shell,
                         const std::optional<std::string>& profile,
                         Servers& servers) {
  io::LocalHost& host = shell.host();
  servers.chosen = !servers.master.empty();
  servers.prefers_defaults = servers.empty();
  std::string name = profile.value_or(ValueOfVariable(host, "MESOS_PROFILE"));
  const bool is_asked_for = !name.empty();
  if (is_asked_for) {
    // Nothing of another cluster may mix with the one that is asked for.
    for (const std::string& variable : ProfileVariables()) {
      host.SetVariable(variable, std::nullopt);
    }
  } else {
    TakeFromEnvironment(host, servers);
    if (servers.empty() && !host.Variable("MESOS_LOGIN") &&
        host.Exists(FromRoot(host, ProfilePath(host, "default")))) {
      name = "default";
    }
  }
  if (!name.empty()) {
    RETURN_IF_ERROR(LoadProfile(host, ProfilePath(host, name), servers));
    TakeFromEnvironment(host, servers);
    servers.chosen = !servers.empty();
    servers.prefers_defaults = servers.empty();
  }
  if (const auto login = host.Variable("MESOS_LOGIN"))
    return UnpackLogin(shell, *login, servers);
  servers.master_is_named = !servers.master.empty();
  if (servers.login_advice.empty()) servers.login_advice = AdviceForToken(host);
  if (is_asked_for && servers.empty()) {
    return absl::InvalidArgumentError(
        ProfilePath(host, name) + " names no server; set MESOS_MASTER in it");
  }
  if (!servers.chosen && servers.master.empty()) {
    const auto read = [&host](const std::string& path) {
      const absl::StatusOr<std::string> text = ReadSecretFile(host, path);
      return text.ok() ? std::optional(*text) : std::nullopt;
    };
    Variables own = HostVariables(read);
    // This host's TLS settings need not suit a server that the user has named.
    if (!servers.empty()) {
      std::erase_if(own, [](auto& v) { return v.first != "MESOS_MASTER"; });
    }
    if (const auto joined = read(absl::StrCat(hosts::kDefaultDirectory, "/",
                                              hosts::kMarathonsFile))) {
      servers.fallback_marathon = *joined;
      // An app may have the port that Marathon has left.
      if (servers.empty()) servers.prefers_defaults = false;
    }
    AddToEnvironment(host, own);
    TakeFromEnvironment(host, servers);
  }
  return absl::OkStatus();
}

}  // namespace quorate::cli::commands
