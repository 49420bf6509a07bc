#include "core/network/haproxy/port_request.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/label_names.h"
#include "core/network/haproxy/port_options.h"
#include "core/network/haproxy/problems.h"

namespace quorate::haproxy {
namespace {

constexpr size_t kMaxItemBytes = 253;
// Finding the nearest name is slow, so further unknown labels are not judged.
constexpr size_t kMaxUnknownLabels = 100;

using LabelValues = std::map<std::string, std::string>;  // By key.

std::string Quoted(absl::string_view text) {
  return absl::StrCat("'", Escaped(text), "'");
}

bool HasOnly(absl::string_view text, absl::string_view punctuation) {
  return !text.empty() && text.size() <= kMaxItemBytes &&
         std::ranges::all_of(text, [&](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(punctuation, c);
         });
}

// A word that begins with '-' would be an option of the ACL.
bool IsHostName(absl::string_view text) {
  return HasOnly(text, ".-_") && absl::ascii_isalnum(text.front());
}

bool IsPath(absl::string_view text) {
  return HasOnly(text, "/.-_~") && text.front() == '/';
}

std::optional<uint32_t> NumberUpTo(absl::string_view text, uint32_t limit) {
  uint32_t number = 0;
  const bool valid = absl::SimpleAtoi(text, &number) && number <= limit &&
                     text == absl::StrCat(number);
  return valid ? std::optional(number) : std::nullopt;
}

bool IsAddress(absl::string_view text) {
  return io::ParseEndpoint(absl::StrCat(text, ":1")).ok() &&
         std::ranges::all_of(
             std::vector<absl::string_view>(absl::StrSplit(text, '.')),
             [](auto part) { return NumberUpTo(part, 255).has_value(); });
}

bool IsNetwork(absl::string_view text) {
  const size_t slash = text.find('/');
  return IsAddress(text.substr(0, slash)) &&
         (slash == text.npos || NumberUpTo(text.substr(slash + 1), 32));
}

std::set<std::string> ItemsOf(absl::string_view text) {
  return absl::StrSplit(text, absl::ByAnyChar(", "), absl::SkipEmpty());
}

// An app's group names are copied to each of its ports.
bool IsShort(absl::string_view text) { return text.size() <= kMaxItemBytes; }

// What becomes of a port if one of its labels is not valid.
enum class IfInvalid { kIgnoreLabel, kRefusePort };

// Reads the known labels of one port, and notes their problems in the request.
class PortLabels {
 public:
  using Valid = std::function<bool(absl::string_view)>;

  PortLabels(const LabelValues& values, PortRequest& port)
      : values_(values), port_(port) {}

  bool Has(const std::string& key) const { return values_.contains(key); }

  // Empty if the label is absent.
  std::string Text(const std::string& key) const {
    return Has(key) ? std::string(absl::StripAsciiWhitespace(values_.at(key)))
                    : "";
  }

  // Empty if the label is absent, empty or not valid.
  std::string Checked(const std::string& key, IfInvalid effect,
                      const Valid& valid, absl::string_view expected) {
    std::string value = Text(key);
    if (value.empty() || valid(value)) return value;
    Fail(key, effect,
         absl::StrCat("is ", Quoted(value), ", but must be ", expected));
    return "";
  }

  bool Flag(const std::string& key, IfInvalid effect, bool fallback = false) {
    const auto parse = [&](absl::string_view text) {
      return absl::SimpleAtob(text, &fallback);
    };
    Checked(key, effect, parse, "true or false");
    return fallback;
  }

  // The valid items.
  std::set<std::string> List(const std::string& key, IfInvalid effect,
                             const Valid& valid, absl::string_view items) {
    std::set<std::string> list;
    for (const std::string& item : ItemsOf(Text(key))) {
      if (list.size() < kMaxListItems && valid(item)) {
        list.insert(item);
      } else if (port_.problems.size() < kMaxListItems ||
                 (effect == IfInvalid::kRefusePort && !port_.refused)) {
        Fail(key, effect,
             absl::StrCat("has ", Quoted(item), ", but must be a list of 1 to ",
                          kMaxListItems, " ", items));
      }
    }
    return list;
  }

