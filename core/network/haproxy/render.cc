#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/network/addresses/public_address.h"
#include "core/network/haproxy/backlogs.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/error_delay.h"
#include "core/network/haproxy/first_certificate.h"
#include "core/network/haproxy/health.h"
#include "core/network/haproxy/http_rules.h"
#include "core/network/haproxy/route_map.h"
#include "core/network/haproxy/saved_config.h"
#include "core/network/haproxy/syntax.h"
#include "core/network/haproxy/templates.h"

namespace quorate::haproxy {
namespace {

// Only failed connections are retried. A request that has reached a server may
// have crashed it, and HAProxy has one number of retries for both cases.
// An answer may pause for long, so TCP keep-alives find the peers that are
// dead. `option abortonclose` would free the connections to a hung instance
// sooner, but it can drop the requests of clients that shut down their sending
// side. It is the default since HAProxy 3.3.
constexpr char kDefaults[] = R"(
defaults
  no option abortonclose
  option redispatch 1
  retries 3
  timeout connect 2s
  timeout queue 30s
  timeout client 1h
  timeout server 5m
  timeout tunnel 1h
  timeout http-request 15s
  timeout http-keep-alive 3m
  option tcpka
  clitcpka-idle 60s
  clitcpka-intvl 20s
  clitcpka-cnt 6
  srvtcpka-idle 5s
  srvtcpka-intvl 2s
  srvtcpka-cnt 3
)";

// Before 3.1, which adapts the window of HTTP/2, an upload advances by 64 KiB
// in each round trip. The price of 1 MiB is that an upload to a slow instance
// can delay the other requests of its connection.
constexpr char kUploadWindow[] = R"(.if !version_atleast(2.8)
  tune.h2.initial-window-size 1048576
.elif !version_atleast(3.1)
  tune.h2.fe.initial-window-size 1048576
.endif
)";

constexpr char kSetHost[] =
    "http-request set-var(txn.host) "
    R"('req.hdr(host),regsub(":[^]]*$",""),rtrim(.),lower')";

constexpr char kOfferHttp2[] = " alpn h2,http/1.1";

// ApplySettings has refused any template that cannot be expanded.
std::vector<std::string> LinesOf(const std::string& key,
                                 const TemplateContext& context) {
  return ExpandTemplate(key, context).value_or(std::vector<std::string>());
}

// Returns false if the proxy lacks that template.
bool RenderTemplate(const std::string& key, const TemplateContext& context,
                    std::string& text) {
  for (const std::string& line : LinesOf(key, context)) Line(text, line);
  return context.exposure.templates.contains(key);
}

void RenderMode(bool http, const Settings& settings, std::string& text) {
  Line(text, "mode ", http ? "http" : "tcp");
  if (settings.request_log.empty()) return;
  Line(text, "log global");
  Line(text, "option ", http ? "httplog" : "tcplog");
}

// A request is lost if it crosses the closing of its idle connection, so a
// worker that a reload has replaced waits for one more on each connection. Its
// own servers may be gone by then, and it passes the request to its successor.
void RenderHandOver(absl::string_view condition, std::string& text) {
  Line(text, "option idle-close-on-response");
  Line(text, "use_backend successor", condition);
}

bool HasListener(const Exposure& exposure, const Settings& settings) {
  return exposure.bind.port != 0 &&
         !settings.is_virtual_host_port(exposure.bind.port);
}

bool HandsOver(const Exposure& exposure, const Settings& settings) {
  return settings.hands_over && HasListener(exposure, settings) &&
         exposure.http && exposure.certificate.empty() &&
         exposure.templates.empty();
}

// The PROXY protocol carries the client's address and the port that it called.
std::string HandOverBind(absl::string_view name) {
  return absl::StrCat("bind unix@", name, ".sock mode 600 accept-proxy");
}

