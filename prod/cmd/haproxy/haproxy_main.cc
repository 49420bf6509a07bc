// The program `marathon-haproxy`.

#include <glog/logging.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/version.h"
#include "core/hosts/files.h"
#include "core/hosts/setting_values.h"
#include "core/network/discovery/service.h"
#include "core/network/discovery/watcher.h"
#include "core/network/haproxy/certificate_copy.h"
#include "core/network/haproxy/cluster_union.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/hook_port.h"
#include "core/network/haproxy/prober.h"
#include "core/network/haproxy/reporter.h"
#include "core/network/haproxy/saved_config.h"
#include "core/network/haproxy/updater.h"
#include "prod/cmd/bridge/marathon_link.h"
#include "prod/cmd/bridge/metrics_port.h"
#include "prod/cmd/bridge/process.h"
#include "prod/cmd/haproxy/floating_address.h"
#include "prod/cmd/haproxy/haproxy_flags.h"
#include "prod/cmd/haproxy/health_flag.h"
#include "prod/cmd/haproxy/managed_haproxy.h"
#include "prod/cmd/haproxy/probe_network.h"
#include "prod/environment.h"
#include "prod/platform/runtime/systemd.h"
#include "prod/platform/security/certificates.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

constexpr char kName[] = "marathon-haproxy";

flags::Program Describe() {
  return {
      .name = kName,
      .summary = "Balances the load of Marathon's apps with HAProxy",
      .synopsis = "marathon-haproxy --marathon=URLS --work_dir=PATH [flags]",
      .description =
          "Runs HAProxy and sends the traffic of each app's service ports "
          "and virtual hosts to its healthy instances. The HAPROXY_* "
          "labels of an app select and configure its ports.\n\n"
          "SIGTERM also stops HAProxy. SIGHUP restarts only this program, "
          "which reads its flags and certificates again and drops no "
          "connection. SIGUSR2 ends only this program, and its next run adopts "
          "HAProxy.\n\n"
          "Without --config_dir, flags are also read from the files in "
          "/etc/marathon-haproxy/conf, if that directory exists.",
      .version = std::string(kVersion),
      .environment_prefix = "MARATHON_HAPROXY_"};
}

// Writes the files that the configuration names. Returns the configuration of
// the previous run, or an empty one.
std::string PrepareWorkDir(io::Disk& disk, const HaproxyFlags& values) {
  const haproxy::Settings settings = values.settings();
  const absl::Status written =
      disk.WriteFileDurably(settings.certificate_list,
                            absl::StrJoin(settings.certificates, "\n") + "\n");
  auto saved = written.ok() ? disk.ReadFile(values.work_dir() + "/haproxy.cfg")
                            : written;
  if (written.ok() && absl::IsNotFound(saved.status())) return "";
  return bridge::ValueOrFail(kName, std::move(saved),
                             "--work_dir=" + values.work_dir());
}

std::string WithoutServices(const HaproxyFlags& values,
                            const std::string& saved) {
  return haproxy::Render({}, values.settings(), values.clients(saved)) +
         haproxy::RenderHolders(haproxy::ReadSavedConfig(saved).holders);
}

std::string MakeCertificateDirectory(const HaproxyFlags& values) {
  std::string path = values.work_dir() + "/certificates";
  if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    FailUsage(kName, ErrnoStatus(errno, path).message());
  }
  return path;
}

void AddMetrics(const haproxy::Updater& updater,
                const bridge::MarathonLink& old, monitoring::Exposition& out) {
  out.Add("marathon_haproxy_old_marathon_silent", "gauge",
          "1 while --old_marathon is set and does not answer.",
          old.watcher() != nullptr && !old.watcher()->following());
  out.Add("marathon_haproxy_reloads_total", "counter",
          "Reloads of HAProxy that succeeded.",
          static_cast<double>(updater.counters().reloads));
  out.Add("marathon_haproxy_reload_failures_total", "counter",
          "Reloads of HAProxy that failed.",
          static_cast<double>(updater.counters().failed_reloads));
  out.Add("marathon_haproxy_stale", "gauge", "1 if the latest reload failed.",
          updater.reload_failed());
  out.Add("marathon_haproxy_problems", "gauge",
          "Apps that are not served as their labels ask.",
          static_cast<double>(updater.apps_with_problems()));
}

