#include "core/network/haproxy/label_names.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/flags/text.h"

namespace quorate::haproxy {
namespace {

// Only GROUP, DEPLOYMENT_GROUP, DEPLOYMENT_STARTED_AT and
// DEPLOYMENT_TARGET_INSTANCES have an effect. The others are notes that
// marathon-lb's deployment script keeps for itself.
constexpr absl::string_view kAppKeys[] = {"GROUP",
                                          "APP_ID",
                                          "DEPLOYMENT_GROUP",
                                          "DEPLOYMENT_ALT_PORT",
                                          "DEPLOYMENT_COLOUR",
                                          "DEPLOYMENT_NEW_INSTANCES",
                                          "DEPLOYMENT_STARTED_AT",
                                          "DEPLOYMENT_TARGET_INSTANCES"};

constexpr absl::string_view kPlainKeys[] = {"BACKEND_WEIGHT",
                                            "BALANCE",
                                            "HTTP_BACKEND_PROXYPASS_PATH",
                                            "MODE",
                                            "PORT",
                                            "STICKY",
                                            "USE_HSTS",
                                            "VHOST",
                                            "ACME",
                                            "BACKEND_PROTOCOL",
                                            "PROXY_PROTOCOL",
                                            "RESPONSE_FIELDS",
                                            "TIMEOUT_SECONDS"};

constexpr absl::string_view kAccessKeys[] = {"BACKEND_NETWORK_ALLOWED_ACL",
                                             "BIND_ADDR",
                                             "ENABLED",
                                             "GROUP",
                                             "PATH",
                                             "REDIRECT_TO_HTTPS",
                                             "SSL_CERT",
                                             "BASIC_AUTH",
                                             "REQUEST_HEADERS"};

constexpr absl::string_view kTemplateKeys[] = {
    "BACKEND_HEAD",
    "BACKEND_HSTS_OPTIONS",
    "BACKEND_HTTP_HEALTHCHECK_OPTIONS",
    "BACKEND_HTTP_OPTIONS",
    "BACKEND_SERVER_HTTP_HEALTHCHECK_OPTIONS",
    "BACKEND_SERVER_OPTIONS",
    "BACKEND_SERVER_TCP_HEALTHCHECK_OPTIONS",
    "BACKEND_STICKY_OPTIONS",
    "BACKEND_TCP_HEALTHCHECK_OPTIONS",
    "BIND_OPTIONS",
    "FRONTEND_BACKEND_GLUE",
    "FRONTEND_HEAD"};

// The last five end the names of templates, which can hold any rule.
constexpr absl::string_view kAccessWords[] = {
    "ACCESS", "ALLOW",    "AUTH",     "BIND",      "BLOCK",     "CERT",
    "DENY",   "DISABLE",  "INTERNAL", "PASSW",     "PRIVATE",   "RESTRICT",
    "SECUR",  "SSL",      "TLS",      "BLACKLIST", "WHITELIST", "USERLIST",
    "ACL",    "FRONTEND", "GLUE",     "_HEAD",     "OPTIONS"};

template <typename Keys>
bool Lists(const Keys& keys, absl::string_view key) {
  return std::ranges::find(keys, key) != std::end(keys);
}

std::optional<std::string> NearestKey(const std::string& key, bool of_app) {
  if (key.size() > 50) return std::nullopt;
  std::vector<std::string> known;
  const auto add = [&](const auto& keys) {
    for (absl::string_view each : keys) known.emplace_back(each);
  };
  if (of_app) add(kAppKeys);
  add(kPlainKeys);
  add(kAccessKeys);
  add(kTemplateKeys);
  known.emplace_back("AUTH");
  return flags::Nearest(key, known, key.size() <= 4 ? 1 : 2);
}

}  // namespace

bool IsAppKey(absl::string_view key) { return Lists(kAppKeys, key); }

bool IsPortKey(absl::string_view key) {
  return Lists(kPlainKeys, key) || Lists(kAccessKeys, key) ||
         IsTemplateKey(key);
}

bool IsTemplateKey(absl::string_view key) { return Lists(kTemplateKeys, key); }

UnknownLabel JudgeUnknownLabel(absl::string_view prefix,
                               absl::string_view key) {
  const bool of_app = prefix == "HAPROXY_";
  const std::string upper = absl::AsciiStrToUpper(key);
  const std::string nearest = NearestKey(upper, of_app).value_or("");
  const bool has_access_word =
      std::ranges::any_of(kAccessWords, [&](absl::string_view word) {
        return absl::StrContains(upper, word) ||
               absl::StrContains(nearest, word);
      });
  if (of_app && IsAppKey(nearest)) {
    return {.remedy = absl::StrCat("rename it to ", prefix, nearest)};
  }
  return {.may_restrict_access = has_access_word || Lists(kAccessKeys, nearest),
          .remedy = IsPortKey(nearest)
                        ? absl::StrCat("rename it to ", prefix,
                                       of_app ? "0_" : "", nearest)
                        : "remove it"};
}

}  // namespace quorate::haproxy
