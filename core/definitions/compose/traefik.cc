#include "core/definitions/compose/traefik.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/definitions/compose/mounts.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/networking.h"

namespace quorate::cli::compose {
namespace {

using TraefikLabels = std::map<std::string, Field>;

TraefikLabels LabelsBelow(const TraefikLabels& labels,
                          const std::string& prefix) {
  TraefikLabels below;
  for (auto it = labels.lower_bound(prefix);
       it != labels.end() && it->first.starts_with(prefix); ++it) {
    below.emplace(it->first.substr(prefix.size()), it->second);
  }
  return below;
}

TraefikLabels TraefikLabelsOf(const Field& service) {
  TraefikLabels all;
  for (const Field& labels : {service["labels"], service["deploy"]["labels"]}) {
    for (const Field& label : labels.Members()) {
      std::string key = absl::AsciiStrToLower(label.key());
      // Version 1 has one router and one service.
      if (key == "traefik.port")
        key = "traefik.http.services.v1.loadbalancer.server.port";
      all.emplace(absl::StrReplaceAll(
                      key, {{"traefik.frontend.", "traefik.http.routers.v1."}}),
                  label);
    }
  }
  return LabelsBelow(all, "traefik.");
}

std::set<std::string> FirstParts(const TraefikLabels& labels) {
  std::set<std::string> names;
  for (const auto& [key, label] : labels) names.insert(Cut(key, ".").first);
  return names;
}

std::string LabelText(const TraefikLabels& labels, const std::string& key) {
  return labels.contains(key) ? labels.at(key).Text() : "";
}

std::vector<std::string> NamesIn(const std::string& list) {
  return absl::StrSplit(absl::StrReplaceAll(absl::AsciiStrToLower(list),
                                            {{"@docker", ""}, {"@swarm", ""}}),
                        absl::ByAnyChar(", "), absl::SkipEmpty());
}

bool HasFlag(const Node& service, const std::string& start) {
  std::string line = " " + service["command"].text;
  for (const Node& word : service["command"].items) line += " " + word.text;
  return absl::StrContains(absl::AsciiStrToLower(line + " "), "--" + start);
}

bool IsTraefiksFile(const Node& mount) {
  const std::string& target = mount["target"].text;
  return target == "/etc/traefik" ||
         IsOneOf(BaseName(target),
                 {"traefik.yml", "traefik.yaml", "traefik.toml"});
}

// Traefik takes its settings from flags, a file or variables.
bool IsTraefik(const Node& service) {
  return HasFlag(service, "entrypoints") || HasFlag(service, "providers.") ||
         std::ranges::any_of(service["volumes"].items, IsTraefiksFile) ||
         std::ranges::any_of(service["configs"].items, IsTraefiksFile) ||
         std::ranges::any_of(
             service["environment"].members, [](const auto& each) {
               return each.first.starts_with("TRAEFIK_PROVIDERS_");
             });
}

// Without any settings, it is the service that has both Docker's socket and the
// public port of a project with Traefik's labels.
bool ReadsDockersLabels(const Node& service, bool project_has_labels) {
  const bool is_public =
      std::ranges::any_of(service["ports"].items, [](const Node& port) {
        return IsOneOf(port["published"].text, {"80", "443"});
      });
  return HasFlag(service, "providers.docker") ||
         HasFlag(service, "providers.swarm") ||
         (NeedsDocker(service) &&
          (IsTraefik(service) || HasFlag(service, "docker ") ||
           (is_public && project_has_labels)));
}

void RefuseLabel(const Field& label) {
  label.Refuse(
      "the load balancers cannot do this, and the route may be too open "
      "without it; remove the label, or put a proxy service of your own in "
      "front");
}

void AddMiddlewareOption(const std::string& key, const Field& option,
                         ServiceRoute& route) {
  const std::string value = option.Text();
  const auto set_once = [&](std::optional<std::string>& field) {
    if (field.value_or(value) != value) RefuseLabel(option);
    field = value;
  };
  if ((key == "redirectscheme.scheme" && value == "https") ||
      (key == "headers.sslredirect" && option.Bool())) {
    route.redirect_to_https = true;
  } else if (key == "stripprefix.prefixes" && !absl::StrContains(value, ',')) {
    set_once(route.stripped_prefix);
  } else if (IsOneOf(key,
                     {"ipallowlist.sourcerange", "ipwhitelist.sourcerange"})) {
    set_once(route.allowed_networks);
  } else if (key == "headers.stsseconds" && value != "0") {
    route.hsts = true;
  } else if (IsOneOf(Cut(key, ".").first, {"compress", "retry", "headers"}) &&
             !key.starts_with("headers.customrequest") &&
             key != "headers.allowedhosts") {
    option.Warn("has no effect; let the service do this itself");
  } else if (key.starts_with("forwardauth.")) {
    option.Refuse(
        "the load balancers cannot do this; move the route to a proxy service "
        "that checks the login, such as oauth2-proxy with --upstream, or use "
        "basicauth");
  } else if (key != "redirectscheme.permanent") {
    RefuseLabel(option);
  }
}

using RouteOptions = std::map<std::string, std::string>;

std::string HeaderLine(absl::string_view name, const std::string& value) {
  return absl::StrCat(name, ": ", absl::StrReplaceAll(value, {{"\n", " "}}),
                      "\n");
}

// Returns the header that an option of the `headers` middleware adds to each
// response, as a line. It is empty if the option is turned off.
std::optional<std::string> ResponseHeader(absl::string_view key,
                                          const Field& option) {
  struct Known {
    const char* key;
    const char* header;
    const char* if_true = nullptr;
  };
  static constexpr Known kKnown[] = {
      {"browserxssfilter", "X-XSS-Protection", "1; mode=block"},
      {"contentsecuritypolicy", "Content-Security-Policy"},
      {"contentsecuritypolicyreportonly",
       "Content-Security-Policy-Report-Only"},
      {"contenttypenosniff", "X-Content-Type-Options", "nosniff"},
      {"custombrowserxssvalue", "X-XSS-Protection"},
      {"customframeoptionsvalue", "X-Frame-Options"},
      {"framedeny", "X-Frame-Options", "DENY"},
      {"permissionspolicy", "Permissions-Policy"},
      {"referrerpolicy", "Referrer-Policy"}};
  if (!absl::ConsumePrefix(&key, "headers.")) return std::nullopt;
  if (absl::ConsumePrefix(&key, "customresponseheaders."))
    return HeaderLine(key, option.Text());
  for (const Known& known : kKnown) {
    if (key != known.key) continue;
    if (option.Text().empty()) return "";
    if (known.if_true == nullptr)
      return HeaderLine(known.header, option.Text());
    return option.Bool() ? HeaderLine(known.header, known.if_true) : "";
  }
  return std::nullopt;
}

// Moves the passwords and headers of one middleware into `options`. Of two
// lines for one header the later wins, and a response passes the middlewares in
// reverse order.
void TakeRouteOptions(TraefikLabels& middleware, RouteOptions& options) {
  if (!LabelText(middleware, "headers.customframeoptionsvalue").empty())
    middleware.erase("headers.framedeny");
  const bool has_users = middleware.contains("basicauth.users");
  std::string response;
  std::erase_if(middleware, [&](const auto& entry) {
    absl::string_view key = entry.first;
    const Field& option = entry.second;
    if (key == "basicauth.users") {
      const auto users = options.emplace("BASIC_AUTH", option.Text()).first;
      if (users->second != option.Text()) RefuseLabel(option);
    } else if (key == "basicauth.removeheader" && has_users) {
      if (option.Bool())
        options["REQUEST_HEADERS"] += HeaderLine("Authorization", "");
    } else if (key == "basicauth.realm" && has_users) {
      option.Warn("has no effect; the realm is 'Restricted'");
    } else if (absl::ConsumePrefix(&key, "headers.customrequestheaders.")) {
      options["REQUEST_HEADERS"] += HeaderLine(key, option.Text());
    } else if (const auto line = ResponseHeader(key, option)) {
      response += *line;
    } else {
      return false;
    }
    return true;
  });
  if (!response.empty()) options["RESPONSE_FIELDS"].insert(0, response);
}

// The file's only TCP port, or else the lowest of the file and the image, as in
// Traefik. Returns 0 if that is not known.
int DefaultPort(const Node& service, const App& app) {
  std::set<int> ports;
  const auto add = [&ports](const std::string& text) {
    int port = 0;
    if (!text.ends_with("/udp") &&
        absl::SimpleAtoi(Cut(text, "/").first, &port))
      ports.insert(port);
  };
  for (const Node& each : service["expose"].items) add(each.text);
  for (const Node& each : service["ports"].items)
    add(each["target"].text + "/" + each["protocol"].text);
  if (ports.size() == 1) return *ports.begin();
  if (!app.task.resolved_image) return 0;
  std::ranges::for_each(app.task.resolved_image->ports, add);
  return ports.empty() ? 0 : *ports.begin();
}

// Reads the Traefik service to which `router` leads.
void ReadBackend(const Field& service, const App& app,
                 const TraefikLabels& backends, const TraefikLabels& router,
                 ServiceRoute& route, RouteOptions& options) {
  const std::set<std::string> names = FirstParts(backends);
  std::vector<std::string> chosen = NamesIn(LabelText(router, "service"));
  if (chosen.empty()) chosen.assign(names.begin(), names.end());
  if (chosen.size() > 1 || (!chosen.empty() && !names.contains(chosen[0]))) {
    router.at("rule").Refuse(
        "the router needs a 'service' that the labels of this service define");
  }
  int& port = route.port.container_port;
  for (const auto& [key, label] :
       LabelsBelow(backends, chosen.empty() ? "" : chosen[0] + ".")) {
    if (key == "loadbalancer.server.port") {
      port = static_cast<int>(label.Count(0, 65535));
    } else if (key.starts_with("loadbalancer.sticky")) {
      if (label.Text() != "false") route.sticky = true;
    } else if (key == "loadbalancer.server.scheme") {
      if (label.Choice({"http", "h2c"}) == "h2c")
        options["BACKEND_PROTOCOL"] = "h2c";
    } else if (key.starts_with("loadbalancer.healthcheck")) {
      label.Warn("has no effect; give the service a healthcheck");
    } else if (key != "loadbalancer.passhostheader" || !label.Bool()) {
      RefuseLabel(label);
    }
  }
  if (port == 0) port = DefaultPort(service.node(), app);
  if (port == 0) {
    router.at("rule").Refuse(
        "the port is not known; add the label "
        "traefik.http.services.NAME.loadbalancer.server.port");
  }
}

// Whether Traefik's `constraints`, in lower case, are empty or are one Label()
// that the service has.
bool MeetsProviderConstraints(const Field& service,
                              const std::string& constraints) {
  const std::string wanted =
      absl::StrReplaceAll(constraints, {{"\"", "`"}, {", ", ","}});
  for (const Field& labels : {service["labels"], service["deploy"]["labels"]}) {
    for (const Field& label : labels.Members()) {
      if (absl::EqualsIgnoreCase(
              wanted,
              absl::StrCat("label(`", label.key(), "`,`", label.Text(), "`)")))
        return true;
    }
  }
  return wanted.empty();
}

// `middlewares` has the project's first definition of each option.
void CheckTraefikLabels(const TraefikLabels& labels,
                        const TraefikLabels& middlewares) {
  for (const auto& [key, label] : labels) {
    if (!key.starts_with("http.routers.") &&
        !key.starts_with("http.services.") &&
        !key.starts_with("http.middlewares.") &&
        !IsOneOf(Cut(key, ".").first,
                 {"enable", "docker", "swarm", "constraint-label", "tags"}) &&
        key != "backend") {
      RefuseLabel(label);
    }
  }
  for (const auto& [key, label] : LabelsBelow(labels, "http.middlewares.")) {
    if (label.Text() != LabelText(middlewares, key))
      label.Refuse(
          "another service defines this middleware differently; rename one");
  }
}

}  // namespace

Traefik::Traefik(const Context& context) {
  const bool has_labels = std::ranges::any_of(
      context.root["services"].Members(),
      [](const Field& service) { return !TraefikLabelsOf(service).empty(); });
  for (const Field& service : context.root["services"].Members()) {
    middlewares_.merge(
        LabelsBelow(TraefikLabelsOf(service), "http.middlewares."));
    if (ReadsDockersLabels(service.node(), has_labels)) ReadProxy(service);
    if (IsTraefik(service.node()) && !Replaces(service.key()))
      unread_file_ = service;
  }
  if (!proxies_.empty()) return;
  entry_points_ = {{"http", false},      {"web", false},
                   {"https", true},      {"websecure", true},
                   {"web-secure", true}, {"web-secured", true}};
}

void Traefik::ReadProxy(const Field& service) {
  if (!proxies_.empty())
    service.Refuse(
        "is a second Traefik, whose routes cannot be kept apart; remove one, "
        "and use the label HAPROXY_GROUP");
  proxies_.insert(service.key());
  std::string last;
  for (const std::string& word : service["command"].Words()) {
    const auto [name, value] = Cut(absl::AsciiStrToLower(word), "=");
    const bool is_flag = name.starts_with("--");
    if (is_flag) last = name.substr(2);
    flags_[last] = !is_flag ? name : value.empty() ? "true" : value;
  }
  for (const Field& variable : service["environment"].Members()) {
    flags_.emplace(absl::StrReplaceAll(absl::AsciiStrToLower(variable.key()),
                                       {{"traefik_", ""}, {"_", "."}}),
                   absl::AsciiStrToLower(variable.Text()));
  }
  // Traefik has this entry point unless its settings name any.
  if (std::ranges::none_of(flags_, [](const auto& flag) {
        return flag.first.starts_with("entrypoints");
      }))
    flags_["entrypoints.http.address"] = ":80";
  for (const auto& [flag, value] : flags_) {
    if (flag == "configfile" || flag.starts_with("providers.file"))
      unread_file_ = service["command"];
    if (!flag.starts_with("entrypoints.") || !flag.ends_with(".address"))
      continue;
    for (const Node& port : service.node()["ports"].items) {
      if (absl::StripPrefix(value, "0.0.0.0") != ":" + port["target"].text)
        continue;
      const bool is_public =
          port["host_ip"].text == "0.0.0.0" ||
          (port["host_ip"].text.empty() && port["host_ip"].unset.empty());
      if (is_public && IsOneOf(port["published"].text, {"80", "443"}))
        entry_points_[Cut(Cut(flag, ".").second, ".").first] =
            port["published"].text == "443";
    }
  }
  for (const char* key : {"volumes", "configs"}) {
    for (const Field& mount : service[key].Items()) {
      if (IsTraefiksFile(mount.node())) unread_file_ = mount;
    }
  }
}

std::string Traefik::Flag(const std::string& name) const {
  return flags_.contains(name) ? flags_.at(name) : "";
}

void Traefik::AddMiddlewares(const std::string& list, Route& route) const {
  for (const std::string& name : NamesIn(list)) {
    Labels options = LabelsBelow(middlewares_, name + ".");
    if (options.empty()) route.undefined.push_back(name);
    TakeRouteOptions(options, route.options);
    for (const auto& [key, option] : options)
      AddMiddlewareOption(key, option, route.served);
  }
}

void Traefik::AddEntryPoint(const Field& at, const std::string& name, bool tls,
                            Route& route) const {
  const std::string prefix = absl::StrCat("entrypoints.", name, ".http.");
  if (!entry_points_.contains(name) || !Flag(prefix + "tls.options").empty()) {
    return at.Refuse(absl::StrCat(
        "the entry point '", name,
        "' is not known to be open to all on port 80 or 443, as the load "
        "balancers are; use one that is, or publish a port of this service"));
  }
  route.http |= !tls && !entry_points_.at(name);
  route.redirected |= !Flag(prefix + "redirections.entrypoint.to").empty();
  if (!Flag(prefix + "tls.certresolver").empty()) route.served.acme = true;
  AddMiddlewares(Flag(prefix + "middlewares"), route);
}

Traefik::Route Traefik::ReadRouter(const Labels& router) const {
  Route route;
  bool tls = false;
  for (const auto& [key, label] : router) {
    if (!label.node().unset.empty())
      label.Refuse("the route may be too open while " + label.node().unset +
                   " is not set; set that variable");
    if (key == "tls.certresolver" && !label.Text().empty())
      route.served.acme = true;
    if (key.starts_with("tls.domains"))
      label.Warn(
          "has no effect; each host of the rule gets a certificate of its own, "
          "unless 'mesos https enable --wildcards' covers it");
    if (IsOneOf(key, {"tls", "tls.certresolver", "redirect.entrypoint"}) ||
        key.starts_with("tls.domains")) {
      tls |= label.Text() != "false";
    } else if (key == "middlewares") {
      AddMiddlewares(label.Text(), route);
    } else if (!IsOneOf(key, {"rule", "service", "entrypoints"})) {
      RefuseLabel(label);
    }
  }
  std::vector<std::string> names = NamesIn(LabelText(router, "entrypoints"));
  const Field& at = router.at(names.empty() ? "rule" : "entrypoints");
  if (names.empty()) {
    for (const auto& [flag, value] : flags_) {
      if (flag.ends_with(".asdefault") && value == "true")
        names.push_back(Cut(Cut(flag, ".").second, ".").first);
    }
  }
  if (names.empty()) {
    for (const auto& [name, is_https] : entry_points_) names.push_back(name);
  }
  if (names.empty()) names = {"http"};
  for (const std::string& name : names) AddEntryPoint(at, name, tls, route);
  return route;
}

// One router, or one for HTTPS and one for HTTP. The latter becomes a redirect
// unless it does the same as the former.
void Traefik::AddRoute(const Field& rule, const HostAndPath& place,
                       std::vector<Route> routers, App& app) {
  std::ranges::stable_sort(routers, {}, &Route::http);
  Route& route = routers.front();
  if (routers.size() > 2 ||
      (routers.size() == 2 && (route.http || !routers[1].http))) {
    return rule.Refuse(absl::StrCat("several routers lead to ", place.host,
                                    place.path,
                                    "; keep one for HTTP and one for HTTPS"));
  }
  if (routers.size() == 2) {
    Route& plain = routers[1];
    plain.served.acme |= route.served.acme;
    route.http = !plain.redirected && plain.undefined.empty() &&
                 plain.served == route.served && plain.options == route.options;
  }
  if (!route.undefined.empty()) {
    rule.Refuse(absl::StrCat("the middleware '", route.undefined[0],
                             "' is not in these files, and may restrict "
                             "access; define it in a label, or remove it"));
  }
  route.served.redirect_to_https |= !route.http || route.redirected;
  route.served.hosts = place.host;
  if (!place.path.empty()) route.served.paths = place.path;
  for (const auto& [key, value] : route.options)
    app.labels[absl::StrCat("HAPROXY_", app.routes.size(), "_", key)] = value;
  AddRoutedPort(IdSegment(UniqueSegment("route " + place.host + place.path)),
                route.served, app);
}

void Traefik::AddRoutes(const Field& service, App& app) const {
  const Labels labels = TraefikLabelsOf(service);
  const bool by_default =
      Flag("providers.docker.exposedbydefault") != "false" &&
      Flag("providers.swarm.exposedbydefault") != "false";
  if (labels.contains("enable") ? !labels.at("enable").Bool() : !by_default)
    return;
  if (labels.size() > 200)
    return service.Refuse("may have 200 labels for Traefik; remove some");
  CheckTraefikLabels(labels, middlewares_);
  const Labels routers = LabelsBelow(labels, "http.routers.");
  if (routers.empty()) {
    if (labels.contains("enable"))
      labels.at("enable").Warn(
          "has no effect without a router; add one with a Host rule");
    return;
  }
  if (!MeetsProviderConstraints(service,
                                Flag("providers.docker.constraints")) ||
      !MeetsProviderConstraints(service, Flag("providers.swarm.constraints")))
    return service.Refuse(
        "Traefik's constraints may hide its routes; make them one Label() that "
        "this service has, or set traefik.enable=false");
  if (unread_file_)
    return unread_file_->Refuse(
        "Traefik's own files are not read, and may restrict access; use flags "
        "and labels instead");
  if (!app.on_cluster_network())
    return service["network_mode"].Refuse(
        "cannot be combined with routes; remove it");
  std::map<HostAndPath, std::vector<Route>> routes;
  std::map<HostAndPath, Field> rules;
  for (const std::string& name : FirstParts(routers)) {
    const Labels router = LabelsBelow(routers, name + ".");
    const std::vector<HostAndPath> places =
        ParseTraefikRule(LabelText(router, "rule"));
    const Field& rule = router.contains("rule")
                            ? router.at("rule")
                            : routers.lower_bound(name)->second;
    if (places.empty()) {
      rule.Refuse(
          "the router needs a rule of Host(`NAME`), with PathPrefix, && and "
          "||, and at most 50 alternatives and 8 levels of parentheses; check "
          "its variables, or rewrite it");
      continue;
    }

    Route route = ReadRouter(router);
    ReadBackend(service, app, LabelsBelow(labels, "http.services."), router,
                route.served, route.options);
    for (const HostAndPath& place : std::set(places.begin(), places.end())) {
      routes[place].push_back(route);
      rules.emplace(place, rule);
    }
  }
  for (const auto& [place, list] : routes)
    AddRoute(rules.at(place), place, list, app);
}

}  // namespace quorate::cli::compose
