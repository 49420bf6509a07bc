#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/haproxy/config.h"
#include "core/haproxy/syntax.h"

namespace quorate::haproxy {
namespace {

constexpr char kDefaults[] = R"(
defaults
  option redispatch 1
  retries 3
  timeout connect 2s
  timeout queue 30s
  timeout client 50s
  timeout server 50s
  timeout tunnel 1h
  timeout http-request 15s
)";

template <typename... Words>
void Line(std::string& text, const Words&... words) {
  absl::StrAppend(&text, "  ", words..., "\n");
}

void RenderStats(const Settings& settings, std::string& text) {
  if (settings.stats_port == 0) return;
  text += "\nfrontend stats\n";
  Line(text, "bind ", settings.stats_address, ":", settings.stats_port);
  Line(text, "mode http");
  Line(text, "monitor-uri /_haproxy_health_check");
  Line(text, "stats enable");
}

void RenderRoutes(const Config& config, std::string& text) {
  struct Route {
    std::string path;
    std::string hosts;
    const std::string* backend;
  };
  std::vector<Route> routes;
  for (const auto& [name, proxy] : config) {
    if (proxy.exposure.hosts.empty()) continue;
    const std::string hosts = absl::StrJoin(proxy.exposure.hosts, " ");
    if (proxy.exposure.paths.empty()) routes.push_back({"", hosts, &name});
    for (const std::string& path : proxy.exposure.paths) {
      routes.push_back({path, hosts, &name});
    }
  }
  // The first rule that matches wins.
  std::ranges::stable_sort(routes, std::greater<>(), [](const Route& route) {
    return route.path.size();
  });
  for (const Route& route : routes) {
    Line(text, "use_backend ", *route.backend, " if { var(txn.host) -m str ",
         route.hosts, " }",
         route.path.empty() ? "" : " { path_beg " + route.path + " }");
  }
}

void RenderVirtualHosts(const Config& config, const Settings& settings,
                        std::string& text) {
  if (settings.http_port == 0 && !settings.serves_https()) return;
  text += "\nfrontend virtual_hosts\n";
  if (settings.http_port != 0) {
    Line(text, "bind ", settings.bind_address, ":", settings.http_port);
  }
  if (settings.serves_https()) {
    Line(text, "bind ", settings.bind_address, ":", settings.https_port,
         " ssl crt '", absl::StrJoin(settings.certificates, "' crt '"), "'");
  }
  Line(text, "mode http");
  Line(text, "http-request set-var(txn.host) req.hdr(host),field(1,:),lower");
  RenderRoutes(config, text);
}

void RenderHttp(const std::string& name, const Exposure& exposure,
                const Settings& settings, std::string& text) {
  if (exposure.redirect_to_https) {
    // Only the frontend of the virtual hosts sets the variable.
    Line(text, "http-request redirect prefix https://%[var(txn.host)]",
         settings.https_port == 443 ? ""
                                    : absl::StrCat(":", settings.https_port),
         " code 301 if { var(txn.host) -m found } !{ ssl_fc }");
  }
  Line(text, "option forwardfor");
  Line(text, "http-request set-header X-Forwarded-Port %[dst_port]");
  Line(text, "http-request set-header X-Forwarded-Proto ",
       "%[ssl_fc,iif(https,http)]");
  // A request that has reached a server is repeated only if that is harmless.
  Line(text, "retry-on conn-failure empty-response");
  Line(text, "http-request disable-l7-retry unless METH_GET");
  if (!exposure.strip_prefix.empty()) {
    Line(text, "http-request replace-path '^",
         absl::StrReplaceAll(exposure.strip_prefix, {{".", "[.]"}}),
         "(/|$)(.*)' '/\\2'");
  }
  if (exposure.hsts) {
    Line(text, "http-response set-header Strict-Transport-Security ",
         "max-age=15768000 if { ssl_fc }");
  }
  if (exposure.sticky) {
    Line(text, "cookie mesosphere_server_id insert indirect nocache dynamic");
    Line(text, "dynamic-cookie-key ", name);
  }
}

void RenderProxy(const std::string& name, const Proxy& proxy,
                 const Settings& settings, std::string& text) {
  const Exposure& exposure = proxy.exposure;
  absl::StrAppend(&text, "\nlisten ", name, "\n");
  Line(text, "bind ", exposure.bind.ToString(),
       exposure.certificate.empty()
           ? ""
           : absl::StrCat(" ssl crt '", exposure.certificate, "'"));
  Line(text, "mode ", exposure.http ? "http" : "tcp");
  Line(text, "balance ", exposure.balance);
  // Servers can be added at run time only to a consistent hash.
  if (exposure.balance == "source" || exposure.balance == "uri") {
    Line(text, "hash-type consistent");
  }
  if (!exposure.allowed_networks.empty()) {
    Line(text,
         exposure.http ? "http-request deny" : "tcp-request content reject",
         " unless { src ", absl::StrJoin(exposure.allowed_networks, " "), " }");
  }
  if (exposure.http) RenderHttp(name, exposure, settings, text);
  for (const io::Endpoint& server : proxy.servers) {
    Line(text, "server ", ServerDefinition(server));
  }
}

}  // namespace

std::string Render(const Config& config, const Settings& settings) {
  std::string text =
      "# Written by marathon-haproxy, which overwrites any change.\n\nglobal\n";
  Line(text, "maxconn ", settings.max_connections);
  Line(text, "no strict-limits");
  // Otherwise another HAProxy could take a share of a port's connections.
  Line(text, "noreuseport");
  Line(text, "spread-checks 5");
  Line(text, "ssl-default-bind-options ssl-min-ver TLSv1.2");
  text += kDefaults;
  RenderStats(settings, text);
  RenderVirtualHosts(config, settings, text);
  for (const auto& [name, proxy] : config) {
    RenderProxy(name, proxy, settings, text);
  }
  return text;
}

}  // namespace quorate::haproxy
