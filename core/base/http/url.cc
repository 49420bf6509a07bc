#include "core/base/http/url.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/http/message.h"

namespace quorate::http {

uint16_t Url::EffectivePort(uint16_t service_port) const {
  if (scheme.empty()) return port.value_or(service_port);
  return port.value_or(scheme == "https" ? 443 : 80);
}

std::optional<Url> ParseUrl(absl::string_view text) {
  if (!std::ranges::all_of(text, absl::ascii_isgraph)) return std::nullopt;
  Url url;
  if (absl::ConsumePrefix(&text, "https://")) {
    url.scheme = "https";
  } else if (absl::ConsumePrefix(&text, "http://")) {
    url.scheme = "http";
  } else {
    absl::ConsumePrefix(&text, "//");
  }
  text = text.substr(0, text.find('#'));
  absl::string_view authority = text.substr(0, text.find_first_of("/?"));
  url.target =
      absl::StrCat("/", absl::StripPrefix(text.substr(authority.size()), "/"));
  if (const size_t at = authority.rfind('@'); at != authority.npos) {
    const auto decoded =
        ParseTarget(absl::StrCat("/", authority.substr(0, at)));
    if (!decoded.ok()) return std::nullopt;
    url.user_info = decoded->path.substr(1);
    authority.remove_prefix(at + 1);
  }
  const size_t colon = authority.find(':');
  url.host = std::string(authority.substr(0, colon));
  const auto in_name = [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  };
  if (url.host.empty() || !std::ranges::all_of(url.host, in_name)) {
    return std::nullopt;
  }
  if (colon == authority.npos) return url;
  uint32_t port = 0;
  if (!absl::SimpleAtoi(authority.substr(colon + 1), &port) || port == 0 ||
      port > 65535) {
    return std::nullopt;
  }
  url.port = static_cast<uint16_t>(port);
  return url;
}

bool IsIpv4Address(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '.');
  return parts.size() == 4 &&
         std::ranges::all_of(parts, [](absl::string_view part) {
           uint32_t number = 0;
           // SimpleAtoi also accepts white space, a sign and leading zeros.
           return absl::SimpleAtoi(part, &number) && number <= 255 &&
                  part == absl::StrCat(number);
         });
}

std::unique_ptr<io::Connector> ResolveEndpoint(
    io::Network& network, const std::string& host, uint16_t port,
    size_t attempt,
    const std::function<void(const absl::StatusOr<io::Endpoint>&)>& done) {
  if (IsIpv4Address(host)) {
    done(io::Endpoint{host, port});
    return nullptr;
  }
  auto lookup = network.Resolve(host, [=](const auto& ips) {
    if (!ips.ok()) return done(ips.status());
    done(io::Endpoint{(*ips)[attempt % ips->size()], port});
  });
  if (!lookup) done(absl::NotFoundError("there is no name service"));
  return lookup;
}

}  // namespace quorate::http
