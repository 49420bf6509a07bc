#include "core/cli/setup/settings.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/definitions/compose/encoding.h"
#include "core/flags/text.h"
#include "core/hosts/files.h"
#include "core/protocol/client/cluster.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

struct Assignment {
  std::string name;  // Empty for a blank line or a comment.
  std::string value;
};

// Errors do not quote the line, which may hold a token.
absl::StatusOr<Assignment> ParseAssignment(absl::string_view line) {
  line = flags::Trim(line);
  if (line.empty() || line.front() == '#') return Assignment();
  absl::ConsumePrefix(&line, "export ");
  const size_t equals = line.find('=');
  const absl::string_view name = flags::Trim(line.substr(0, equals));
  if (equals == line.npos || name.empty()) {
    return absl::InvalidArgumentError(
        "expected NAME=value, such as MESOS_MASTER=10.0.0.1:5050");
  }
  absl::string_view value = flags::Trim(line.substr(equals + 1));
  if (absl::StartsWith(value, "\"") || absl::StartsWith(value, "'")) {
    const size_t end = value.find(value.front(), 1);
    if (end == value.npos) {
      return absl::InvalidArgumentError("the closing quote is missing");
    }
    const absl::string_view rest = flags::Trim(value.substr(end + 1));
    if (!rest.empty() && rest.front() != '#') {
      return absl::InvalidArgumentError("text follows the closing quote");
    }
    value = value.substr(1, end - 1);
  } else {
    value = value.substr(0, std::min(value.find(" #"), value.find("\t#")));
  }
  ASSIGN_OR_RETURN(std::string clean, flags::CleanValue(value));
  return Assignment{absl::AsciiStrToUpper(name), std::move(clean)};
}

absl::Status CheckProfileName(const std::string& name) {
  const std::vector<std::string>& known = ProfileVariables();
  if (std::ranges::count(known, name) > 0) return absl::OkStatus();
  std::optional<std::string> near = flags::Nearest(name, known, 3);
  if (!near) near = flags::Nearest("MESOS_" + name, known, 2);
  return absl::InvalidArgumentError(absl::StrCat(
      "unknown variable '", flags::Printable(name.substr(0, 40)), "'; ",
      near ? absl::StrCat("did you mean ", *near, "?")
           : absl::StrCat("a profile sets ", absl::StrJoin(known, ", "))));
}

std::string ResolveFileName(const Assignment& setting,
                            absl::string_view directory,
                            absl::string_view home) {
  absl::string_view value = setting.value;
  if (!absl::EndsWith(setting.name, "_FILE") &&
      setting.name != "MESOS_CREDENTIAL") {
    return setting.value;
  }
  if (absl::ConsumePrefix(&value, "~/") ||
      absl::ConsumePrefix(&value, "$HOME/")) {
    return absl::StrCat(home, "/", value);
  }
  const bool is_relative = !value.empty() && value.front() != '/' &&
                           value.front() != '{' &&
                           !absl::StartsWith(value, "file://");
  return is_relative ? absl::StrCat(directory, "/", value) : setting.value;
}

// A file that holds one value or, with a `variable`, a file in /etc/default.
struct Place {
  const char* path;
  const char* variable = nullptr;
};

std::string ValueAt(const Place& place, const ReadFile& read) {
  std::string value = read(place.path).value_or("");
  if (place.variable != nullptr) {
    const std::string text = std::exchange(value, "");
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      const absl::StatusOr<Assignment> setting = ParseAssignment(line);
      if (setting.ok() && setting->name == place.variable) {
        value = setting->value;
      }
    }
  }
  if (absl::string_view path = flags::Trim(value);
      absl::ConsumePrefix(&path, "file://")) {
    value = read(std::string(path)).value_or("");
  }
  return flags::CleanValue(value).value_or("");
}