// Returns the watcher of --marathon.
discovery::Watcher& FollowClusters(bridge::MarathonLink& current,
                                   bridge::MarathonLink& old,
                                   haproxy::ClusterUnion& clusters,
                                   haproxy::Updater& updater,
                                   const std::function<void()>& on_change) {
  if (!old.has_marathon()) {
    return current.Follow([&, on_change](const auto& all) {
      updater.Update(all);
      on_change();
    });
  }
  updater.comments = [&] { return clusters.Comments(); };
  const auto update = [&](haproxy::ClusterUnion::Cluster cluster) {
    return [&, cluster, on_change](const discovery::Services& all) {
      if (const auto* both = clusters.Update(cluster, all))
        updater.Update(*both);
      on_change();
    };
  };
  old.Follow(update(haproxy::ClusterUnion::kOld));
  return current.Follow(update(haproxy::ClusterUnion::kCurrent));
}

// Fails if another program has a port without which HAProxy does not start.
absl::Status CheckOwnPorts(io::Network& network,
                           const haproxy::Settings& settings) {
  absl::Status status;
  for (const uint16_t port : {settings.http_port, settings.https_port}) {
    if (settings.is_virtual_host_port(port))
      status.Update(
          network.Listen({settings.bind_address, port}, [](auto) {}).status());
  }
  return status;
}

haproxy::BuiltConfig UnservedApps(const discovery::Services& services,
                                  const haproxy::Settings& settings,
                                  const absl::Status& cause) {
  const haproxy::BuiltConfig wanted = haproxy::BuildConfig(
      services, settings, [](const auto&) { return absl::OkStatus(); });
  haproxy::BuiltConfig unserved;
  for (const auto& [name, proxy] : wanted.config) {
    for (const std::string& id : proxy.apps)
      unserved.Note(
          id, haproxy::Cause::kPortTaken,
          absl::StrCat("not serving any port, because HAProxy cannot start: ",
                       cause.message(), "; free that port"));
  }
  return unserved;
}

// A daemon's port is free while it restarts, and it could never start again if
// HAProxy took the port then.
absl::Status CheckReserved(io::Network& network,
                           const std::string& marathons_file,
                           const std::vector<MarathonUrl>& marathons,
                           const io::Endpoint& address) {
  const auto taken = [](const char* unit) {
    return absl::FailedPreconditionError(
        absl::StrCat("the port belongs to ", unit));
  };
  const std::string directory = absl::StrCat(hosts::kDefaultDirectory, "/");
  if (marathons_file != directory + hosts::kMarathonsFile) {
    for (const MarathonUrl& url : marathons) {
      const std::string ip = url.host == "localhost" ? "127.0.0.1" : url.host;
      if (url.port == address.port &&
          (address.ip == "0.0.0.0" || address.ip == ip) &&
          network.Listen({ip, 0}, [](std::unique_ptr<io::Connection>) {}).ok())
        return taken("marathon");
    }
    return absl::OkStatus();
  }
  if (address.ip.starts_with("127.")) return absl::OkStatus();
  const auto read = [&](const char* file) {
    return ReadSmallFile(directory + file).value_or("");
  };
  const std::set<std::string> moving =
      absl::StrSplit(read(settings::kPortsFile), ',');
  if (moving.contains(absl::StrCat(address.port))) return taken("marathon");
  for (const settings::Program& program : settings::kPrograms) {
    const uint16_t port = &program == settings::FindProgram("marathon")
                              ? settings::MarathonPort(settings::ParseValues(
                                    read(settings::kValuesFile)))
                              : program.port;
    if (port != 0 && port == address.port) return taken(program.unit);
  }
  return absl::OkStatus();
}

