#include "prod/cmd/haproxy/haproxy_flags.h"

#include <arpa/inet.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/network/haproxy/saved_config.h"
#include "io/network.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

using bridge::CheckAddress;
using bridge::Items;
using bridge::Require;

constexpr size_t kMaxNameBytes = 200;

absl::Status CheckCertificates(const std::string& list) {
  for (const std::string& path : Items(list)) {
    if (path.front() != '/' || absl::StrContains(path, '\'')) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", path, "' must be an absolute path without a single quote"));
    }
    if (access(path.c_str(), R_OK) != 0) return ErrnoStatus(errno, path);
  }
  return absl::OkStatus();
}

bool IsIpNetwork(const std::string& text) {
  const size_t slash = text.find('/');
  const bool v6 = absl::StrContains(text, ':');
  in6_addr address = {};
  if (inet_pton(v6 ? AF_INET6 : AF_INET, text.substr(0, slash).c_str(),
                &address) != 1)
    return false;
  if (slash == text.npos) return true;
  const std::string length = text.substr(slash + 1);
  uint32_t bits = 0;
  return absl::SimpleAtoi(length, &bits) && length == absl::StrCat(bits) &&
         bits <= (v6 ? 128U : 32U);
}

absl::Status CheckProxies(const std::string& list) {
  const auto items = Items(list);
  return Require(
      list == "none" || (items.size() <= haproxy::kMaxListItems &&
                         std::ranges::all_of(items, IsIpNetwork)),
      "must be none, or up to 50 addresses or networks such as 10.0.0.0/8");
}

bool IsNameCharacter(char c) {
  return absl::ascii_isalnum(c) || absl::StrContains(".-_", c);
}

absl::Status CheckRequestLog(const std::string& target) {
  const bool is_socket =
      target.starts_with('/') && std::ranges::all_of(target, [](char c) {
        return c == '/' || IsNameCharacter(c);
      });
  return Require(target == "stdout" || target == "none" || is_socket ||
                     io::ParseEndpoint(target).ok(),
                 "must be stdout, none, a syslog socket such as /dev/log, or "
                 "the IP:PORT of a syslog server");
}

}  // namespace

void HaproxyFlags::AddTo(flags::FlagSet* flags) {
  AddMarathonFlags(flags);
  AddListenerFlags(flags);
  AddReportingFlags(flags);
  flags->Add(&settings_.allow_templates, "allow_template_labels",
             "Serves apps with labels such as HAPROXY_0_BACKEND_HEAD. Anyone "
             "who can create an app can then write HAProxy directives, and so "
             "read any file that this program can read.");
  flags
      ->Add(&work_dir_, "work_dir",
            "The directory for HAProxy's configuration and master socket.")
      .Path()
      .Required();
  flags->Add(&program_, "haproxy", "The HAProxy program, version 2.6 or later.")
      .ValueName("PROGRAM");
  flags
      ->Add(&settings_.max_connections, "max_connections",
            "The clients of one port, or of all sites: further ones wait.")
      .Check([](uint32_t count) {
        return Require(count >= 1 && count <= 10'000'000,
                       "must be between 1 and 10000000");
      });
}

void HaproxyFlags::AddMarathonFlags(flags::FlagSet* flags) {
  bridge_.AddTo(flags);
  old_cluster_.AddForOldCluster(flags);
  flags
      ->Add(&groups_, "group",
            "Serves the apps whose label HAPROXY_GROUP has one of these "
            "comma-separated values. * serves every app.")
      .ValueName("NAMES")
      .Check([](const std::string& list) {
        return Require(!Items(list).empty(), "needs at least one name");
      });
}