  void Fail(absl::string_view key, IfInvalid effect,
            absl::string_view problem) {
    const std::string reason =
        absl::StrCat("the label HAPROXY_", port_.index, "_", key, " ", problem);
    port_.refused |= effect == IfInvalid::kRefusePort;
    const std::string line =
        effect == IfInvalid::kRefusePort
            ? NotServing(port_.id, port_.index, reason)
            : absl::StrCat("ignoring a value for ",
                           DescribePort(port_.id, port_.index), ": ", reason);
    port_.problems.insert(line);
    if (effect != IfInvalid::kRefusePort) port_.ignored.insert(line);
  }

 private:
  const LabelValues& values_;
  PortRequest& port_;
};

void ReadListener(PortLabels& labels, Exposure& exposure) {
  const auto is_port = [&](absl::string_view text) {
    const uint32_t port = NumberUpTo(text, 65535).value_or(0);
    if (port != 0) exposure.bind.port = static_cast<uint16_t>(port);
    return port != 0;
  };
  if (labels.Text("PORT") == "none") {
    exposure.bind.port = 0;
  } else {
    labels.Checked("PORT", IfInvalid::kIgnoreLabel, is_port, "from 1 to 65535");
  }
  if (labels.Text("BIND_ADDR") != "*") {
    exposure.bind.ip = labels.Checked("BIND_ADDR", IfInvalid::kRefusePort,
                                      IsAddress, "an IPv4 address");
  }
  exposure.certificate = labels.Text("SSL_CERT");
  // An empty list may come from a variable that was not set.
  const std::string acl = "BACKEND_NETWORK_ALLOWED_ACL";
  exposure.allowed_networks =
      labels.List(acl, IfInvalid::kRefusePort, IsNetwork, "IPv4 networks");
  if (labels.Has(acl) && ItemsOf(labels.Text(acl)).empty()) {
    labels.Fail(acl, IfInvalid::kRefusePort,
                "is empty; list the allowed IPv4 networks, or remove it");
  }
}

void ReadHttp(PortLabels& labels, Exposure& exposure) {
  constexpr IfInvalid kIgnore = IfInvalid::kIgnoreLabel;
  for (const std::string& host :
       labels.List("VHOST", kIgnore, IsHostName, "host names")) {
    exposure.hosts.insert(absl::AsciiStrToLower(absl::StripSuffix(host, ".")));
  }
  exposure.strip_prefix =
      labels.Checked("HTTP_BACKEND_PROXYPASS_PATH", kIgnore, IsPath,
                     "an absolute path of letters, digits and '/.-_~'");
  while (exposure.strip_prefix.ends_with('/')) exposure.strip_prefix.pop_back();
  exposure.sticky = labels.Flag("STICKY", kIgnore);
  exposure.hsts = labels.Flag("USE_HSTS", kIgnore);
  const bool has_paths = !labels.Text("PATH").empty();
  if (exposure.hosts.empty()) {
    if (has_paths) {
      labels.Fail("PATH", kIgnore,
                  "restricts only virtual hosts; add a VHOST label");
    }
    exposure.redirect_to_https = labels.Flag("REDIRECT_TO_HTTPS", kIgnore);
    return;
  }
  exposure.redirect_to_https =
      labels.Flag("REDIRECT_TO_HTTPS", IfInvalid::kRefusePort);
  exposure.paths = labels.List("PATH", kIgnore, IsPath,
                               "absolute paths of letters, digits and '/.-_~'");
  // No paths would mean all of them.
  if (has_paths && exposure.paths.empty()) exposure.hosts.clear();
}

void ReadAcme(PortLabels& labels, Exposure& exposure) {
  constexpr IfInvalid kIgnore = IfInvalid::kIgnoreLabel;
  if (!labels.Flag("ACME", kIgnore)) return;
  if (exposure.hosts.empty()) {
    labels.Fail("ACME", kIgnore, "needs a host name; add a VHOST label");
  }
  for (const std::string& host :
       ItemsOf(absl::AsciiStrToLower(labels.Text("VHOST")))) {
    if (!exposure.hosts.contains(std::string(absl::StripSuffix(host, "."))))
      continue;
    if (IsCertifiable(host)) {
      exposure.certified_hosts.insert(host);
    } else {
      labels.Fail("ACME", kIgnore,
                  absl::StrCat("does not apply to ", Quoted(host),
                               "; use a DNS name such as www.example.com, of "
                               "at most 64 letters, digits, dots and dashes"));
    }
  }
}

// HAProxy computes the hash for each request, and serves nothing else on that
// thread meanwhile, so its cost is limited.
bool IsPasswordHash(absl::string_view hash) {
  const std::vector<absl::string_view> parts = absl::StrSplit(hash, '$');
  if (!HasOnly(hash, "$./") || parts.size() != 4 || !parts[0].empty())
    return false;
  const absl::string_view kind = parts[1];
  const size_t length = parts[3].size();
  if (kind == "2a" || kind == "2b" || kind == "2y") {
    return length == 53 && parts[2].size() == 2 &&
           (parts[2] == "10" || (parts[2] >= "04" && parts[2] <= "09"));
  }
  return (kind == "5" && length == 43) || (kind == "6" && length == 86);
}

void ReadUsers(PortLabels& labels, PortOptions& options) {
  if (!labels.Has("BASIC_AUTH")) return;
  const std::set<std::string> items = ItemsOf(labels.Text("BASIC_AUTH"));
  for (const std::string& item : items) {
    const std::pair<std::string, std::string> user =
        absl::StrSplit(item, absl::MaxSplits(':', 1));
    if (HasOnly(user.first, ".-_@+") && IsPasswordHash(user.second))
      options.users.insert(user);
  }
  if (items.empty() || items.size() > kMaxListItems ||
      options.users.size() != items.size()) {
    labels.Fail("BASIC_AUTH", IfInvalid::kRefusePort,
                "must list 1 to 50 users as NAME:HASH, with SHA-crypt or with "
                "bcrypt of a cost up to 10; make each with 'htpasswd -nB "
                "NAME', and write $$ for $ in a Compose file");
  }
}

PortOptions::Headers ReadHeaders(PortLabels& labels, const std::string& key,
                                 IfInvalid effect) {
  constexpr size_t kMaxBytes = 4096;
  const std::string text = labels.Text(key);
  PortOptions::Headers headers;
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const size_t colon = line.find(':');
    const std::string name = absl::AsciiStrToLower(line.substr(0, colon));
    if (text.size() > kMaxBytes || headers.size() == kMaxListItems ||
        colon == line.npos || !IsHostName(name) || name == "content-length" ||
        name == "transfer-encoding" ||
        !std::ranges::all_of(line, absl::ascii_isprint)) {
      labels.Fail(key, effect,
                  "must have at most 50 lines 'NAME: VALUE' and 4 KiB of "
                  "ASCII, without Content-Length or Transfer-Encoding");
      return {};
    }
    headers[name] =
        std::string(absl::StripAsciiWhitespace(line.substr(colon + 1)));
  }
  return headers;
}

PortOptions ReadOptions(PortLabels& labels) {
  constexpr IfInvalid kIgnore = IfInvalid::kIgnoreLabel;
  PortOptions options;
  const auto is_timeout = [&](absl::string_view text) {
    options.timeout_seconds = NumberUpTo(text, 86400).value_or(0);
    return options.timeout_seconds != 0;
  };
  const auto either = [&](const char* key, const char* a, const char* b) {
    return labels.Checked(
        key, kIgnore, [&](auto text) { return text == a || text == b; },
        absl::StrCat(a, " or ", b));
  };
  labels.Checked("TIMEOUT_SECONDS", kIgnore, is_timeout, "from 1 to 86400");
  options.h2c = either("BACKEND_PROTOCOL", "http", "h2c") == "h2c";
  options.proxy_protocol = either("PROXY_PROTOCOL", "v1", "v2");
  ReadUsers(labels, options);
  options.request_headers =
      ReadHeaders(labels, "REQUEST_HEADERS", IfInvalid::kRefusePort);
  options.response_headers = ReadHeaders(labels, "RESPONSE_FIELDS", kIgnore);
  return options;
}

// A template can change the mode or skip rules, and so defeat these options.
void CheckOptionLabels(PortLabels& labels, PortRequest& port) {
  const PortOptions options = ReadOptions(labels);
  Exposure& exposure = port.exposure;
  if (options.needs_http() && port.needs_tcp) {
    labels.Fail("MODE", IfInvalid::kRefusePort,
                "is tcp, but passwords, headers and h2c need http; remove it");
  }
  exposure.http |= options.needs_http();
  if (!exposure.templates.empty() &&
      (options.needs_http() || !options.proxy_protocol.empty())) {
    labels.Fail(exposure.templates.begin()->first, IfInvalid::kRefusePort,
                "is a template, which excludes the labels for passwords, "
                "headers and protocols; remove it or them");
  }
}

void ReadMode(PortLabels& labels, const discovery::ServicePort& declared,
              PortRequest& port) {
  Exposure& exposure = port.exposure;
  const auto is_algorithm = [](absl::string_view text) {
    return text == "roundrobin" || text == "leastconn" || text == "random" ||
           text == "source" || text == "uri";
  };
  const std::string balance =
      labels.Checked("BALANCE", IfInvalid::kIgnoreLabel, is_algorithm,
                     "roundrobin, leastconn, random, source or uri");
  // The default depends on the mode. Templates expect that of marathon-lb.
  if (exposure.templates.empty()) exposure.balance.clear();
  if (!balance.empty()) exposure.balance = balance;
  const auto is_mode = [](absl::string_view text) {
    return text == "http" || text == "tcp";
  };
  const std::string mode =
      labels.Checked("MODE", IfInvalid::kIgnoreLabel, is_mode, "http or tcp");
  const bool needs_http = exposure.sticky || exposure.hsts ||
                          !exposure.strip_prefix.empty() || balance == "uri";
  // An instance that is checked over HTTPS needs its TLS passed through.
  const bool checked_by_http =
      declared.check && declared.check->protocol.ends_with("HTTP");
  port.needs_tcp = mode == "tcp";
  exposure.http =
      !port.needs_tcp && (mode == "http" || needs_http || checked_by_http ||
                          !labels.Text("VHOST").empty());
  if (port.needs_tcp && needs_http && exposure.hosts.empty()) {
    const std::string line = absl::StrCat(
        "ignoring the labels for HTTP of ", DescribePort(port.id, port.index),
        ": set HAPROXY_", port.index, "_MODE to http, or remove them");
    port.problems.insert(line);
    port.ignored.insert(line);
  }
}

// Returns false if the port is disabled.
bool ReadPort(const LabelValues& values, PortRequest& port) {
  const discovery::ServicePort& declared = port.service->ports[port.index];
  PortLabels labels(values, port);
  if (!labels.Flag("ENABLED", IfInvalid::kRefusePort,
                   !labels.Has("ENABLED") || !labels.Text("ENABLED").empty())) {
    return false;
  }
  if (labels.Has("GROUP")) {
    port.groups = labels.List("GROUP", IfInvalid::kIgnoreLabel, IsShort,
                              "names of at most 253 bytes");
  }
  Exposure& exposure = port.exposure;
  exposure.bind.port = static_cast<uint16_t>(declared.number);
  ReadListener(labels, exposure);
  ReadHttp(labels, exposure);
  ReadAcme(labels, exposure);
  for (const auto& [key, value] : values) {
    if (!IsTemplateKey(key) || labels.Text(key).empty()) continue;
    exposure.templates.emplace(key, value);
    exposure.check = declared.check;
  }
  ReadMode(labels, declared, port);
  CheckOptionLabels(labels, port);
  if (exposure.bind.port == 0 && exposure.hosts.empty()) {
    labels.Fail("PORT", IfInvalid::kRefusePort,
                "or a VHOST label is needed, because the port has no service "
                "port; add one, or set its ENABLED label to false");
  }
  return true;
}

// An app's labels, sorted by what they apply to.
struct SortedLabels {
  LabelValues of_app;
  std::map<size_t, LabelValues> of_ports;
  // Why a port must be refused. The key without a value stands for all ports.
  std::map<std::optional<size_t>, std::string> refusals;
  std::set<std::string> problems;
  size_t unknown = 0;
};

// True if a label of a port that the app lacks may be a misnumbered access
// rule.
bool MayBeMisnumberedRule(absl::string_view prefix, absl::string_view key) {
  return key != "ENABLED" && key != "GROUP" && key != "PATH" &&
         key != "REDIRECT_TO_HTTPS" &&
         JudgeUnknownLabel(prefix, key).may_restrict_access;
}

void SortLabel(const std::string& id, size_t ports, const std::string& name,
               const std::string& value, SortedLabels& sorted) {
  absl::string_view key = name;
  if (!absl::ConsumePrefix(&key, "HAPROXY_")) return;
  const absl::string_view number = key.substr(0, key.find('_'));
  const std::optional<size_t> index = NumberUpTo(number, 1'000'000);
  if (index) key.remove_prefix(std::min(number.size() + 1, key.size()));
  const auto ignore = [&](absl::string_view reason) {
    sorted.problems.insert(absl::StrCat("ignoring the label ", Quoted(name),
                                        " of ", Escaped(id), ": ", reason));
  };
  const std::string prefix = name.substr(0, name.size() - key.size());
  if (index ? index < ports && IsPortKey(key) : IsAppKey(key)) {
    (index ? sorted.of_ports[*index] : sorted.of_app).emplace(key, value);
  } else if (++sorted.unknown > kMaxUnknownLabels) {
    sorted.refusals[std::nullopt] =
        absl::StrCat("it has more than ", kMaxUnknownLabels,
                     " unknown HAPROXY_* labels; remove them");
  } else if (index >= ports) {
    const std::string reason =
        absl::StrCat("there is no port ", *index,
                     ", and the first port is 0; renumber or remove it");
    if (!MayBeMisnumberedRule(prefix, key)) return ignore(reason);
    sorted.refusals.emplace(std::nullopt,
                            absl::StrCat("the label ", Quoted(name),
                                         " may restrict access, but ", reason));
  } else if (const UnknownLabel label = JudgeUnknownLabel(prefix, key);
             label.may_restrict_access) {
    sorted.refusals.emplace(
        index,
        absl::StrCat("the label ", Quoted(name), " is not supported, ",
                     "and may be meant to restrict access; ", label.remedy));
  } else {
    ignore(absl::StrCat("it is not supported; ", label.remedy));
  }
}

std::set<std::string> ReadGroups(const std::string& id, SortedLabels& sorted) {
  std::set<std::string> groups = ItemsOf(sorted.of_app["GROUP"]);
  const size_t named = groups.size();
  std::erase_if(groups, std::not_fn(IsShort));
  while (groups.size() > kMaxListItems) groups.erase(std::prev(groups.end()));
  if (groups.size() < named) {
    sorted.problems.insert(
        absl::StrCat("ignoring a part of the label HAPROXY_GROUP of ",
                     Escaped(id), ": it must be a list of 1 to ", kMaxListItems,
                     " names of at most 253 bytes"));
  }
  return groups;
}

DeploymentLabels ReadDeployment(const std::string& id, SortedLabels& sorted) {
  const auto text = [&](const char* key) {
    const absl::string_view value =
        absl::StripAsciiWhitespace(sorted.of_app[key]);
    if (IsShort(value)) return value;
    sorted.problems.insert(absl::StrCat("ignoring the label HAPROXY_", key,
                                        " of ", Escaped(id),
                                        ": it must have at most 253 bytes"));
    return absl::string_view();
  };
  const absl::string_view target = text("DEPLOYMENT_TARGET_INSTANCES");
  DeploymentLabels deployment{
      .group = std::string(absl::StripPrefix(text("DEPLOYMENT_GROUP"), "/")),
      .started_at = std::string(text("DEPLOYMENT_STARTED_AT")),
      .target_instances = NumberUpTo(target, 1'000'000)};
  if (!target.empty() && !deployment.target_instances) {
    sorted.problems.insert(absl::StrCat(
        "ignoring the label HAPROXY_DEPLOYMENT_TARGET_INSTANCES of ",
        Escaped(id), ": it is ", Quoted(target), ", but must be a number"));
  }
  return deployment;
}

}  // namespace

