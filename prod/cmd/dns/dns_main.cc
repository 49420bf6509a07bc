// The program `marathon-dns`.

#include <glog/logging.h>

#include <csignal>
#include <filesystem>
#include <optional>
#include <string>

#include "core/base/http/url.h"
#include "core/base/version.h"
#include "core/network/dns/publisher.h"
#include "prod/cmd/bridge/marathon_link.h"
#include "prod/cmd/bridge/metrics_port.h"
#include "prod/cmd/bridge/process.h"
#include "prod/cmd/dns/dns_flags.h"
#include "prod/cmd/dns/managed_unbound.h"
#include "prod/environment.h"
#include "prod/platform/runtime/systemd.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

constexpr char kName[] = "marathon-dns";

flags::Program Describe() {
  return {
      .name = kName,
      .summary = "Gives Marathon's apps names in DNS, with Unbound",
      .synopsis = "marathon-dns --marathon=URLS --work_dir=PATH [flags]",
      .description =
          "Runs Unbound with the A and SRV records of mesos-dns, such as "
          "db.marathon.mesos, for the healthy instances of each app and pod. "
          "Other names are forwarded. While Marathon is away, the last records "
          "are served, also after a restart.\n\n"
          "SIGTERM also stops Unbound. SIGHUP restarts this program, which "
          "reads its flags again, and restarts Unbound only if they have "
          "changed.\n\n"
          "Without --config_dir, flags are also read from the files in "
          "/etc/marathon-dns/conf, if that directory exists.",
      .version = std::string(kVersion),
      .environment_prefix = "MARATHON_DNS_"};
}

std::string FindProgram(const std::string& name, absl::string_view remedy) {
  return std::filesystem::absolute(
      bridge::ValueOrFail(kName, FindTool(name), remedy));
}

void AddMetrics(const dns::Publisher::Statistics& statistics,
                monitoring::Exposition& out) {
  out.Add("marathon_dns_reloads_total", "counter",
          "Updates of the zone that succeeded.",
          static_cast<double>(statistics.loads));
  out.Add("marathon_dns_reload_failures_total", "counter",
          "Updates of the zone that failed.",
          static_cast<double>(statistics.failed_loads));
  out.Add("marathon_dns_stale", "gauge", "1 if the latest update failed.",
          statistics.load_failed);
  out.Add("marathon_dns_names", "gauge", "Names in the zone.",
          static_cast<double>(statistics.names));
  out.Add("marathon_dns_problems", "gauge",
          "Names that are left out; the log has the reasons.",
          static_cast<double>(statistics.problems));
}

// Marathon misses a server that has told it an address.
std::string NameToReport(io::Random& random, const dns::Settings& settings) {
  for (const std::string& address : settings.bind_addresses) {
    if (address != "0.0.0.0" && !address.starts_with("127.") &&
        http::IsIpv4Address(address))
      return random.Uuid() + "@" + address;
  }
  return random.Uuid();
}

[[noreturn]] void Run(int argc, char** argv) {
  bridge::Invocation invocation(argc, argv);
  flags::FlagSet flags(Describe());
  DnsFlags values;
  options::LoggingFlags logging;
  values.AddTo(&flags);
  logging.AddTo(&flags);
  flags.AddConfigFlags();
  invocation.Load(Describe(), &flags);
  const ManagedUnbound::Paths paths{
      FindProgram(values.program(),
                  "install the package unbound, or set --unbound"),
      FindProgram("unbound-control", "install the package unbound"),
      values.work_dir()};

  EventLoop loop;
  std::optional<SystemdNotifier> systemd;
  std::optional<ManagedUnbound> unbound;
  loop.HandleSignals({SIGTERM, SIGINT, SIGHUP}, [&](int signal) {
    if (signal == SIGHUP) return invocation.Repeat();
    systemd->Stopping();
    unbound->Stop();
  });
  Environment environment(&loop, {});
  bridge::MarathonLink marathon(kName, environment, values.bridge());
  const dns::Settings settings =
      bridge::ValueOrFail(kName, values.settings(environment), "--forwarders");
  ExitIfCheckingConfig(flags);
  InitLogging(kName, logging);
  LOG_IF(WARNING, settings.forwarders.empty())
      << "refusing names outside " << settings.domain
      << ", because there is no server to forward them to; see --forwarders";
  const auto lock =
      bridge::LockWorkDir(kName, environment.disk(), values.work_dir());
  systemd.emplace(&loop, EnvironmentVariables());
  unbound.emplace(&loop, environment, paths, settings);

  dns::Publisher publisher(loop, *unbound, settings);
  const bridge::MetricsPort metrics(
      kName, environment, values.bridge(), marathon,
      [&](auto& out) { AddMetrics(publisher.statistics(), out); });
  unbound->Start([&] {
    systemd->Ready();
    discovery::Watcher& watcher = marathon.Follow(
        [&](const discovery::Services& all) {
          publisher.Update(all, marathon.watcher()->info());
        },
        /*with_instances=*/true);
    watcher.ReportAsNameServer(NameToReport(environment.random(), settings),
                               [&] { return publisher.passed_barrier(); });
    publisher.on_served = [&watcher] { watcher.ReportBarrier(); };
  });
  environment.Run();
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) { quorate::prod::Run(argc, argv); }
