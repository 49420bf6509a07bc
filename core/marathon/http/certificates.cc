#include "core/marathon/http/certificates.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/http/url.h"
#include "core/marathon/certificates/issuer.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/json/field.h"
#include "core/marathon/spec/problem.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

constexpr size_t kMaxAcmeSettingBytes = 200;
constexpr size_t kMaxServerCaBytes = 64 << 10;

// The settings become arguments and file names of lego.
bool IsPlainSetting(const std::string& text, absl::string_view punctuation) {
  return text.size() <= kMaxAcmeSettingBytes &&
         !absl::StrContains(text, "..") &&
         std::ranges::all_of(text, [&](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(punctuation, c);
         });
}

absl::StatusOr<AcmeSettings> ReadAcmeSettings(const json::Value& body) {
  Problems malformed;
  AcmeSettings settings;
  const Field in(body, malformed);
  in["server"].Required().Read(settings.server);
  in["email"].Required().Read(settings.email);
  in["serverCa"].Read(settings.server_ca);
  in["checkAddress"].Read(settings.check_address);
  RETURN_IF_ERROR(malformed.ToStatus("Invalid JSON"));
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

http::Response NoAcmeClient() {
  return MessageResponse(501, "This Marathon was built without an ACME client");
}

http::Response ConfigureAcme(const Call& call, AcmeSettings settings) {
  if (call.issuer == nullptr) return NoAcmeClient();
  const absl::Status status = call.issuer->Configure(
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
  if (call.issuer == nullptr) return NoAcmeClient();
  const CertificateStore& stored = call.issuer->stored();
  std::map<std::string, std::vector<std::string>> apps;  // By host name.
  for (const auto& [id, spec] : call.catalog().specs()) {
    if (!call.caller.May(rights::Right::kMonitor, id)) continue;
    for (const std::string& name : CertifiedNamesOf(*spec)) {
      apps[name].push_back(id);
    }
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutIfSet("server", stored.settings().server);
    out.PutEach("certificates", apps,
                [&](const auto& each, ObjectWriter& item) {
                  item.Put("name", each.first).Put("apps", each.second);
                  item.PutIfSet("problem", call.issuer->ProblemOf(each.first));
                  const auto record = stored.records().find(each.first);
                  if (record != stored.records().end() &&
                      !record->second.certificate.pem.empty()) {
                    item.Put("validUntil", record->second.certificate.end);
                  }
                });
  });
}

http::Response GetCertificateBundle(const Call& call) {
  const absl::Status allowed = call.caller.CheckFetchKeys();
  if (!allowed.ok()) return ErrorResponse(allowed);
  if (call.issuer == nullptr) return NoAcmeClient();
  if (call.issuer->bundle().empty()) {
    return MessageResponse(409, call.issuer->Obstacle());
  }
  http::Response response = http::Response::Json(call.issuer->bundle());
  response.headers.Set("Cache-Control", "no-store");
  return response;
}

}  // namespace quorate::marathon::handlers