void RenderSuccession(const Config& config, const Settings& settings,
                      std::string& text) {
  text += kSuccessorSection;
  Line(text, "mode http");
  Line(text, "retries 0");
  // The successor applies the app's timeouts.
  Line(text, "timeout server 24d");
  Line(text, "timeout tunnel 24d");
  // Without a successor the connection closes, and the client goes elsewhere.
  Line(text, "errorfile 503 /dev/null");
  Line(text, "use-server https if { ssl_fc }");
  Line(text, "use-server http if { fe_name -m str virtual_hosts }");
  Line(text,
       "server https unix@https.sock send-proxy weight 0 ssl verify none");
  Line(text, "server http unix@http.sock send-proxy weight 0");
  Line(text, "server ports unix@ports.sock send-proxy");
  text += "\nfrontend predecessors\n";
  Line(text, HandOverBind("ports"));
  RenderMode(/*http=*/true, settings, text);
  for (const auto& [name, proxy] : config) {
    if (!HandsOver(proxy.exposure, settings)) continue;
    Line(text, "use_backend ", name, " if { dst_port ",
         proxy.exposure.bind.port, " }");
  }
}

void RenderStats(const Config& config, const Settings& settings,
                 std::string& text) {
  uint16_t port = settings.stats_port;
  const auto has_port = [&port](const auto& proxy) {
    return proxy.second.exposure.bind.port == port;
  };
  if (port != 0 && std::ranges::any_of(config, has_port))
    port = settings.spare_stats_port;
  if (port == 0 || std::ranges::any_of(config, has_port)) return;
  text += "\nfrontend stats\n";
  Line(text, "bind ", settings.stats_address, ":", port);
  Line(text, "mode http");
  Line(text, "monitor-uri /_haproxy_health_check");
  // The health check above comes first, and stays open to any load balancer.
  if (!settings.stats_address.starts_with("127.")) {
    Line(text, "acl trusted src_is_local");
    for (const char* range : overlay::kPrivateRanges)
      Line(text, "acl trusted src ", range);
    for (const std::string& network : settings.trusted_networks)
      Line(text, "acl trusted src ", network);
    Line(text,
         "http-request deny content-type text/plain lf-string \"%[src] is a "
         "public address, and this port needs no login; to admit it, start "
         "marathon-haproxy with --trusted_networks=%[src]\" unless trusted");
  }
  Line(text, "stats enable");
  Line(text, ".if feature(PROMEX)");
  Line(text,
       "http-request use-service prometheus-exporter if { path /metrics }");
  Line(text, ".endif");
}

// HAProxy checks that a backend suits the frontend only if a rule names it, and
// a template can make it unsuitable.
void RenderTemplateGuards(const Config& config, std::string& text) {
  for (const auto& [name, proxy] : config) {
    if (!proxy.exposure.hosts.empty() && !proxy.exposure.templates.empty())
      Line(text, "use_backend ", name, " if FALSE");
  }
}

std::string CertificateOptions(const Settings& settings) {
  std::string options;
  if (!settings.certificates.empty()) {
    options =
        settings.certificate_list.empty()
            ? " crt '" + absl::StrJoin(settings.certificates, "' crt '") + "'"
            : " crt-list " + QuotedPath(settings.certificate_list);
  }
  if (const PublicCertificates& acme = settings.public_certificates;
      !acme.issued.empty()) {
    options += " crt-list " + QuotedPath(acme.directory + "/crt-list");
  }
  return options;
}

// The answer follows from the token, so load balancers share no challenges. The
// frontend's rule precedes the redirects and access rules of the backends.
// Other host names are left to their apps, which may be ACME clients too.
void RenderChallenges(const PublicCertificates& acme, std::string& text) {
  if (acme.challenged.empty()) return;
  for (const std::string& host : acme.challenged) {
    Line(text, "acl acme_host var(txn.host) -m str ", host);
  }
  Line(text, "http-request return status 200 content-type text/plain ",
       "lf-string %[path,field(-1,/)].", acme.thumbprint, " if { path_reg '^",
       absl::StrReplaceAll(kChallengePath, {{".", "[.]"}}),
       "[-_A-Za-z0-9]+$' } acme_host");
}

