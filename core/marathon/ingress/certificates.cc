#include "core/marathon/ingress/certificates.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/base/http/url.h"
#include "core/definitions/json/field.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/ingress/parts.h"
#include "core/network/haproxy/port_request.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

constexpr size_t kMaxAcmeSettingBytes = 200;
constexpr size_t kMaxServerCaBytes = 64 << 10;
constexpr size_t kMaxDnsItems = 50;
constexpr size_t kMaxDnsVariableBytes = 8 << 10;

// The settings become arguments and file names of lego.
bool IsPlainSetting(const std::string& text, absl::string_view punctuation) {
  return text.size() <= kMaxAcmeSettingBytes &&
         !absl::StrContains(text, "..") &&
         std::ranges::all_of(text, [&](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(punctuation, c);
         });
}

// A variable must not make lego read a file of the host or run other code.
bool IsProviderVariable(const std::string& name, const std::string& value) {
  return IsPlainSetting(name, "_") && absl::StrContains(name, '_') &&
         !name.starts_with("LD_") && !name.ends_with("_FILE") &&
         !name.ends_with("_PATH") && value.size() <= kMaxDnsVariableBytes &&
         !absl::StrContains(value, '\0');
}

absl::Status CheckWildcards(const AcmeSettings& settings) {
  const std::string& provider = settings.dns_provider;
  if (settings.wildcards.empty() && provider.empty() &&
      settings.dns_variables.empty() && settings.dns_resolver.empty() &&
      !settings.dns_unchecked)
    return absl::OkStatus();
  const auto is_wildcard = [](const std::string& name) {
    return name.starts_with("*.") && name == absl::AsciiStrToLower(name) &&
           haproxy::IsCertifiable("a" + name.substr(1));
  };
  if (settings.wildcards.empty() || settings.wildcards.size() > kMaxDnsItems ||
      !std::ranges::all_of(settings.wildcards, is_wildcard))
    return InvalidField("/wildcards",
                        "must be 1 to 50 names like *.example.com");
  if (provider.empty() || !IsPlainSetting(provider, "-") ||
      provider == "exec" || provider == "manual") {
    return InvalidField(
        "/dnsProvider",
        "must be a code from 'lego dnshelp' other than exec and manual");
  }
  for (const auto& [name, value] : settings.dns_variables) {
    if (settings.dns_variables.size() <= kMaxDnsItems &&
        IsProviderVariable(name, value))
      continue;
    return InvalidField("/dnsVariables",
                        "must be up to 50 of the provider's variables, of 8 "
                        "KiB each, and name no file; give the value itself");
  }
  if (!IsPlainSetting(settings.dns_resolver, ":.-"))
    return InvalidField("/dnsResolver", "must be HOST or HOST:PORT");
  return absl::OkStatus();
}

absl::StatusOr<AcmeSettings> ReadAcmeSettings(const json::Value& body) {
  Problems malformed;
  AcmeSettings settings;
  const Field in(body, malformed);
  in["server"].Required().Read(settings.server);
  in["email"].Required().Read(settings.email);
  in["serverCa"].Read(settings.server_ca);
  in["checkAddress"].Read(settings.check_address);
  in["wildcards"].Read(settings.wildcards);
  in["dnsProvider"].Read(settings.dns_provider);
  in["dnsVariables"].Read(settings.dns_variables);
  in["dnsResolver"].Read(settings.dns_resolver);
  in["dnsUnchecked"].Read(settings.dns_unchecked);
  RETURN_IF_ERROR(malformed.ToStatus("Invalid JSON"));
  RETURN_IF_ERROR(CheckWildcards(settings));
  if (!settings.server.starts_with("https://") ||
      !IsPlainSetting(settings.server, ":/.-_~") ||
      !http::ParseUrl(settings.server)) {
    return InvalidField(
        "/server",
        "must be the https:// URL of an ACME directory, of at most 200 bytes");
  }
  if (!IsPlainSetting(settings.email, "@.-_+") ||
      std::ranges::count(settings.email, '@') != 1 ||
      settings.email.starts_with('@') || settings.email.ends_with('@')) {
    return InvalidField("/email", "must be an address such as ops@example.com");
  }
  if (!settings.server_ca.empty() &&
      (settings.server_ca.size() > kMaxServerCaBytes ||
       !absl::StrContains(settings.server_ca, "-----BEGIN CERTIFICATE-----"))) {
    return InvalidField("/serverCa",
                        "must be at most 64 KiB of PEM certificates");
  }
  if (!settings.check_address.empty() &&
      (!IsPlainSetting(settings.check_address, ":.-") ||
       !http::ParseUrl(settings.check_address))) {
    return InvalidField("/checkAddress", "must be HOST or HOST:PORT");
  }
  return settings;
}