// On a joined host, the flags of the replicas keep the lists of their first
// day.
Variables JoinedHostVariables(const ReadFile& read) {
  const std::string directory = absl::StrCat(hosts::kDefaultDirectory, "/");
  const std::optional<std::string> masters =
      read(directory + hosts::kMastersFile);
  if (!masters) return {};
  Variables variables = {
      {"MESOS_MASTER", std::string(flags::Trim(*masters))},
      {"LIBPROCESS_SSL_ENABLED", "true"},
      {"LIBPROCESS_SSL_CA_FILE", directory + hosts::kAuthorityFile}};
  const std::string login = RootLoginPath(read);
  if (read(login)) variables["MESOS_CREDENTIAL"] = login;
  return variables;
}

}  // namespace

std::string RootLoginPath(const ReadFile& read) {
  constexpr char kOfMaster[] = "/var/lib/mesos-master/root_login.json";
  if (!read(kOfMaster).value_or("").empty()) return kOfMaster;
  return absl::StrCat(hosts::kDefaultDirectory, "/admin/credential.json");
}

const std::vector<std::string>& ProfileVariables() {
  static const auto& names =
      *new std::vector<std::string>{"MESOS_MASTER",
                                    "MESOS_MARATHON",
                                    "MESOS_CHRONOS",
                                    "MARATHON_URL",
                                    "MESOS_CREDENTIAL",
                                    "MESOS_TOKEN",
                                    "MESOS_LOGIN",
                                    "LIBPROCESS_SSL_ENABLED",
                                    "LIBPROCESS_SSL_CA_FILE",
                                    "LIBPROCESS_SSL_CERT_FILE",
                                    "LIBPROCESS_SSL_KEY_FILE"};
  return names;
}

absl::StatusOr<Variables> ParseProfile(absl::string_view bytes,
                                       absl::string_view directory,
                                       absl::string_view home) {
  ASSIGN_OR_RETURN(const std::string text, DecodeUtf8(bytes));
  Variables variables;
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::StatusOr<Assignment> setting = ParseAssignment(line);
    if (setting.ok() && setting->name.empty()) continue;
    absl::Status status =
        setting.ok() ? CheckProfileName(setting->name) : setting.status();
    if (status.ok() && variables.contains(setting->name)) {
      status = absl::InvalidArgumentError(setting->name + " is set twice");
    }
    if (!status.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", number, ": ", status.message()));
    }
    variables[setting->name] = ResolveFileName(*setting, directory, home);
  }
  return variables;
}

