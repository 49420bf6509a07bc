// The program `marathon-haproxy`.

#include <glog/logging.h>
#include <sys/stat.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/base/version.h"
#include "core/haproxy/certificate_copy.h"
#include "core/haproxy/cluster_union.h"
#include "core/haproxy/config.h"
#include "core/haproxy/reporter.h"
#include "core/haproxy/updater.h"
#include "prod/bridge/marathon_link.h"
#include "prod/bridge/metrics_port.h"
#include "prod/bridge/process.h"
#include "prod/cmd/haproxy/floating_address.h"
#include "prod/cmd/haproxy/haproxy_flags.h"
#include "prod/cmd/haproxy/health_flag.h"
#include "prod/cmd/haproxy/managed_haproxy.h"
#include "prod/environment.h"
#include "prod/program.h"
#include "prod/runtime/systemd.h"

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
         haproxy::RenderHolders(haproxy::ParseHolders(saved));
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
haproxy::Watcher& FollowClusters(bridge::MarathonLink& current,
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
    return [&, cluster, on_change](const haproxy::Services& all) {
      if (const auto* both = clusters.Update(cluster, all))
        updater.Update(*both);
      on_change();
    };
  };
  old.Follow(update(haproxy::ClusterUnion::kOld));
  return current.Follow(update(haproxy::ClusterUnion::kCurrent));
}

// The parts that a signal may find at any stage of the start.
struct Lifecycle {
  void Stop() {
    systemd->Stopping();
    if (floating) floating->Stop();
    if (!health) return process->Stop();
    health->Withdraw([this] { process->Stop(); });
  }

  // Offers this load balancer to clients, and reports on it.
  void Announce(EventLoop& loop, Environment& environment,
                const HaproxyFlags& values, haproxy::Watcher& watcher) {
    reporter.emplace(loop, watcher, values.name());
    health.emplace(&loop, process->socket_path(),
                   [&watcher] { return watcher.following(); });
    floating.emplace(environment, values.work_dir(),
                     values.settings().http_port, watcher, *reporter);
    if (!CanFloat(values.settings())) floating->Stop();
  }

  std::optional<SystemdNotifier> systemd;
  std::optional<ManagedHaproxy> process;
  std::optional<haproxy::Reporter> reporter;
  std::optional<HealthFlag> health;
  std::optional<FloatingAddress> floating;
};

[[noreturn]] void Run(int argc, char** argv) {
  bridge::Invocation invocation(argc, argv);
  flags::FlagSet flags(Describe());
  HaproxyFlags values;
  options::LoggingFlags logging;
  values.AddTo(&flags);
  logging.AddTo(&flags);
  flags.AddConfigFlags();
  invocation.Load(Describe(), &flags);
  const std::string program = std::filesystem::absolute(
      bridge::ValueOrFail(kName, FindTool(values.program()),
                          "install the package haproxy, or set --haproxy"));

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

  const std::string saved = PrepareWorkDir(environment.disk(), values);
  haproxy::Updater updater(loop, *parts.process, values.settings());
  updater.RestoreHolders(saved);
  updater.clients = values.clients(saved);
  LOG_IF(WARNING, updater.clients.passes_headers)
      << "any client can forge X-Forwarded-For; set --trusted_proxies";
  haproxy::ClusterUnion clusters(saved);
  const bridge::MetricsPort metrics(
      kName, environment, values.bridge(), marathon,
      [&](auto& out) { AddMetrics(updater, old, out); });
  updater.on_problems = [&](const auto&, const auto& problems) {
    parts.reporter->Update(marathon.watcher()->services(), problems);
  };
  haproxy::CertificateCopy certificates(
      environment, MakeCertificateDirectory(values),
      std::bind_front(&haproxy::Updater::SetCertificates, &updater));
  haproxy::Watcher* watcher = nullptr;
  parts.process->Start(WithoutServices(values, saved), [&] {
    parts.systemd->Ready();
    watcher = &FollowClusters(marathon, old, clusters, updater,
                              [&] { certificates.Update(*watcher); });
    parts.Announce(loop, environment, values, *watcher);
  });
  environment.Run();
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) { quorate::prod::Run(argc, argv); }
