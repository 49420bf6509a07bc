#include "core/network/haproxy/http_rules.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/network/addresses/addresses.h"
#include "core/network/addresses/public_address.h"
#include "core/network/haproxy/route_map.h"
#include "core/network/haproxy/syntax.h"

namespace quorate::haproxy {
namespace {

constexpr char kNormalize[] = "http-request normalize-uri ";
constexpr char kBadRequest[] = "http-request deny deny_status 400 if ";
// Each of these separates the segments of a path for some server.
constexpr char kAnySlash[] = R"((/|%2f|%5c|\x5c))";

bool HasOwnForwarding(const Exposure& exposure) {
  return std::ranges::any_of(exposure.templates, [](const auto& entry) {
    const std::string text = absl::AsciiStrToLower(entry.second);
    return absl::StrContains(text, "forward") ||
           absl::StrContains(text, "x-real-ip");
  });
}

// Defines `disguised`: only a lenient server finds a route's prefix in the
// path.
void RenderDisguised(std::string& text) {
  Line(text, "http-request set-var(req.open_prefix) ",
       RouteLookup("txn.host", kOpenPrefix, "req.lenient_path"), " if by_path");
  // Some servers also ignore the case.
  Line(text, "http-request set-var(req.lenient_path) ",
       "var(req.lenient_path),lower if by_path");
  Line(text, "http-request set-var(req.guarded_prefix) ",
       RouteLookup("txn.host", kGuardedPrefix, "req.lenient_path"),
       " if by_path");
  for (const char* prefix : {"req.open_prefix", "req.guarded_prefix"}) {
    Line(text, "acl disguised ",
         RouteLookup(prefix, kBegins, kRoutedPath, "no"), " -m str no");
  }
}

// No value for IPv6. As in HAProxy, the bits after the prefix do not count.
std::optional<overlay::Range> Ipv4NetworkOf(const std::string& text) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, '/');
  const std::optional<overlay::Address> address =
      overlay::ParseAddress(parts.first);
  uint32_t bits = 32;
  if (!address ||
      (!parts.second.empty() && !absl::SimpleAtoi(parts.second, &bits)))
    return std::nullopt;
  const uint64_t size = uint64_t{1} << (32 - bits);
  return overlay::Range{static_cast<overlay::Address>(*address / size * size),
                        size};
}

// Such a list says that visitors must come through the proxies. A wide private
// network stands for internal clients instead, even if it is also trusted: to
// read it as proxies would admit the whole Internet through them.
bool NamesOnlyProxies(const Exposure& exposure, const ClientSettings& clients) {
  constexpr uint64_t kMaxPrivateProxies = 256;
  return std::ranges::all_of(exposure.allowed_networks, [&](const auto& text) {
    const std::optional<overlay::Range> listed = Ipv4NetworkOf(text);
    if (!listed ||
        (listed->size > kMaxPrivateProxies &&
         !overlay::IsPublicAddress(overlay::AddressText(listed->first))))
      return false;
    return std::ranges::any_of(clients.trusted_proxies, [&](const auto& each) {
      const std::optional<overlay::Range> proxies = Ipv4NetworkOf(each);
      return proxies && proxies->Contains(listed->first) &&
             proxies->size >= listed->size;
    });
  });
}

}  // namespace

void RenderPathRules(std::string& text) {
  Line(text, "http-request set-var(req.by_path) ",
       RouteLookup("txn.host", kHasPaths, ""));
  Line(text, "acl by_path var(req.by_path) -m found");
  Line(text, kBadRequest, "by_path !{ url_reg -i '^(/|https?://|[*]$)' }");
  // This also judges the query, so it applies only if the path needs it.
  Line(text, kNormalize, "percent-decode-unreserved strict if by_path ",
       "{ path_reg -i '%(2[de]|3[0-9]|[46][1-9a-f]|[57][0-9a]|5f|7e)' }");
  Line(text, kNormalize, "path-strip-dot if by_path { path_sub /. }");
  Line(text, kNormalize, "path-strip-dotdot full if by_path { path_sub /.. }");
  Line(text, kBadRequest, "by_path { path_reg -i '", kAnySlash, "[.][.]?(",
       kAnySlash, "|;|$)' }");
  Line(text, "http-request set-var(req.lenient_path) ",
       R"('path,regsub(";[^/]*","",g),regsub(")", kAnySlash,
       R"(+",/,gi)' if by_path)");
  RenderDisguised(text);
  const std::string note_path =
      absl::StrCat("http-request set-var(", kRoutedPath, ") path if by_path");
  Line(text, note_path);
  // Repeated slashes are kept otherwise, since they may be part of a key.
  Line(text, kNormalize, "path-merge-slashes if disguised");
  Line(text, note_path);
  Line(text, kBadRequest, "disguised");
}