Variables HostVariables(const ReadFile& read) {
  Variables variables = JoinedHostVariables(read);
  if (!variables.empty()) return variables;
  const auto take = [&](const char* name, std::initializer_list<Place> places) {
    for (const Place& place : places) {
      const std::string value = ValueAt(place, read);
      if (!value.empty()) return variables.emplace(name, value).second;
    }
    return false;
  };
  constexpr char kShared[] = "/etc/default/mesos";
  constexpr char kMaster[] = "/etc/default/mesos-master";
  constexpr char kAgent[] = "/etc/default/mesos-agent";
  // The last two are for a master that is the only one.
  if (!take("MESOS_MASTER", {{"/etc/mesos-master/masters"},
                             {"/etc/mesos-master/zk"},
                             {"/etc/mesos-agent/master"},
                             {"/etc/mesos-slave/master"},
                             {"/etc/mesos/zk"},
                             {kMaster, "MESOS_MASTERS"},
                             {kMaster, "MESOS_ZK"},
                             {kAgent, "MESOS_MASTER"},
                             {"/etc/default/mesos-slave", "MESOS_MASTER"},
                             {kShared, "MESOS_MASTER"},
                             {"/etc/marathon/conf/master"},
                             {"/etc/default/marathon", "MARATHON_MASTER"},
                             {"/etc/chronos/conf/master"},
                             {"/etc/default/chronos", "CHRONOS_MASTER"},
                             {"/etc/mesos-master/ip"},
                             {kMaster, "MESOS_IP"}})) {
    return variables;
  }
  take("MESOS_MARATHON", {{"/etc/marathon/conf/peers"},
                          {"/etc/default/marathon", "MARATHON_PEERS"}});
  take("MESOS_CHRONOS", {{"/etc/chronos/conf/peers"},
                         {"/etc/default/chronos", "CHRONOS_PEERS"}});
  take("LIBPROCESS_SSL_ENABLED", {{"/etc/mesos-master/ssl_enabled"},
                                  {"/etc/mesos-agent/ssl_enabled"},
                                  {kMaster, "MESOS_SSL_ENABLED"},
                                  {kAgent, "MESOS_SSL_ENABLED"},
                                  {kShared, "MESOS_SSL_ENABLED"},
                                  {kShared, "LIBPROCESS_SSL_ENABLED"}});
  take("LIBPROCESS_SSL_CA_FILE", {{"/etc/mesos-master/ssl_ca_file"},
                                  {"/etc/mesos-agent/ssl_ca_file"},
                                  {kMaster, "MESOS_SSL_CA_FILE"},
                                  {kAgent, "MESOS_SSL_CA_FILE"},
                                  {kShared, "MESOS_SSL_CA_FILE"},
                                  {kShared, "LIBPROCESS_SSL_CA_FILE"}});
  // The service's own directory may be closed to this user.
  const auto authority = variables.find("LIBPROCESS_SSL_CA_FILE");
  if (authority != variables.end() && !read(authority->second)) {
    variables.erase(authority);
  }
  return variables;
}

std::string NormalizeMasters(absl::string_view text) {
  if (absl::StartsWith(flags::Trim(text), "zk:") ||
      absl::StartsWith(text, "/")) {
    return std::string(text);
  }
  std::vector<std::string> masters;
  for (const std::string& item : flags::SplitList(text, ", \n")) {
    absl::string_view host = absl::StripSuffix(item, "/");
    if (!absl::ConsumePrefix(&host, "http://")) {
      absl::ConsumePrefix(&host, "https://");
    }
    masters.push_back(
        absl::StrCat(host, absl::StrContains(host, ':') ? "" : ":5050"));
  }
  return absl::StrJoin(masters, ",");
}

namespace {

// A framework that has lost its state leaves a disconnected namesake behind.
std::string UrlOfOnly(std::vector<client::FrameworkAddress> frameworks) {
  if (frameworks.size() > 1)
    std::erase_if(frameworks, [](const auto& each) { return !each.connected; });
  return frameworks.size() == 1 ? frameworks.front().webui_url : "";
}

}  // namespace

std::string FrameworkUrl(const json::Value& answer, absl::string_view name) {
  auto named = client::As<client::FrameworkList>(answer).frameworks;
  std::erase_if(named, [&](const client::FrameworkAddress& each) {
    return !client::IsNameOf(each.name, name);
  });
  return UrlOfOnly(std::move(named));
}

absl::StatusOr<std::string> TrustedFrameworkUrl(const json::Value& answer,
                                                absl::string_view name,
                                                bool sends_login) {
  const auto list = client::As<client::FrameworkList>(answer);
  std::vector<client::FrameworkAddress> trusted;
  std::string stranger;
  for (const client::FrameworkAddress& each : list.frameworks) {
    if (!client::IsNameOf(each.name, name) || each.webui_url.empty()) continue;
    if (each.principal == name) {
      trusted.push_back(each);
    } else if (!each.principal.empty()) {
      stranger = each.principal;
    }
  }
  if (!trusted.empty()) return UrlOfOnly(std::move(trusted));
  if (!sends_login || stranger.empty()) return FrameworkUrl(answer, name);
  return absl::PermissionDeniedError(absl::StrCat(
      "the framework named ", name, " has the principal '",
      flags::Printable(stranger), "' instead of '", name,
      "', so it gets your login only if you name it with --", name));
}

}  // namespace quorate::cli