// The connection is closed, so that no probe stays with a replaced worker.
void RenderHealth(std::string& text) {
  Line(text, "acl health path ", kHealthPath);
  Line(text, "http-request set-log-level silent if health");
  Line(text, "http-request set-var(", kProbedVariable, ") int(1) if health");
  constexpr char kAnswer[] =
      "http-request return content-type text/plain hdr Connection close ";
  Line(text, kAnswer, "status 503 string unfit if health { var(",
       kUnfitVariable, ") -m int 1 }");
  Line(text, kAnswer, "status 503 string starting if health !{ var(",
       kUnfitVariable, ") -m found } { date lt \"${", kStartingUntil,
       "-0}\" }");
  Line(text, kAnswer, "status 200 string ok if health");
}

// The floating address's probe must not queue behind the clients of a full
// port.
void RenderProbeSocket(std::string& text) {
  text += "\nfrontend probes\n";
  Line(text, "bind unix@health.sock mode 600");
  Line(text, "mode http");
  RenderHealth(text);
}

// The path holds a secret, so it is not logged. The body is never unpacked.
void RenderHookRules(std::string& text) {
  Line(text, "acl hook path_reg '^", kPublicHooksPath, "[^/]+/[^/]+$'");
  // A mistyped URL holds the secret too.
  Line(text, "http-request set-log-level silent if { path_beg ",
       kPublicHooksPath, " }");
  Line(text, "http-request del-header Content-Encoding if METH_POST hook");
}

void RenderHooksBackend(uint16_t port, std::string& text) {
  absl::StrAppend(&text, "\nbackend ", kHooksBackend, "\n");
  Line(text, "mode http");
  Line(text, "server port 127.0.0.1:", port, " maxconn 256");
}

void RenderBind(const io::Endpoint& address, absl::string_view options,
                const ClientSettings& clients, std::string& text) {
  Line(text, "bind ", address.ToString(), options);
  if (clients.ipv6 && address.ip == "0.0.0.0")
    absl::StrAppend(&text, kIpv6Bind, address.port, " v6only", options, "\n");
}

void RenderVirtualHosts(const Config& config, const RouteMap& routes,
                        const Settings& settings, const ClientSettings& clients,
                        std::string& text) {
  if (settings.http_port == 0 && !settings.serves_https()) return;
  text += "\nfrontend virtual_hosts\n";
  if (settings.http_port != 0) {
    RenderBind({settings.bind_address, settings.http_port}, "", clients, text);
  }
  if (settings.serves_https()) {
    RenderBind({settings.bind_address, settings.https_port},
               " ssl" + CertificateOptions(settings) + kOfferHttp2, clients,
               text);
  }
  RenderMode(/*http=*/true, settings, text);
  Line(text, kSetHost);
  if (clients.answers_health) RenderHealth(text);
  RenderChallenges(settings.public_certificates, text);
  if (routes.has_paths) RenderPathRules(text);
  if (!routes.entries.empty()) {
    Line(text, "http-request set-var(req.route) ",
         RouteLookup("txn.host", kRouteOf, kRoutedPath));
  }
  if (clients.hook_port != 0) RenderHookRules(text);
  if (settings.hands_over) {
    Line(text, HandOverBind("http"));
    if (settings.serves_https()) {
      Line(text, HandOverBind("https"), " ssl", CertificateOptions(settings));
    }
    RenderHandOver(" if { stopping }", text);
  }
  if (clients.hook_port != 0)
    Line(text, "use_backend ", kHooksBackend, " if METH_POST hook");
  if (!routes.entries.empty())
    Line(text, "use_backend %[var(req.route)] if { var(req.route) -m found }");
  RenderTemplateGuards(config, text);
  // An app with one of these ports and no host name gets all other requests.
  for (const auto& [name, proxy] : config) {
    const uint16_t port = proxy.exposure.bind.port;
    if (!settings.is_virtual_host_port(port) || !proxy.exposure.hosts.empty())
      continue;
    Line(text, "use_backend ", name, " if { dst_port ", port, " }");
  }
  if (!settings.serves_https()) return;
  // If it redirects them, it also gets them when they return.
  for (const auto& [name, proxy] : config) {
    if (proxy.exposure.redirect_to_https && proxy.exposure.hosts.empty() &&
        proxy.exposure.bind.port == settings.http_port) {
      Line(text, "use_backend ", name, " if { dst_port ", settings.https_port,
           " }");
    }
  }
}