AppRequest ReadLabels(const std::string& id,
                      const discovery::Service& service) {
  std::set<std::string> ignored;
  return ReadLabels(id, service, ignored);
}

AppRequest ReadLabels(const std::string& id, const discovery::Service& service,
                      std::set<std::string>& ignored) {
  SortedLabels sorted;
  for (const auto& [name, value] : service.labels) {
    SortLabel(id, service.ports.size(), name, value, sorted);
  }
  const DeploymentLabels deployment = ReadDeployment(id, sorted);
  const std::set<std::string> groups = ReadGroups(id, sorted);
  ignored.insert(sorted.problems.begin(), sorted.problems.end());
  AppRequest app{.problems = std::move(sorted.problems)};
  bool has_tcp = false;
  for (size_t index = 0; index < service.ports.size(); ++index) {
    if (!service.ports[index].tcp) continue;
    has_tcp = true;
    PortRequest port{id, index, &service, groups, deployment};
    if (!ReadPort(sorted.of_ports[index], port)) continue;
    for (const auto scope : {std::optional<size_t>(), std::optional(index)}) {
      const auto refusal = sorted.refusals.find(scope);
      if (refusal == sorted.refusals.end()) continue;
      port.refused = true;
      port.problems.insert(NotServing(id, index, refusal->second));
    }
    ignored.insert(port.ignored.begin(), port.ignored.end());
    app.ports.push_back(std::move(port));
  }
  if (!has_tcp && !groups.empty()) {
    app.problems.insert(
        absl::StrCat("not serving ", Escaped(id),
                     ": it has no TCP port; add one, or remove HAPROXY_GROUP"));
  }
  return app;
}