void KeepWildcards(const AcmeSettings& stored, AcmeSettings& settings) {
  settings.wildcards = stored.wildcards;
  settings.dns_provider = stored.dns_provider;
  settings.dns_variables = stored.dns_variables;
  settings.dns_resolver = stored.dns_resolver;
  settings.dns_unchecked = stored.dns_unchecked;
}

http::Response NoAcmeClient() {
  return MessageResponse(501, "This Marathon was built without an ACME client");
}

http::Response ConfigureAcme(const Call& call, AcmeSettings settings) {
  if (call.ingress.issuer == nullptr) return NoAcmeClient();
  if (call.body["keepWildcards"].AsBool() && settings.wildcards.empty())
    KeepWildcards(call.ingress.issuer->stored().settings(), settings);
  const absl::Status status = call.ingress.issuer->Configure(
      std::move(settings), call.query.Flag("discardUnreadable"));
  return status.ok() ? ListCertificates(call)
                     : MessageResponse(409, status.message());
}

}  // namespace

http::Response PutAcme(const Call& call) {
  absl::StatusOr<AcmeSettings> settings = ReadAcmeSettings(call.body);
  if (!settings.ok()) return ErrorResponse(settings.status());
  return ConfigureAcme(call, *std::move(settings));
}

http::Response DeleteAcme(const Call& call) { return ConfigureAcme(call, {}); }

http::Response ListCertificates(const Call& call) {
  if (call.ingress.issuer == nullptr) return NoAcmeClient();
  const CertificateStore& stored = call.ingress.issuer->stored();
  std::map<std::string, std::vector<std::string>> apps;  // By host name.
  for (const auto& [id, spec] : call.catalog().specs()) {
    if (!call.caller.May(rights::Right::kMonitor, id)) continue;
    for (const std::string& name : CertifiedNamesOf(*spec)) {
      apps[name].push_back(id);
    }
  }
  answers::CertificateList out;
  if (!stored.orders_paused()) out.set_server(stored.settings().server);
  out.set_stamp(stored.Stamp());
  *out.mutable_wildcards() = answers::Strings(stored.settings().wildcards);
  for (const auto& [name, ids] : apps) {
    answers::Certificate& item = *out.add_certificates();
    item.set_name(name);
    *item.mutable_apps() = answers::Strings(ids);
    item.set_problem(call.ingress.issuer->ProblemOf(name));
    const IssuedCertificate served = call.ingress.issuer->CertificateOf(name);
    if (!served.pem.empty()) item.set_valid_until(FormatTimestamp(served.end));
  }
  return AnswerResponse(out);
}

http::Response GetCertificateBundle(const Call& call) {
  const absl::Status allowed = call.caller.CheckFetchKeys();
  if (!allowed.ok()) return ErrorResponse(allowed);
  if (call.ingress.issuer == nullptr) return NoAcmeClient();
  if (call.ingress.issuer->bundle().empty()) {
    return MessageResponse(409, call.ingress.issuer->Obstacle());
  }
  http::Response response = http::Response::Json(call.ingress.issuer->bundle());
  response.headers.Set("Cache-Control", "no-store");
  return response;
}

}  // namespace quorate::marathon::handlers
