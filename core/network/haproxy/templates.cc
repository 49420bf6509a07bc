#include "core/network/haproxy/templates.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/problems.h"
#include "core/network/haproxy/syntax.h"
#include "io/status_macros.h"

namespace quorate::haproxy {
namespace {

constexpr size_t kMaxTemplateBytes = 16 << 10;

constexpr absl::string_view kSections[] = {
    "acme",        "backend",     "cache",   "crt-store",   "defaults",
    "fcgi-app",    "frontend",    "global",  "http-errors", "listen",
    "log-forward", "log-profile", "mailers", "peers",       "program",
    "resolvers",   "ring",        "traces",  "userlist"};

// marathon-lb copies these without looking for placeholders.
bool IsVerbatim(const std::string& key) {
  return key == "BACKEND_HTTP_OPTIONS" || key == "BACKEND_HSTS_OPTIONS" ||
         key == "BACKEND_STICKY_OPTIONS" || key == "BIND_OPTIONS";
}

// These continue a line of ours, so they do not begin with a keyword.
bool IsPartOfLine(const std::string& key) {
  return key == "BIND_OPTIONS" || (key.starts_with("BACKEND_SERVER_") &&
                                   key.ends_with("_HEALTHCHECK_OPTIONS"));
}

// Empty if there is no such template. CheckTemplates reports an invalid one.
std::string PartOfLine(const std::string& key, const TemplateContext& context) {
  std::string text;
  for (const std::string& line :
       ExpandTemplate(key, context).value_or(std::vector<std::string>())) {
    absl::StrAppend(&text, " ", line);
  }
  return text;
}

std::string CertificateOption(const Exposure& exposure) {
  return exposure.certificate.empty()
             ? ""
             : absl::StrCat(" ssl crt ", QuotedPath(exposure.certificate));
}

std::optional<std::string> CheckValue(absl::string_view name,
                                      const discovery::HealthCheck& check) {
  if (name == "Protocol") return check.protocol;
  if (name == "Path") return check.path.empty() ? "/" : check.path;
  if (name == "TimeoutSeconds") return absl::StrCat(check.timeout_seconds);
  if (name == "IntervalSeconds") return absl::StrCat(check.interval_seconds);
  if (name == "GracePeriodSeconds") {
    return absl::StrCat(check.grace_period_seconds);
  }
  if (name == "MaxConsecutiveFailures") return absl::StrCat(check.max_failures);
  if (name == "Falls") return absl::StrCat(int64_t{check.max_failures} + 1);
  if (name == "PortOptions") return "";
  return std::nullopt;
}

std::optional<std::string> ServerValue(absl::string_view name,
                                       const TemplateContext& context) {
  if (name == "serverName") return ServerName(context.server);
  if (name == "serverId") return absl::StrCat(context.server_number);
  if (name == "host" || name == "host_ipv4") return context.server.ip;
  if (name == "port") return absl::StrCat(context.server.port);
  if (name == "healthCheckOptions") return CheckOptions(context);
  // Cookies are computed by HAProxy, and withdrawn servers are left out.
  if (name == "cookieOptions" || name == "otherOptions") return "";
  return std::nullopt;
}

std::optional<std::string> ValueOf(absl::string_view name,
                                   const std::string& key,
                                   const TemplateContext& context) {
  const Exposure& exposure = context.exposure;
  if (key == "BACKEND_SERVER_OPTIONS") return ServerValue(name, context);
  if (absl::ConsumePrefix(&name, "healthCheck")) {
    return CheckValue(name, exposure.check.value_or(discovery::HealthCheck()));
  }
  if (name == "backend") return context.name;
  if (name == "mode") return exposure.http ? "http" : "tcp";
  if (name == "balance") return exposure.balance;
  if (name == "bindAddr") return exposure.bind.ip;
  if (name == "servicePort") return absl::StrCat(exposure.bind.port);
  if (name == "sslCert") return CertificateOption(exposure);
  if (name == "bindOptions") return PartOfLine("BIND_OPTIONS", context);
  return std::nullopt;
}

// Replaces "{name}", "{{" and "}}".
absl::StatusOr<std::string> Substitute(absl::string_view rest,
                                       const std::string& key,
                                       const TemplateContext& context) {
  std::string text;
  while (!rest.empty() && text.size() <= kMaxTemplateBytes) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == '{' && !rest.empty() && absl::ascii_isalpha(rest.front())) {
      const absl::string_view name = rest.substr(0, rest.find('}'));
      const std::optional<std::string> value = ValueOf(name, key, context);
      if (!value || name.size() == rest.size()) {
        return absl::InvalidArgumentError(
            absl::StrCat("has the unknown placeholder {", Escaped(name),
                         "}; write {{ and }} for literal braces"));
      }
      text += *value;
      rest.remove_prefix(name.size() + 1);
      continue;
    }
    text += c;
    if ((c == '{' || c == '}') && !rest.empty() && rest.front() == c) {
      rest.remove_prefix(1);
    }
  }
  return text;
}