// The service port of an app with virtual hosts is not redirected: only their
// frontend sets the variable.
void RenderRedirect(const Proxy& proxy, const Settings& settings,
                    const ClientSettings& clients, std::string& text) {
  const Exposure& exposure = proxy.exposure;
  if (exposure.hosts.empty()) Line(text, kSetHost);
  std::set<std::string> waiting = UncertifiedHosts(exposure, settings);
  if (!waiting.empty()) {
    Line(text, "acl uncertified var(txn.host) -m str ",
         absl::StrJoin(waiting, " "));
  }
  const uint16_t port = settings.https_port;
  const std::string redirect =
      absl::StrCat("http-request redirect prefix https://%[var(txn.host)]",
                   port == 443 || port == 0 ? "" : absl::StrCat(":", port),
                   " code 301 if { var(txn.host) -m found } !", kUsedTls);
  Line(text, redirect, waiting.empty() ? "" : " !uncertified");
  // A proxy in front has certificates of its own.
  if (!waiting.empty() && clients.has_proxies())
    Line(text, redirect, " quorate_proxy");
  for (const std::string& host : proxy.plain_hosts) waiting.erase(host);
  if (!waiting.empty()) {
    Line(text, "acl https_only var(txn.host) -m str ",
         absl::StrJoin(waiting, " "));
    Line(text, "http-request deny deny_status 503 content-type text/plain ",
         R"(string "This site has no certificate yet.\n" if https_only !)",
         kUsedTls);
  }
  // A request without a Host header cannot be redirected.
  if (exposure.hosts.empty()) Line(text, "http-request deny unless ", kUsedTls);
}

void RenderHeaders(absl::string_view directive,
                   const PortOptions::Headers& headers, std::string& text) {
  for (const auto& [name, value] : headers) {
    if (value.empty()) {
      Line(text, directive, " del-header ", name);
    } else {
      Line(text, directive, " set-header ", name, " ",
           QuotedPath(absl::StrReplaceAll(value, {{"%", "%%"}})));
    }
  }
}

void RenderUsers(const std::string& name, const PortOptions& options,
                 std::string& text) {
  if (options.users.empty()) return;
  absl::StrAppend(&text, "\nuserlist ", name, "\n");
  for (const auto& [user, hash] : options.users)
    Line(text, "user ", user, " password '", hash, "'");
}

void RenderHttp(const TemplateContext& context, const Proxy& proxy,
                const Settings& settings, const ClientSettings& clients,
                std::string& text) {
  const Exposure& exposure = context.exposure;
  RenderTrust(clients, text);
  if (exposure.redirect_to_https)
    RenderRedirect(proxy, settings, clients, text);
  if (!proxy.options.users.empty()) {
    Line(text, "http-request auth realm Restricted unless { http_auth(",
         context.name, ") }");
  }
  if (!RenderTemplate("BACKEND_HTTP_OPTIONS", context, text)) {
    RenderForwarding(exposure, clients, text);
    // The option would also apply to a request that is handed over.
    Line(text, HandsOver(exposure, settings)
                   ? "http-request add-header X-Forwarded-For %[src]"
                   : "option forwardfor");
  }
  if (!exposure.strip_prefix.empty()) {
    Line(text, "http-request replace-path '^",
         absl::StrReplaceAll(exposure.strip_prefix, {{".", "[.]"}}),
         "(/|$)(.*)' '/\\2'");
  }
  if (exposure.hsts && !RenderTemplate("BACKEND_HSTS_OPTIONS", context, text)) {
    Line(text, "http-response set-header Strict-Transport-Security ",
         "max-age=15768000 if ", kUsedTls);
  }
  RenderHeaders("http-request", proxy.options.request_headers, text);
  RenderHeaders("http-response", proxy.options.response_headers, text);
  if (!exposure.sticky) return;
  std::vector<std::string> sticky = LinesOf("BACKEND_STICKY_OPTIONS", context);
  if (sticky.empty()) {
    sticky = {"cookie mesosphere_server_id insert indirect nocache"};
  }
  for (const std::string& line : sticky) {
    Line(text, line, line.starts_with("cookie ") ? " dynamic" : "");
  }
  Line(text, "dynamic-cookie-key ", context.name);
}

