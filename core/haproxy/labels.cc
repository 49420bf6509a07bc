#include "core/haproxy/labels.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"

namespace quorate::haproxy {
namespace {

constexpr size_t kMaxItemBytes = 253;

std::string Quoted(absl::string_view text) {
  return absl::StrCat("'", absl::CHexEscape(text.substr(0, 80)), "'");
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

bool IsNumberUpTo(absl::string_view text, uint32_t limit) {
  uint32_t number = 0;
  return absl::SimpleAtoi(text, &number) && number <= limit &&
         text == absl::StrCat(number);
}

bool IsNetwork(absl::string_view text) {
  const size_t slash = text.find('/');
  return IsIpv4Address(text.substr(0, slash)) &&
         (slash == text.npos || IsNumberUpTo(text.substr(slash + 1), 32));
}

// The labels that apply to one port. Reading a label removes it, so that those
// that remain are the unsupported ones. Keeps the first error.
class PortLabels {
 public:
  using Valid = std::function<bool(absl::string_view)>;

  PortLabels(const Service& service, size_t index)
      : prefix_(absl::StrCat("HAPROXY_", index, "_")) {
    for (const auto& [name, value] : service.labels) {
      absl::string_view rest = name;
      if (!absl::ConsumePrefix(&rest, "HAPROXY_") || rest == "GROUP") continue;
      const absl::string_view number = rest.substr(0, rest.find('_'));
      if (absl::StartsWith(name, prefix_) ||
          !IsNumberUpTo(number, service.ports.size() - 1)) {
        unread_.emplace(name, value);
      }
    }
  }

  std::optional<std::string> Text(absl::string_view key) {
    auto label = unread_.extract(absl::StrCat(prefix_, key));
    if (label.empty()) return std::nullopt;
    return std::string(absl::StripAsciiWhitespace(label.mapped()));
  }

  // No value if the label is absent or not valid.
  std::optional<std::string> Checked(absl::string_view key, const Valid& valid,
                                     absl::string_view expected) {
    std::optional<std::string> value = Text(key);
    if (!value || valid(*value)) return value;
    Fail(key, absl::StrCat("is ", Quoted(*value), ", but must be ", expected));
    return std::nullopt;
  }

  bool Flag(absl::string_view key, bool fallback = false) {
    const auto parse = [&](absl::string_view text) {
      return absl::SimpleAtob(text, &fallback);
    };
    Checked(key, parse, "true or false");
    return fallback;
  }

  std::set<std::string> List(absl::string_view key, const Valid& valid,
                             absl::string_view items) {
    const auto split = [](absl::string_view text) -> std::set<std::string> {
      return absl::StrSplit(text, absl::ByAnyChar(", "), absl::SkipEmpty());
    };
    const auto valid_list = [&](absl::string_view text) {
      const std::set<std::string> list = split(text);
      return !list.empty() && list.size() <= kMaxListItems &&
             std::ranges::all_of(list, valid);
    };
    const std::string expected =
        absl::StrCat("a list of 1 to ", kMaxListItems, " ", items);
    return split(Checked(key, valid_list, expected).value_or(""));
  }

  void Fail(absl::string_view key, absl::string_view problem) {
    status_.Update(absl::InvalidArgumentError(
        absl::StrCat("the label ", prefix_, key, " ", problem)));
  }

  absl::Status Finish() const {
    if (!status_.ok() || unread_.empty()) return status_;
    return absl::InvalidArgumentError(absl::StrCat(
        "the label ", Quoted(unread_.begin()->first),
        " is not supported, or names a port that the app lacks; remove it"));
  }

 private:
  const std::string prefix_;
  std::map<std::string, std::string> unread_;
  absl::Status status_;
};

bool IsInGroup(const Service& service, PortLabels& labels,
               const Settings& settings) {
  std::optional<std::string> names = labels.Text("GROUP");
  const auto of_app = service.labels.find("HAPROXY_GROUP");
  if (!names && of_app != service.labels.end()) names = of_app->second;
  const std::string list = names.value_or("");
  const std::set<std::string> groups =
      absl::StrSplit(list, absl::ByAnyChar(", "), absl::SkipEmpty());
  return std::ranges::any_of(settings.groups, [&](const std::string& group) {
    return group == "*" || groups.contains(group) || groups.contains("*");
  });
}

void ReadListener(PortLabels& labels, const Settings& settings,
                  Exposure& exposure) {
  const auto is_port = [](absl::string_view text) {
    return text != "0" && IsNumberUpTo(text, 65535);
  };
  if (const auto port = labels.Checked("PORT", is_port, "from 1 to 65535")) {
    exposure.bind.port = static_cast<uint16_t>(std::stoi(*port));
  }
  // A label may narrow --bind_address, but not widen it.
  const auto is_address = [&](absl::string_view text) {
    return text == "*" || text == settings.bind_address ||
           (settings.bind_address == "0.0.0.0" && IsIpv4Address(text));
  };
  const auto address = labels.Checked("BIND_ADDR", is_address,
                                      "an IPv4 address within --bind_address");
  if (address && address != "*") exposure.bind.ip = *address;
  const auto is_certificate = [&](absl::string_view text) {
    return std::ranges::count(settings.certificates, text) > 0;
  };
  exposure.certificate =
      labels.Checked("SSL_CERT", is_certificate, "one of --ssl_certs")
          .value_or("");
}

void ReadHttp(PortLabels& labels, const Settings& settings,
              Exposure& exposure) {
  for (const std::string& host :
       labels.List("VHOST", IsHostName, "host names")) {
    exposure.hosts.insert(absl::AsciiStrToLower(host));
  }
  exposure.paths = labels.List("PATH", IsPath,
                               "absolute paths of letters, digits and '/.-_~'");
  exposure.strip_prefix =
      labels
          .Checked("HTTP_BACKEND_PROXYPASS_PATH", IsPath,
                   "an absolute path of letters, digits and '/.-_~'")
          .value_or("");
  while (exposure.strip_prefix.ends_with('/')) exposure.strip_prefix.pop_back();
  exposure.sticky = labels.Flag("STICKY");
  exposure.hsts = labels.Flag("USE_HSTS");
  exposure.redirect_to_https = labels.Flag("REDIRECT_TO_HTTPS");
  if (exposure.redirect_to_https && !settings.serves_https()) {
    labels.Fail("REDIRECT_TO_HTTPS", "needs --ssl_certs and --https_port");
  }
  if (!exposure.hosts.empty()) return;
  if (!exposure.paths.empty()) labels.Fail("PATH", "needs a VHOST label");
  if (exposure.redirect_to_https) {
    labels.Fail("REDIRECT_TO_HTTPS", "needs a VHOST label");
  }
}

void ReadBackend(PortLabels& labels, Exposure& exposure) {
  exposure.allowed_networks =
      labels.List("BACKEND_NETWORK_ALLOWED_ACL", IsNetwork, "IPv4 networks");
  const auto is_algorithm = [](absl::string_view text) {
    return text == "roundrobin" || text == "leastconn" || text == "random" ||
           text == "source" || text == "uri";
  };
  exposure.balance =
      labels
          .Checked("BALANCE", is_algorithm,
                   "roundrobin, leastconn, random, source or uri")
          .value_or(exposure.balance);
  // In marathon-lb it orders overlapping paths. Here the longest path wins.
  labels.Text("BACKEND_WEIGHT");
  const bool needs_http = !exposure.hosts.empty() || exposure.sticky ||
                          exposure.hsts || !exposure.strip_prefix.empty() ||
                          exposure.balance == "uri";
  const auto is_mode = [&](absl::string_view text) {
    return text == "http" || (text == "tcp" && !needs_http);
  };
  const auto mode = labels.Checked(
      "MODE", is_mode,
      needs_http ? "http, which the port's other labels need" : "http or tcp");
  exposure.http = needs_http || mode == "http";
}

}  // namespace

absl::StatusOr<std::optional<Exposure>> ExposureOf(const Service& service,
                                                   size_t port_index,
                                                   const Settings& settings) {
  const ServicePort& port = service.ports.at(port_index);
  PortLabels labels(service, port_index);
  if (!port.tcp || !IsInGroup(service, labels, settings) ||
      !labels.Flag("ENABLED", true)) {
    return std::optional<Exposure>();
  }
  Exposure exposure{
      .bind = {settings.bind_address, static_cast<uint16_t>(port.number)}};
  ReadListener(labels, settings, exposure);
  ReadHttp(labels, settings, exposure);
  ReadBackend(labels, exposure);
  if (exposure.bind.port == 0) {
    labels.Fail("PORT", "is needed, because the port has no service port");
  }
  RETURN_IF_ERROR(labels.Finish());
  return std::optional(std::move(exposure));
}

}  // namespace quorate::haproxy