PortOptions OptionsOf(PortRequest port) {
  const std::string prefix = absl::StrCat("HAPROXY_", port.index, "_");
  const auto& all = port.service->labels;
  LabelValues values;
  for (auto it = all.lower_bound(prefix);
       it != all.end() && it->first.starts_with(prefix); ++it) {
    values.emplace(it->first.substr(prefix.size()), it->second);
  }
  PortLabels labels(values, port);
  return ReadOptions(labels);
}

bool IsCertifiable(const std::string& host) {
  // lego puts the name into the certificate's subject, which holds no more.
  constexpr size_t kMaxCommonNameBytes = 64;
  const std::vector<std::string> parts = absl::StrSplit(host, '.');
  const auto is_label = [](const std::string& part) {
    return HasOnly(part, "-") && part.front() != '-' && part.back() != '-';
  };
  return host.size() <= kMaxCommonNameBytes && parts.size() > 1 &&
         std::ranges::all_of(parts, is_label) &&
         absl::ascii_isalpha(parts.back().front());
}

std::string TemplateProblem(const PortRequest& port) {
  return absl::StrCat(
      "not serving ", DescribePort(port.id, port.index),
      " unless it runs with --allow_template_labels: the label HAPROXY_",
      port.index, "_", port.exposure.templates.begin()->first,
      " is configuration text; ask the operator for that flag, or remove the "
      "label");
}

}  // namespace quorate::haproxy
