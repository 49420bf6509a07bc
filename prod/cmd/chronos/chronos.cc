// chronos: runs scheduled and dependent jobs on a cluster.

#include "core/chronos/chronos.h"

#include "core/base/web/site.h"
#include "core/framework/host/framework_host.h"
#include "prod/cmd/chronos/chronos_flags.h"
#include "prod/cmd/framework_host/framework_main.h"
#include "prod/web/bundles.h"

int main(int argc, char** argv) {
  using quorate::prod::FrameworkProgram;
  quorate::prod::FrameworkMain program({
      .name = "Chronos",
      .summary = "Runs scheduled and dependent jobs on a cluster",
      .description =
          "Jobs are posted to the REST API below /v1/scheduler. Each due run "
          "is launched once, or is recorded as missed or lost with the reason.",
      .default_port = 4400,
      .zookeeper_flags = FrameworkProgram::ZooKeeperFlags::kHostsAndPath,
  });
  quorate::prod::ChronosFlags own;
  own.AddTo(program.flags());
  program.Run(argc, argv, [&own](auto& environment, auto& host) {
    quorate::web::AddSite(quorate::prod::ChronosUi(), "/",
                          [&host](auto path, const auto& handler) {
                            host.AddLocalRoute("GET", path, handler,
                                               quorate::rights::kAnyone);
                          });
    return quorate::chronos::NewFactory(own.ToOptions())(environment, host);
  });
}
