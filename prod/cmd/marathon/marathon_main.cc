// The program `marathon`.

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/web/site.h"
#include "core/framework/host/framework_host.h"
#include "core/hosts/files.h"
#include "core/marathon/marathon.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"
#include "prod/cmd/framework_host/framework_main.h"
#include "prod/cmd/marathon/lego.h"
#include "prod/cmd/marathon/marathon_flags.h"
#include "prod/platform/tls/network.h"
#include "prod/web/bundles.h"

int main(int argc, char** argv) {
  using namespace quorate;
  prod::FrameworkMain program(
      {.name = "Marathon",
       .summary = "Keeps long-running services running on a Mesos cluster",
       .description =
           "Serves Marathon's /v2 API, launches the instances of apps and "
           "pods, replaces those that fail, and upgrades them step by step.",
       .default_port = 8080});
  prod::MarathonFlags flags;
  flags.AddTo(&program.flags());
  std::optional<std::string> certificates_key;
  program.flags()
      .Add(&certificates_key, "certificates_key",
           "The keys that encrypt the certificates of `mesos https` in the "
           "store, one on each line; the same file on all instances. The first "
           "key encrypts and all decrypt.")
      .FileName();
  std::optional<prod::ToolRunner> tools;
  std::unique_ptr<io::Network> tls;
  program.Run(
      argc, argv,
      [&](io::Environment& environment, framework_host::FrameworkHost& host)
          -> absl::StatusOr<std::unique_ptr<framework_host::Framework>> {
        web::AddSite(prod::MarathonUi(), "/ui/",
                     [&](absl::string_view path, http::Handler handler) {
                       host.AddLocalRoute("GET", path, std::move(handler),
                                          rights::kAnyone);
                     });
        // HTTPS checks test that a task answers, and not its identity.
        ASSIGN_OR_RETURN(
            tls, prod::NewTlsNetwork(
                     environment.clock(), io::WithoutTls(environment.network()),
                     {.enabled = true, .verify_server_cert = false}));
        marathon::MarathonOptions options =
            program.flags().Effective().contains("rights")
                ? flags.OptionsWithTeams()
                : flags.Options();
        options.engine.tls_network = tls.get();
        auto given = program.flags().Effective();
        if (given["master"] ==
            std::string(hosts::kDefaultDirectory) + "/" + hosts::kMastersFile)
          options.engine.port_beside_balancers = std::stoi(given["http_port"]);
        options.engine.is_port_taken = [&environment](int port) {
          return !io::WithoutTls(environment.network())
                      .Listen({"0.0.0.0", static_cast<uint16_t>(port)},
                              [](std::unique_ptr<io::Connection>) {})
                      .ok();
        };
        tools.emplace(&dynamic_cast<prod::EventLoop&>(environment.clock()));
        options.new_acme_backend = [&](io::Environment& own) {
          return prod::NewLegoBackend(*tools, own.disk(),
                                      certificates_key.value_or(""));
        };
        return marathon::NewFactory(std::move(options))(environment, host);
      });
}