// The default name changes with the host's, so a file has the last one that
// Marathon was told.
void ReportRenaming(io::Disk& disk, const HaproxyFlags& values,
                    haproxy::Reporter& reporter) {
  const std::string path = values.work_dir() + "/name";
  const std::string name = values.name();
  const absl::StatusOr<std::string> former = disk.ReadFile(path);
  if (former.ok() && *former == name) return;
  LOG_IF(WARNING, !former.ok() && !absl::IsNotFound(former.status()))
      << "cannot read the former name: " << former.status().message();
  reporter.SetFormerName(former.value_or(""), [&disk, path, name] {
    const absl::Status saved = disk.WriteFileDurably(path, name);
    LOG_IF(WARNING, !saved.ok()) << "cannot save the name: " << saved.message();
  });
}

// The parts that a signal may find at any stage of the start.
struct Lifecycle {
  void Stop() {
    systemd->Stopping();
    if (floating) floating->Stop();
    if (!health) return process->Stop();
    health->Withdraw([this] { process->Stop(); });
  }

  uint16_t ListenForHooks(Environment& environment) {
    hooks.emplace(environment.clock(), [this](const std::string& call) {
      return reporter && reporter->AddHookCall(call);
    });
    return bridge::ValueOrFail(kName, hooks->Listen(environment.network()),
                               "hooks need a free port of 127.0.0.1");
  }

  // Offers this load balancer to clients, and reports on it.
  void Announce(EventLoop& loop, Environment& environment,
                const HaproxyFlags& values, discovery::Watcher& watcher,
                haproxy::Updater& updater) {
    reporter.emplace(loop, watcher, values.name());
    ReportRenaming(environment.disk(), values, *reporter);
    const haproxy::Settings settings = values.settings();
    for (const std::string& path : settings.certificates) {
      const auto pem = environment.disk().ReadFile(path);
      const auto life = pem.ok() ? OpenSslPki().ValidityOf(*pem) : pem.status();
      LOG_IF(WARNING, !life.ok())
          << "cannot tell when " << path << " expires: " << life.status();
      if (life.ok())
        reporter->certificates.push_back({life->end, path, life->begin});
    }
    prober.emplace(loop, probe_network.emplace(&loop), *reporter);
    // Before the first services are loaded, an empty HAProxy is not fit.
    health.emplace(
        &loop, *process,
        [this, &watcher] { return has_settled && watcher.following(); },
        settings.max_connections);
    health->on_crowding = [this, &updater](haproxy::Crowding::State state) {
      reporter->SetFull(state.full);
      updater.SetCrowded(state.crowded);
    };
    floating.emplace(environment, values.work_dir(),
                     values.settings().http_port, watcher, *reporter);
    if (!CanFloat(values.settings())) floating->Stop();
  }

  void OnChange(haproxy::CertificateCopy& certificates,
                discovery::Watcher& watcher) {
    certificates.Update(watcher);
    floating->Poll();
  }

  void OnSettled(const haproxy::Updater& updater,
                 const discovery::Services& services) {
    has_settled = true;
    reporter->SetHttps(updater.has_https());
    reporter->OnSettled(services);
    prober->OnSettled(services, updater.running());
    if (health) health->OnSettled(updater.running());
  }

  // Tells the apps of a taken port before the program ends, or their
  // deployments would succeed. The service manager's restarts keep the report
  // current.
  void ReportFailedStart(Environment& environment, const HaproxyFlags& values,
                         bridge::MarathonLink& marathon,
                         const std::function<void()>& exit) {
    const absl::Status cause =
        CheckOwnPorts(environment.network(), values.settings());
    if (cause.ok()) return exit();
    discovery::Watcher& watcher =
        marathon.Follow([this, &values, cause](const auto& all) {
          const auto unserved = UnservedApps(all, values.settings(), cause);
          reporter->Update(all, unserved.by_app, unserved.causes);
        });
    reporter.emplace(environment.clock(), watcher, values.name());
    reporter->SetDown();
    end_of_report = environment.clock().RunAfter(std::chrono::seconds(5), exit);
  }