// The `bind` line comes first: a start without Marathon looks for it there.
void RenderListener(const TemplateContext& context, const Settings& settings,
                    std::string& text) {
  std::string bind = absl::StrCat("bind ", context.exposure.bind.ToString(),
                                  BindOptions(context));
  std::string head;
  for (const std::string& line : LinesOf("FRONTEND_HEAD", context)) {
    line.starts_with("bind ") ? void(bind = line) : Line(head, line);
  }
  Line(text, bind);
  RenderMode(context.exposure.http, settings, text);
  text += head;
}

// Opens the section that holds the servers. Templates expect that the frontend
// is a section of its own.
void RenderHeads(const TemplateContext& context, const Settings& settings,
                 const ClientSettings& clients, std::string& text) {
  const Exposure& exposure = context.exposure;
  const bool listens = HasListener(exposure, settings);
  if (listens && exposure.templates.empty()) {
    absl::StrAppend(&text, "\nlisten ", context.name, "\n");
    const bool https = exposure.http && !exposure.certificate.empty();
    RenderBind(exposure.bind, BindOptions(context) + (https ? kOfferHttp2 : ""),
               clients, text);
    return RenderMode(exposure.http, settings, text);
  }
  if (listens) {
    absl::StrAppend(&text, "\nfrontend ", context.name, kFrontendSuffix, "\n");
    RenderListener(context, settings, text);
    if (!RenderTemplate("FRONTEND_BACKEND_GLUE", context, text)) {
      Line(text, "use_backend ", context.name);
    }
  }
  absl::StrAppend(&text, "\nbackend ", context.name, "\n");
  Line(text, "mode ", exposure.http ? "http" : "tcp");
}

void RenderServers(TemplateContext context, const Proxy& proxy,
                   std::string& text) {
  RenderTemplate(HealthCheckKey("BACKEND", proxy.exposure), context, text);
  for (const io::Endpoint& server : proxy.servers) {
    context.server = server;
    if (!RenderTemplate("BACKEND_SERVER_OPTIONS", context, text)) {
      Line(text, "server ", ServerDefinition(server, CheckOptions(context)),
           ProtocolOptions(proxy.options), WeightOption(proxy.exposure));
    }
    ++context.server_number;
  }
}

// HAProxy drops a client that has sent nothing, and closes its sending side
// while the connection to the server is being made. No option changes that, so
// the connection waits briefly for the client's first byte or for its end.
void RenderForEveryClient(const Proxy& proxy, std::string& text) {
  Line(text, "tcp-request inspect-delay 5ms");
  Line(text, "tcp-request content accept if { req.len gt 0 }");
  Line(text, "option allbackups");
  for (const io::Endpoint& server : proxy.servers)
    Line(text, "server ", FallbackDefinition(server, proxy.options));
}

void RenderProxy(const std::string& name, const Proxy& proxy,
                 const Settings& settings, const ClientSettings& clients,
                 std::string& text) {
  const Exposure& exposure = proxy.exposure;
  const TemplateContext context{name, exposure};
  RenderUsers(name, proxy.options, text);
  RenderHeads(context, settings, clients, text);
  const bool hands_over = HandsOver(exposure, settings);
  // Other frontends use this section too, and NAT can hide the port.
  const std::string handed_over =
      absl::StrCat(" if { stopping } { fe_name -m str ", name, " } { dst_port ",
                   exposure.bind.port, " }");
  // This skips the other rules, which the successor applies.
  if (hands_over) Line(text, "http-request allow", handed_over);
  Line(text, "balance ",
       SparesBacklogs(exposure) ? "roundrobin" : exposure.balance);
  // Servers can be added at run time only to a consistent hash.
  if (exposure.balance == "source" || exposure.balance == "uri") {
    Line(text, "hash-type consistent");
  }
  if (exposure.http) RenderClientAddress(clients, text);
  RenderAllowList(exposure, clients, text);
  if (const uint32_t seconds = proxy.options.timeout_seconds; seconds != 0) {
    Line(text, "timeout server ", seconds, "s");
    Line(text, "timeout tunnel ", seconds, "s");
  }
  RenderTemplate("BACKEND_HEAD", context, text);
  if (exposure.http) RenderHttp(context, proxy, settings, clients, text);
  if (PrefersLeastBusy(exposure))
    absl::StrAppend(&text, ".if feature(LUA)\n  ", kErrorDelayRule,
                    "\n.endif\n");
  if (hands_over) RenderHandOver(handed_over, text);
  RenderServers(context, proxy, text);
  if (proxy.options.gets_every_client) RenderForEveryClient(proxy, text);
}