void HaproxyFlags::AddListenerFlags(flags::FlagSet* flags) {
  flags
      ->Add(&settings_.bind_address, "bind_address",
            "The address of the service ports and of the virtual hosts.")
      .ValueName("IP")
      .Check(CheckAddress);
  flags->Add(&ipv6_, "ipv6",
             "Ports on 0.0.0.0 are also open over IPv6. It is on unless this "
             "load balancer was upgraded from 3.1 or earlier.");
  flags
      ->Add(&trusted_proxies_, "trusted_proxies",
            "The comma-separated networks of proxies whose forwarding headers "
            "are believed, or none. Allow lists check the visitor that they "
            "report, unless a list names only these proxies.")
      .ValueName("NETWORKS")
      .Check(CheckProxies);
  flags
      ->Add(&edge_proxies_, "edge_proxies",
            "The comma-separated networks of proxies that pass on visitors' "
            "headers, such as a CDN's. Only the address and the scheme that "
            "they report are believed, and allow lists check that address.")
      .ValueName("NETWORKS")
      .Check(CheckProxies);
  flags->Add(&settings_.http_port, "http_port",
             "The port of the virtual hosts. 0 turns it off.");
  flags->Add(&settings_.https_port, "https_port",
             "Their port with TLS, if there are --ssl_certs or apps with the "
             "label ACME. 0 turns it off.");
  flags
      ->Add(&certificates_, "ssl_certs",
            "PEM files, each with a certificate chain and its key, separated "
            "by commas. The first one is for clients that name no known host.")
      .ValueName("FILES")
      .Check(CheckCertificates);
  flags
      ->Add(&settings_.stats_address, "stats_address",
            "The address of HAProxy's statistics, which need no password.")
      .ValueName("IP")
      .Check(CheckAddress);
  flags->Add(&settings_.stats_port, "stats_port",
             "The port of /haproxy?stats, /metrics and /_haproxy_health_check. "
             "0 turns it off. While an app publishes 9090, they move from "
             "there to 5090.");
}

void HaproxyFlags::AddReportingFlags(flags::FlagSet* flags) {
  flags
      ->Add(&settings_.request_log, "request_log",
            "Where HAProxy logs each request: stdout, none, a syslog socket "
            "such as /dev/log, or the IP:PORT of a syslog server.")
      .ValueName("TARGET")
      .Check(CheckRequestLog);
  flags
      ->Add(&name_, "name",
            "The name under which this load balancer reports problems to "
            "Marathon. The default is made of the host name and --group.")
      .ValueName("NAME")
      .Check([](const std::string& name) {
        return Require(!name.empty() && name.size() <= kMaxNameBytes &&
                           absl::ascii_isalnum(name.front()) &&
                           std::ranges::all_of(name, IsNameCharacter),
                       "must be 1 to 200 letters, digits and '.-_', beginning "
                       "with a letter or digit");
      });
}

std::string HaproxyFlags::name() const {
  if (name_) return *name_;
  char host[HOST_NAME_MAX + 1] = {};
  std::string name = absl::StrCat(
      gethostname(host, HOST_NAME_MAX) == 0 ? host : "localhost", "-", groups_);
  std::ranges::replace_if(name, std::not_fn(IsNameCharacter), '_');
  return name.substr(0, kMaxNameBytes);
}

haproxy::ClientSettings HaproxyFlags::clients(
    const std::string& saved_config) const {
  const bool is_opt_in = haproxy::ReadSavedConfig(saved_config).ipv6_is_opt_in;
  const auto networks = [](const std::optional<std::string>& list) {
    return Items(list == "none" ? "" : list.value_or(""));
  };
  return {.trusted_proxies = networks(trusted_proxies_),
          .ipv6 = ipv6_.value_or(!is_opt_in),
          .ipv6_is_opt_in = is_opt_in,
          .answers_health = true,
          .edge_proxies = networks(edge_proxies_)};
}

haproxy::Settings HaproxyFlags::settings() const {
  haproxy::Settings settings = settings_;
  settings.groups = Items(groups_);
  settings.certificates = Items(certificates_.value_or(""));
  settings.certificate_list = work_dir_ + "/crt-list";
  settings.hands_over = true;
  settings.trusted_networks = bridge_.trusted_networks();
  if (settings.stats_port == haproxy::Settings().stats_port)
    settings.spare_stats_port = 5090;
  if (settings.request_log == "none") settings.request_log.clear();
  return settings;
}

}  // namespace quorate::prod