  bool has_settled = false;
  io::Timer end_of_report;
  std::optional<SystemdNotifier> systemd;
  std::optional<ManagedHaproxy> process;
  std::optional<haproxy::Reporter> reporter;
  std::optional<haproxy::HookPort> hooks;
  std::optional<ProbeNetwork> probe_network;
  std::optional<haproxy::Prober> prober;
  std::optional<HealthFlag> health;
  std::optional<FloatingAddress> floating;
};

std::string FindHaproxy(const HaproxyFlags& values) {
  return std::filesystem::absolute(
      bridge::ValueOrFail(kName, FindTool(values.program()),
                          "install the package haproxy, or set --haproxy"));
}

[[noreturn]] void Run(int argc, char** argv) {
  bridge::Invocation invocation(argc, argv);
  flags::FlagSet flags(Describe());
  HaproxyFlags values;
  options::LoggingFlags logging;
  values.AddTo(&flags);
  logging.AddTo(&flags);
  flags.AddConfigFlags();
  invocation.Load(Describe(), &flags);
  const std::string program = FindHaproxy(values);
  EventLoop loop;
  Lifecycle parts;
  loop.HandleSignals({SIGTERM, SIGINT, SIGHUP, SIGUSR2}, [&](int signal) {
    if (signal == SIGUSR2) return parts.process->Detach();
    signal == SIGHUP ? invocation.Repeat() : parts.Stop();
  });
  Environment environment(&loop, {});
  bridge::MarathonLink marathon(kName, environment, values.bridge());
  bridge::MarathonLink old(kName, environment, values.old_cluster());
  ExitIfCheckingConfig(flags);
  InitLogging(kName, logging);
  const auto lock =
      bridge::LockWorkDir(kName, environment.disk(), values.work_dir());
  parts.systemd.emplace(&loop, EnvironmentVariables());
  parts.process.emplace(&loop, environment, program, values.work_dir());
  parts.process->check_reserved = std::bind_front(
      CheckReserved, std::ref(environment.network()),
      values.bridge().marathons_file(), values.bridge().marathons());

  const std::string saved = PrepareWorkDir(environment.disk(), values);
  haproxy::Updater updater(loop, *parts.process, values.settings());
  updater.RestoreHolders(saved);
  updater.clients = values.clients(saved);
  updater.clients.hook_port = parts.ListenForHooks(environment);
  haproxy::ClusterUnion clusters(saved);
  const bridge::MetricsPort metrics(
      kName, environment, values.bridge(), marathon,
      [&](auto& out) { AddMetrics(updater, old, out); });
  updater.on_problems = [&](const auto&, const auto& problems) {
    parts.reporter->Update(marathon.watcher()->services(), problems,
                           updater.causes());
  };
  updater.on_settled = [&](const auto& all) { parts.OnSettled(updater, all); };
  haproxy::CertificateCopy certificates(
      environment, MakeCertificateDirectory(values),
      std::bind_front(&haproxy::Updater::SetCertificates, &updater));
  discovery::Watcher* watcher = nullptr;
  parts.process->on_failed_start = [&](const auto& exit) {
    parts.ReportFailedStart(environment, values, marathon, exit);
  };
  parts.process->Start(WithoutServices(values, saved), [&] {
    parts.systemd->Ready();
    watcher = &FollowClusters(marathon, old, clusters, updater,
                              [&] { parts.OnChange(certificates, *watcher); });
    parts.Announce(loop, environment, values, *watcher, updater);
  });
  environment.Run();
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) { quorate::prod::Run(argc, argv); }