void RenderClientAddress(const ClientSettings& clients, std::string& text) {
  constexpr int kMaxProxiesInARow = 4;
  if (!clients.has_proxies()) return;
  for (const auto* list : {&clients.trusted_proxies, &clients.edge_proxies}) {
    if (list->empty()) continue;
    const std::string networks = absl::StrJoin(*list, " ");
    Line(text, "acl quorate_proxy src ", networks);
    Line(text, "acl quorate_hop var(txn.client) -m ip ", networks);
  }
  if (!clients.edge_proxies.empty()) {
    Line(text, "acl quorate_edge src ",
         absl::StrJoin(clients.edge_proxies, " "));
  }
  // A visitor's quote would hide the entry that the proxy has appended.
  Line(text, kBadRequest,
       R"(quorate_proxy { req.fhdr(x-forwarded-for) -m sub '"' })");
  Line(text, "http-request set-var(txn.client) src");
  Line(text, "http-request set-var(txn.client) req.hdr_ip(x-real-ip) ",
       "if quorate_proxy", clients.edge_proxies.empty() ? "" : " !quorate_edge",
       " !{ req.fhdr(x-forwarded-for) -m found }");
  // An entry that is no address ends the search.
  std::string conditions;
  for (int i = 1; i <= kMaxProxiesInARow; ++i) {
    const std::string entry =
        absl::StrCat("req.hdr_ip(x-forwarded-for,-", i, ")");
    absl::StrAppend(&conditions, " { ", entry, " -m found }");
    Line(text, "http-request set-var(txn.client) ", entry, " if quorate_hop",
         conditions);
  }
}

void RenderAllowList(const Exposure& exposure, const ClientSettings& clients,
                     std::string& text) {
  if (exposure.allowed_networks.empty()) return;
  const std::string networks = absl::StrJoin(exposure.allowed_networks, " ");
  const std::string peer = absl::StrCat("{ src ", networks, " }");
  if (!exposure.http)
    return Line(text, "tcp-request content reject unless ", peer);
  const std::string visitor =
      absl::StrCat("{ var(txn.client) -m ip ", networks, " }");
  if (clients.has_proxies() && !NamesOnlyProxies(exposure, clients))
    return Line(text, "http-request deny unless ", visitor);
  if (clients.edge_proxies.empty())
    return Line(text, "http-request deny unless ", peer);
  Line(text, "http-request deny if !quorate_edge !", peer);
  Line(text, "http-request deny if quorate_edge !", visitor);
}

void RenderTrust(const ClientSettings& clients, std::string& text) {
  Line(text, "http-request set-var(txn.used_tls) bool(true) if { ssl_fc }",
       clients.has_proxies()
           ? " || quorate_proxy { req.hdr(x-forwarded-proto,-1) -i https wss }"
           : "");
}

void RenderForwarding(const Exposure& exposure, const ClientSettings& clients,
                      std::string& text) {
  const auto set = [&](absl::string_view name, absl::string_view value,
                       absl::string_view condition = "") {
    Line(text, "http-request set-header ", name, " ", value, " if !{ req.fhdr(",
         name, ") -m found }", condition);
  };
  if (HasOwnForwarding(exposure)) {
    Line(text, "http-request set-header X-Forwarded-Port %[dst_port]");
    Line(text, "http-request set-header X-Forwarded-Proto ",
         "%[ssl_fc,iif(https,http)]");
    Line(text, "http-request set-header X-Forwarded-Proto https if ", kUsedTls);
    return;
  }
  // CGI and its heirs read an underscore as a dash.
  Line(text, "http-request del-header '^(forwarded|x[-_]real[-_]ip|",
       "x[-_]forwarded[-_](for|host|port|prefix|proto|scheme|server|ssl))$' ",
       "-m reg", clients.has_proxies() ? " if !quorate_proxy" : "",
       clients.edge_proxies.empty() ? "" : " || quorate_edge");
  if (!clients.edge_proxies.empty()) {
    set("X-Forwarded-For", "%[var(txn.client)]", " quorate_edge");
    set("X-Forwarded-Proto", "https", absl::StrCat(" quorate_edge ", kUsedTls));
  }
  if (clients.has_proxies()) {
    set("X-Real-IP", "%[var(txn.client)]");
    set("X-Forwarded-Port", "443", absl::StrCat(" !{ ssl_fc } ", kUsedTls));
  }
  set("X-Real-IP", "%[src]");
  set("X-Forwarded-Host", "%[req.hdr(host)]", " { req.hdr(host) -m found }");
  set("X-Forwarded-Port", "%[dst_port]");
  set("X-Forwarded-Proto", "%[ssl_fc,iif(https,http)]");
  if (const std::string& prefix = exposure.strip_prefix; !prefix.empty()) {
    set("X-Forwarded-Prefix", prefix,
        absl::StrCat(" { path,concat(/) -m beg ", prefix, "/ }"));
  }
}

}  // namespace quorate::haproxy
