#include "core/security/auth/cross_site.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/flags/text.h"

namespace quorate::auth {
namespace {

constexpr size_t kMaxQuotedBytes = 200;
constexpr absl::string_view kSchemeEnd = "://";

// "https://host:port" of a URL. Empty for "null", the origin of a sandboxed
// page.
absl::string_view OriginOf(absl::string_view url) {
  const size_t scheme = url.find(kSchemeEnd);
  if (scheme == url.npos) return "";
  return url.substr(0, url.find('/', scheme + kSchemeEnd.size()));
}

bool IsOriginOf(absl::string_view origin, absl::string_view host) {
  return !origin.empty() &&
         absl::EqualsIgnoreCase(
             origin.substr(origin.find(kSchemeEnd) + kSchemeEnd.size()), host);
}

// Whether the name in a Host header cannot belong to another site.
bool IsOwnName(absl::string_view host, absl::string_view hostname) {
  if (absl::StartsWith(host, "[")) return true;  // An IPv6 address.
  const absl::string_view name = host.substr(0, host.rfind(':'));
  return !absl::StrContains(name, '.') ||
         name.find_first_not_of("0123456789.") == name.npos ||
         absl::EqualsIgnoreCase(name, hostname);
}

// Over plain HTTP, a browser sends neither Sec-Fetch-Site nor Origin with a
// GET, and the page can suppress Referer.
bool IsGetFromBrowser(const http::Request& request) {
  return (request.method == "GET" || request.method == "HEAD") &&
         absl::StartsWith(request.headers.Get("User-Agent").value_or(""),
                          "Mozilla/");
}

absl::Status Refuse(absl::string_view origin, absl::string_view problem) {
  return absl::PermissionDeniedError(absl::StrCat(
      "Refused a change that a browser sent for ",
      origin.empty() ? "an unknown page"
                     : flags::Printable(origin.substr(0, kMaxQuotedBytes)),
      ": ", problem,
      ". If you trust that site, add it to --http_allowed_origins."));
}

}  // namespace

absl::Status CheckSameSite(const http::Request& request,
                           absl::string_view hostname,
                           const std::vector<std::string>& allowed_origins) {
  const http::Headers& headers = request.headers;
  const std::optional<std::string> site = headers.Get("Sec-Fetch-Site");
  std::optional<std::string> page = headers.Get("Origin");
  if (!page && !site && !IsGetFromBrowser(request)) return absl::OkStatus();
  if (!page) page = headers.Get("Referer").value_or("");
  const absl::string_view origin = OriginOf(*page);
  if (std::ranges::any_of(allowed_origins, [&](const std::string& allowed) {
        return absl::EqualsIgnoreCase(allowed, origin);
      })) {
    return absl::OkStatus();
  }
  // "none" stands for an address that the user typed.
  const std::string host = headers.Get("Host").value_or("");
  const bool same = site ? *site == "same-origin" || *site == "none"
                         : IsOriginOf(origin, host);
  if (!same) return Refuse(origin, "the page belongs to another site");
  if (!request.principal && !IsOwnName(host, hostname)) {
    return Refuse(origin, "this server does not know that name as its own");
  }
  return absl::OkStatus();
}

void RemoveSiteHeaders(http::Headers& headers) {
  if (!headers.Has("Origin") && !headers.Has("Sec-Fetch-Site")) return;
  for (const char* name : {"Origin", "Sec-Fetch-Site", "User-Agent"}) {
    headers.Remove(name);
  }
}

}  // namespace quorate::auth