// Returns the line as it goes into the configuration; empty to drop it.
absl::StatusOr<std::string> Confine(absl::string_view line,
                                    const std::string& key,
                                    const TemplateContext& context) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  const absl::string_view keyword = words.front();
  const auto after = [&](size_t word) {
    return line.substr(words[word].data() + words[word].size() - line.data());
  };
  const auto refuse = [&](absl::string_view remedy) {
    return absl::InvalidArgumentError(
        absl::StrCat("has the line '", Escaped(line), "'; ", remedy));
  };
  if (key == absl::StrCat(absl::AsciiStrToUpper(keyword), "_HEAD")) return "";
  // Quotes, escapes and variables could spell the name of a section.
  const bool is_plain = std::ranges::all_of(
      keyword, [](char c) { return absl::ascii_isalnum(c) || c == '-'; });
  if (!is_plain || std::ranges::find(kSections, keyword) != std::end(kSections))
    return refuse("use only directives of a frontend or a backend");
  if (keyword == "bind") {
    const io::Endpoint& own = context.exposure.bind;
    if (key == "FRONTEND_HEAD" && own.port == 0) return "";
    const std::string port = absl::StrCat(":", own.port);
    if (key != "FRONTEND_HEAD" || words.size() < 2 ||
        (words[1] != own.ToString() && words[1] != port &&
         words[1] != "*" + port)) {
      return refuse(
          "bind only {bindAddr}:{servicePort}, and choose them with the PORT "
          "and BIND_ADDR labels");
    }
    return absl::StrCat("bind ", own.ToString(), after(1));
  }
  if (keyword == "server" && key == "BACKEND_SERVER_OPTIONS") {
    if (words.size() < 3) return refuse("name the server and its address");
    // The runtime API needs our name of the server.
    return absl::StrCat("server ", ServerName(context.server), after(1));
  }
  return std::string(line);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ExpandTemplate(
    const std::string& key, const TemplateContext& context) {
  std::vector<std::string> lines;
  const auto found = context.exposure.templates.find(key);
  if (found == context.exposure.templates.end()) return lines;
  const absl::StatusOr<std::string> text =
      IsVerbatim(key) ? found->second : Substitute(found->second, key, context);
  RETURN_IF_ERROR(text.status());
  if (text->size() > kMaxTemplateBytes) {
    return absl::InvalidArgumentError("is longer than 16 KiB; shorten it");
  }
  if (std::ranges::any_of(*text, [](char c) {
        return absl::ascii_iscntrl(c) && c != '\n' && c != '\r' && c != '\t';
      })) {
    return absl::InvalidArgumentError("has a control character; remove it");
  }
  for (absl::string_view line :
       absl::StrSplit(*text, absl::ByAnyChar("\r\n"))) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line.front() == '#') continue;
    absl::StatusOr<std::string> confined =
        IsPartOfLine(key) ? std::string(line) : Confine(line, key, context);
    RETURN_IF_ERROR(confined.status());
    if (!confined->empty()) lines.push_back(*std::move(confined));
  }
  const auto count = [&](absl::string_view keyword) {
    return std::ranges::count_if(lines, [&](const auto& line) {
      return absl::StartsWith(line, keyword);
    });
  };
  if (count("bind ") > 1) {
    return absl::InvalidArgumentError("has several bind lines; keep one");
  }
  if (key == "BACKEND_SERVER_OPTIONS" && count("server ") != 1) {
    return absl::InvalidArgumentError(
        "must have one line that begins with "
        "'server {serverName} {host_ipv4}:{port}'");
  }
  return lines;
}

std::string BindOptions(const TemplateContext& context) {
  return CertificateOption(context.exposure) +
         PartOfLine("BIND_OPTIONS", context);
}

std::string CheckOptions(const TemplateContext& context) {
  const std::string options =
      PartOfLine(HealthCheckKey("BACKEND_SERVER", context.exposure), context);
  return options.empty() ? kDefaultCheckOptions : options;
}

std::string HealthCheckKey(const char* stem, const Exposure& exposure) {
  if (!exposure.check) return "";
  const bool http = exposure.http && !exposure.check->protocol.ends_with("TCP");
  return absl::StrCat(stem, http ? "_HTTP" : "_TCP", "_HEALTHCHECK_OPTIONS");
}

absl::Status CheckTemplates(const TemplateContext& context) {
  for (const auto& [key, text] : context.exposure.templates) {
    const absl::Status status = ExpandTemplate(key, context).status();
    if (status.ok()) continue;
    return absl::InvalidArgumentError(absl::StrCat(key, " ", status.message()));
  }
  return absl::OkStatus();
}

}  // namespace quorate::haproxy
