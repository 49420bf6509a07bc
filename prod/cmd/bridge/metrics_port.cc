#include "prod/cmd/bridge/metrics_port.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/transport/transport.h"
#include "prod/cmd/bridge/process.h"

namespace quorate::prod::bridge {
namespace {

void AddLinkMetrics(const char* name, const discovery::Watcher* watcher,
                    monitoring::Exposition& out) {
  out.Add(absl::StrCat(name, "_following_marathon"), "gauge",
          "1 while Marathon answers, and 0 while its last known instances are "
          "served.",
          watcher != nullptr && watcher->following());
  out.Add(
      absl::StrCat(name, "_apps"), "gauge",
      "Apps and pods that Marathon has reported.",
      watcher != nullptr ? static_cast<double>(watcher->services().size()) : 0);
}

}  // namespace

MetricsPort::MetricsPort(const char* name, io::Environment& environment,
                         const Flags& flags, const MarathonLink& link,
                         AddMetrics add_more)
    : server_(environment.clock(),
              {.max_body_bytes = 4096, .max_connections = 100},
              [this](http::Request request, http::Responder responder) {
                router_.Route(std::move(request), std::move(responder));
              }),
      config_{.trusted_networks = flags.trusted_networks()},
      perimeter_(environment, config_, auth::Server::kFramework, {},
                 /*hosts=*/nullptr) {
  if (!flags.metrics_address()) return;
  router_.Add("GET", "/metrics",
              [name, &link, add_more = std::move(add_more)](
                  const http::Request&, http::Responder responder) {
                monitoring::Exposition out;
                AddLinkMetrics(name, link.watcher(), out);
                add_more(out);
                responder.Send(monitoring::ExpositionResponse(out.Take()));
              });
  const std::string& address = *flags.metrics_address();
  const auto serve =
      perimeter_.GuardHttp([this](auto connection, const std::string& first) {
        server_.Adopt(std::move(connection), first);
      });
  acceptor_ = ValueOrFail(
      name,
      io::WithoutTls(environment.network())
          .Listen(io::ParseEndpoint(address).value(),
                  [serve](std::unique_ptr<io::Connection> connection) {
                    serve(std::move(connection), "");
                  }),
      "--metrics_address=" + address);
}

}  // namespace quorate::prod::bridge