// Each frontend may have `max_connections`. When one is full, these remain for
// the others, the statistics and the probes. With the setting's maximum, they
// still fit the unit's limit of open files.
uint32_t SpareConnections(const Settings& settings) {
  return std::clamp<uint32_t>(settings.max_connections / 4, 16, 2000);
}

void RenderGlobal(const Settings& settings, std::string& text) {
  text += "\nglobal\n";
  Line(text, "maxconn ", settings.max_connections + SpareConnections(settings));
  Line(text, "no strict-limits");
  // Otherwise another HAProxy could take a share of a port's connections.
  Line(text, "noreuseport");
  Line(text, "spread-checks 5");
  Line(text, "hard-stop-after 24h");
  // Since 3.3, HAProxy would otherwise end a worker after 50 reloads.
  Line(text, "mworker-max-reloads 1000000");
  text += kUploadWindow;
  absl::StrAppend(&text, ".if feature(LUA)\n  lua-load ", kErrorDelayFile,
                  "\n.endif\n");
  // This leaves 32 KiB for the headers that arrive, and 8 KiB for ours.
  Line(text, "tune.bufsize 40960");
  Line(text, "tune.maxrewrite 8192");
  // WebSockets stay on HTTP/1.1.
  Line(text, "h2-workaround-bogus-websocket-clients");
  Line(text, "expose-experimental-directives");  // This allows normalize-uri.
  Line(text, "ssl-default-bind-options ssl-min-ver TLSv1.2");
  // Otherwise each check and reload spends most of its time on loading the
  // system's authorities for HAProxy's own HTTP client, which is never used.
  text += ".if version_atleast(2.6)\n  httpclient.ssl.verify none\n.endif\n";
  if (!settings.public_certificates.issued.empty()) {
    Line(text, "crt-base ", QuotedPath(settings.public_certificates.directory));
  }
  if (!settings.request_log.empty()) {
    Line(text, "log ", settings.request_log,
         settings.request_log == "stdout" ? " format raw" : "", " local0");
  }
  // HAProxy's check fails a configuration without any listener.
  if (settings.stats_port == 0 && settings.http_port == 0 &&
      !settings.serves_https()) {
    Line(text, "stats socket unix@stats.sock mode 600 level user");
  }
}

void RenderDefaults(const Settings& settings, const ClientSettings& clients,
                    std::string& text) {
  text += kDefaults;
  Line(text, "maxconn ", settings.max_connections);
  if (clients.crowded) {
    Line(text, "timeout http-keep-alive 10s");
  } else if (clients.has_proxies()) {
    // A proxy must close first, or its next request may be lost. Cloudflare
    // keeps an idle connection for 15 minutes.
    Line(text, "timeout http-keep-alive 20m");
  }
}

}  // namespace

std::string Render(const Config& config, const Settings& settings,
                   const ClientSettings& clients) {
  std::string text =
      "# Written by marathon-haproxy, which overwrites any change.\n";
  if (!clients.ipv6_is_opt_in) text += kIpv6ByDefaultComment;
  RenderGlobal(settings, text);
  RenderDefaults(settings, clients, text);
  RenderStats(config, settings, text);
  if (clients.answers_health) RenderProbeSocket(text);
  const RouteMap routes = MapRoutes(config);
  RenderVirtualHosts(config, routes, settings, clients, text);
  for (const auto& [name, proxy] : config) {
    RenderProxy(name, proxy, settings, clients, text);
  }
  if (settings.hands_over) RenderSuccession(config, settings, text);
  if (clients.hook_port != 0) RenderHooksBackend(clients.hook_port, text);
  RenderRouteMap(routes, text);
  return text;
}

}  // namespace quorate::haproxy
