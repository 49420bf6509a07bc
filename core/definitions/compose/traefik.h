// Puts the cluster's load balancers in the place of a Traefik that reads its
// routes from Docker's labels. A route that would be more open than under
// Traefik is refused.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_TRAEFIK_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_TRAEFIK_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/definitions/compose/app.h"
#include "core/definitions/compose/traefik_rule.h"

namespace quorate::cli::compose {

class Traefik {
 public:
  // Reads the proxy's flags and the middlewares of all services.
  explicit Traefik(const Context& context);

  // Whether the service is such a Traefik, which is then not deployed.
  bool Replaces(const std::string& service) const {
    return proxies_.contains(service);
  }

  void AddRoutes(const Field& service, App& app) const;

 private:
  // By the lower-case name, without its prefix.
  using Labels = std::map<std::string, Field>;

  struct Route {
    ServiceRoute served;
    // Further labels of the port, without the prefix "HAPROXY_n_".
    std::map<std::string, std::string> options;
    bool http = false;        // It has an entry point without TLS.
    bool redirected = false;  // Such an entry point redirects to HTTPS.
    std::vector<std::string> undefined;  // Middlewares of another project.
  };

  void ReadProxy(const Field& service);
  std::string Flag(const std::string& name) const;
  Route ReadRouter(const Labels& router) const;
  void AddEntryPoint(const Field& at, const std::string& name, bool tls,
                     Route& route) const;
  void AddMiddlewares(const std::string& list, Route& route) const;
  static void AddRoute(const Field& rule, const HostAndPath& place,
                       std::vector<Route> routers, App& app);

  std::set<std::string> proxies_;
  std::map<std::string, std::string> flags_;
  // Whether each entry point that is open to all is the one for HTTPS.
  std::map<std::string, bool> entry_points_;
  Labels middlewares_;
  std::optional<Field> unread_file_;
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_TRAEFIK_H_
