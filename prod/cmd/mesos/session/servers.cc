#include "prod/cmd/mesos/session/servers.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/setup/packed_login.h"
#include "core/cli/setup/settings.h"
#include "core/hosts/files.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/secret_files.h"
#include "prod/program.h"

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

absl::Status LoadProfile(const std::string& path, Servers& servers) {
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
  const auto is_used = [&](const char* name) {
    return variables->contains(name) && variables->at(name) == Variable(name);
  };
  // `mesos login` wrote the profile, with this list or with MESOS_LOGIN.
  const bool has_own_list =
      is_used("MESOS_MASTER") && Variable("MESOS_MASTER").ends_with(".masters");
  if (has_own_list && servers.master.empty() &&
      Variable("LIBPROCESS_SSL_ENABLED") == "true")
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
absl::Status Unpack(absl::string_view text, Servers& servers) {
  ASSIGN_OR_RETURN(const cli::PackedLogin login, cli::PackedLogin::Parse(text));
  // The file stays open until the process ends.
  const int file = memfd_create("authority", MFD_CLOEXEC);
  if (file < 0 || write(file, login.authority.data(), login.authority.size()) !=
                      static_cast<ssize_t>(login.authority.size())) {
    return ErrnoStatus(errno, "cannot keep the authority's certificate");
  }
  setenv("LIBPROCESS_SSL_CA_FILE", absl::StrCat("/proc/self/fd/", file).c_str(),
         1);
  setenv("LIBPROCESS_SSL_ENABLED", "true", 1);
  AddToEnvironment({{"MESOS_TOKEN", login.token}});
  if (servers.master.empty()) servers.master = login.addresses;
  servers.chosen = true;
  servers.prefers_defaults = false;
  servers.route = Servers::Route::kTunnel;
  if (Variable("MESOS_TOKEN") != login.token) {
    servers.login_advice = "";
  } else if (servers.login_advice.empty()) {
    servers.login_advice =
        "MESOS_LOGIN has expired or was revoked; make another with 'mesos "
        "login --print'";
  }
  return absl::OkStatus();
}

// Empty unless MESOS_TOKEN is, or was meant to be, the login.
std::string AdviceForToken() {
  if (std::getenv("MESOS_TOKEN") == nullptr) return "";
  if (!Variable("MESOS_TOKEN").empty()) {
    return "the masters refuse MESOS_TOKEN, which is unknown, has been revoked "
           "or has expired; make another with 'mesos security token create'";
  }
  return Variable("MESOS_CREDENTIAL").empty()
             ? "the masters need a login, and MESOS_TOKEN is empty; set it to "
               "what 'mesos security token create' prints"
             : "";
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
    if (servers.empty() && std::getenv("MESOS_LOGIN") == nullptr &&
        access(ProfilePath("default").c_str(), F_OK) == 0) {
      name = "default";
    }
  }
  if (!name.empty()) {
    RETURN_IF_ERROR(LoadProfile(ProfilePath(name), servers));
    TakeFromEnvironment(servers);
    servers.chosen = !servers.empty();
    servers.prefers_defaults = servers.empty();
  }
  if (const char* login = std::getenv("MESOS_LOGIN"))
    return Unpack(login, servers);
  servers.master_is_named = !servers.master.empty();
  if (servers.login_advice.empty()) servers.login_advice = AdviceForToken();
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
