#include "prod/cmd/haproxy/managed_haproxy.h"

#include <fcntl.h>
#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/error_delay.h"
#include "core/network/haproxy/health.h"
#include "core/network/haproxy/route_map.h"
#include "io/status_macros.h"
#include "prod/cmd/haproxy/ipv6_binds.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kPollInterval = std::chrono::milliseconds(10);
constexpr io::Duration kLoadTimeout = std::chrono::seconds(60);
constexpr io::Duration kCheckTimeout = std::chrono::seconds(30);
constexpr io::Duration kStopTimeout = std::chrono::seconds(5);
constexpr size_t kCommandLineBytes = 4096;
constexpr std::string_view kListen = "listen ";

// The address of a configuration's `bind` line. No value for any other line.
std::optional<io::Endpoint> BoundAddress(absl::string_view line) {
  if (!absl::ConsumePrefix(&line, "  bind ")) return std::nullopt;
  const auto address = io::ParseEndpoint(line.substr(0, line.find(' ')));
  return address.ok() ? std::optional(*address) : std::nullopt;
}

// Each command's output ends with an empty line, and only `add server` prints
// anything else when it succeeds.
absl::Status CheckOutput(absl::string_view output, int commands) {
  for (absl::string_view line : absl::StrSplit(output, '\n')) {
    if (line.empty()) {
      --commands;
    } else if (line != "New server registered.") {
      return absl::UnavailableError(absl::StrCat("HAProxy answered: ", line));
    }
  }
  return commands < 0 ? absl::OkStatus()
                      : absl::UnavailableError("HAProxy's answer is cut off");
}

// The first complaint of `haproxy -c`, without the process id and the position
// in a file that users never see.
absl::Status FirstAlert(const ToolResult& result) {
  if (result.status.ok()) return result.status;
  for (absl::string_view line : absl::StrSplit(result.errors, '\n')) {
    if (!absl::StartsWith(line, "[ALERT]")) continue;
    for (const absl::string_view mark : {" : config : ", "] : "}) {
      const size_t at = line.find(mark);
      if (at != line.npos) line.remove_prefix(at + mark.size());
    }
    return absl::InvalidArgumentError(absl::StripSuffix(line, "."));
  }
  return absl::InvalidArgumentError(result.status.message());
}

}  // namespace

ManagedHaproxy::ManagedHaproxy(EventLoop* loop, io::Environment& environment,
                               std::string program, const std::string& work_dir)
    : loop_(loop),
      environment_(environment),
      program_(std::move(program)),
      work_dir_(work_dir),
      config_path_(work_dir + "/haproxy.cfg"),
      pid_path_(work_dir + "/haproxy.pid"),
      directory_(open(work_dir.c_str(), O_PATH | O_CLOEXEC)),
      socket_path_(
          absl::StrCat("/proc/self/fd/", directory_.get(), "/master.sock")),
      tools_(loop),
      work_queue_(environment.NewWorkQueue("haproxy files")) {}

void ManagedHaproxy::Start(std::string fallback,
                           std::function<void()> on_ready) {
  fallback_ = std::move(fallback);
  on_ready_ = std::move(on_ready);
  absl::StatusOr<std::string> saved =
      environment_.disk().ReadFile(config_path_);
  if (saved.ok()) {
    saved_ = *std::move(saved);
  } else if (!absl::IsNotFound(saved.status())) {
    return Fail(saved.status());
  }
  // Checks need these files too, and an earlier release's HAProxy has none.
  route_map_ = haproxy::RouteMapFileOf(saved_);
  for (const auto& [name, text] :
       {std::pair(haproxy::kRouteMapFile, *route_map_),
        {haproxy::kErrorDelayFile, haproxy::kErrorDelayScript}}) {
    const std::string path = absl::StrCat(work_dir_, "/", name);
    const absl::StatusOr<std::string> found =
        environment_.disk().ReadFile(path);
    if (found.ok() && *found == text) continue;
    const absl::Status written =
        environment_.disk().WriteFileDurably(path, text);
    if (!written.ok()) return Fail(written);
  }
  auto adopted = MasterProcess::Adopt(loop_, environment_.disk(), pid_path_,
                                      [this] { OnExit(); });
  if (absl::IsNotFound(adopted.status())) {
    fallback_ = WithUsableIpv6(fallback_, "");
    return SpawnWith(saved_.empty() ? fallback_
                                    : WithUsableIpv6(UsablePartOfSaved(), ""));
  }
  if (!adopted.ok()) return Fail(adopted.status());
  SetLoaded(saved_);
  master_ = *std::move(adopted);
  LOG(INFO) << "adopting the running HAProxy, pid " << master_->pid();
  AwaitReady();
}

// A `listen` section without its address becomes a `backend`, so that the
// virtual hosts that refer to it stay valid. A separate frontend only loses its
// address.
std::string ManagedHaproxy::UsablePartOfSaved() {
  std::vector<std::string> lines;
  bool dropped = false;
  for (absl::string_view line : absl::StrSplit(saved_, '\n')) {
    if (std::exchange(dropped, false) &&
        absl::StartsWith(line, haproxy::kIpv6Bind))
      continue;
    const std::optional<io::Endpoint> address = BoundAddress(line);
    const bool is_service = address && !lines.empty() &&
                            (lines.back().starts_with(kListen) ||
                             lines.back().ends_with(haproxy::kFrontendSuffix));
    const absl::Status usable =
        is_service ? CanListen(*address) : absl::OkStatus();
    if (usable.ok()) {
      lines.emplace_back(line);
      continue;
    }
    dropped = true;
    LOG(WARNING) << "not serving " << address->ToString()
                 << " of the saved configuration: " << usable.message();
    if (lines.back().starts_with(kListen)) {
      lines.back().replace(0, kListen.size(), "backend ");
    }
  }
  return absl::StrJoin(lines, "\n");
}

void ManagedHaproxy::SpawnWith(std::string config) {
  SetLoaded(std::move(config));
  const absl::Status written = WriteNow(loaded_);
  written.ok() ? Spawn() : Fail(written);
}

void ManagedHaproxy::Spawn() {
  constexpr std::chrono::seconds kFirstVerdict(10);
  const std::string starting =
      absl::StrCat(haproxy::kStartingUntil, "=",
                   (loop_->WallNow() + kFirstVerdict).time_since_epoch() /
                       std::chrono::seconds(1));
  auto spawned =
      MasterProcess::Spawn(loop_, environment_.disk(), pid_path_, work_dir_,
                           {"/usr/bin/env", starting, program_, "-W", "-S",
                            "unix@master.sock,mode,600", "-f", config_path_},
                           [this] { OnExit(); });
  if (!spawned.ok()) return Fail(spawned.status());
  master_ = *std::move(spawned);
  LOG(INFO) << "started HAProxy, pid " << master_->pid();
  AwaitReady();
}

void ManagedHaproxy::AwaitReady() {
  AwaitReloads(0, loop_->Now() + kLoadTimeout, [this](const auto& counts) {
    if (!counts.ok()) return Fail(counts.status());
    std::exchange(on_ready_, nullptr)();
  });
}

void ManagedHaproxy::Stop() {
  if (std::exchange(stopping_, true)) return;
  if (!master_) return OnExit();
  master_->Signal(SIGUSR1);
  hard_stop_ =
      loop_->RunAfter(kStopTimeout, [this] { master_->Signal(SIGTERM); });
}

void ManagedHaproxy::OnExit() {
  master_.reset();
  job_.reset();
  poll_.Cancel();
  if (stopping_) return environment_.Exit(io::kExitOk, "stopped by a signal");
  if (on_ready_ && loaded_ != fallback_) {
    // For example, a certificate that it names may have been removed.
    LOG(WARNING) << "HAProxy did not start with the saved configuration; "
                 << "starting it without services until Marathon answers";
    return SpawnWith(fallback_);
  }
  Fail(absl::UnavailableError(
      on_ready_ ? "HAProxy did not start; see its messages above, and check "
                  "--http_port, --https_port, --stats_port and --ssl_certs"
                : "HAProxy has exited; restart marathon-haproxy to start it"));
}

void ManagedHaproxy::Fail(const absl::Status& status) {
  // After a failed start, the next one tries the whole saved configuration.
  if (on_ready_ && !saved_.empty() && loaded_ != saved_) {
    const absl::Status restored = WriteNow(saved_);
    LOG_IF(ERROR, !restored.ok())
        << "failed to restore HAProxy's configuration: " << restored.message();
  }
  const auto exit = [this, status] {
    environment_.Exit(io::kExitFailure, status.message());
  };
  on_ready_ && !master_ && on_failed_start ? on_failed_start(exit) : exit();
}

// A reload that cannot bind one port fails as a whole, and HAProxy pauses the
// other ports while it tries. Its check of a file does not notice that.
absl::Status ManagedHaproxy::CanListen(const io::Endpoint& address) {
  if (check_reserved) RETURN_IF_ERROR(check_reserved(address));
  io::Endpoint probe = address;
  if (const auto bound = ports_.find(address.port); bound != ports_.end()) {
    if (bound->second.contains(address.ip)) return absl::OkStatus();
    // HAProxy itself has the port, so only the new IP address can be tested.
    probe.port = 0;
  }
  return environment_.network()
      .Listen(probe, [](std::unique_ptr<io::Connection>) {})
      .status();
}

void ManagedHaproxy::SetLoaded(std::string config) {
  loaded_ = std::move(config);
  ports_.clear();
  for (absl::string_view line : absl::StrSplit(loaded_, '\n')) {
    if (const auto address = BoundAddress(line)) {
      ports_[address->port].insert(address->ip);
    }
  }
}

// After a crash between the two files, Start copies the map again.
absl::Status ManagedHaproxy::WriteNow(const std::string& config) {
  io::Disk& disk = environment_.disk();
  std::string route_map = haproxy::RouteMapFileOf(config);
  if (route_map != route_map_) {
    route_map_.reset();
    RETURN_IF_ERROR(disk.WriteFileDurably(
        absl::StrCat(work_dir_, "/", haproxy::kRouteMapFile), route_map));
    route_map_ = std::move(route_map);
  }
  return disk.WriteFileDurably(config_path_, config);
}

void ManagedHaproxy::Write(std::string config, Done done) {
  const auto status = std::make_shared<absl::Status>();
  work_queue_->Run([this, config = std::move(config),
                    status] { *status = WriteNow(config); },
                   [status, done = std::move(done)] { done(*status); });
}

void ManagedHaproxy::Save(std::string config) {
  config = WithLoadedIpv6(config, loaded_);
  loaded_ = config;
  Write(std::move(config), [](const absl::Status& status) {
    LOG_IF(ERROR, !status.ok())
        << "failed to save HAProxy's configuration: " << status.message();
  });
}

bool ManagedHaproxy::OverlapsLoaded(const io::Endpoint& address) const {
  constexpr char kAllAddresses[] = "0.0.0.0";
  const auto bound = ports_.find(address.port);
  return bound != ports_.end() && !bound->second.contains(address.ip) &&
         (address.ip == kAllAddresses || bound->second.contains(kAllAddresses));
}

void ManagedHaproxy::AwaitFree(const std::vector<io::Endpoint>& addresses,
                               io::Instant deadline,
                               const std::function<void()>& done) {
  if (loop_->Now() >= deadline ||
      std::ranges::all_of(addresses, [this](const io::Endpoint& each) {
        return CanListen(each).ok();
      }))
    return done();
  poll_ = loop_->RunAfter(kPollInterval,
                          [=, this] { AwaitFree(addresses, deadline, done); });
}

// When the old worker's socket is in the way of a new one, HAProxy has that
// worker shut down all its listeners. The new worker shares them, so every port
// would stay closed after a reload that reports success. A port that changes
// between one address and all is therefore released by a reload of its own.
void ManagedHaproxy::Load(std::string config, Done done) {
  std::vector<absl::string_view> lines = absl::StrSplit(config, '\n');
  std::vector<io::Endpoint> moving;
  std::erase_if(lines, [&](absl::string_view line) {
    const std::optional<io::Endpoint> address = BoundAddress(line);
    if (!address || !OverlapsLoaded(*address)) return false;
    moving.push_back(*address);
    return true;
  });
  if (moving.empty()) return LoadAtOnce(std::move(config), std::move(done));
  const Done on_loaded = [done](const absl::Status& status) {
    // The previous configuration no longer runs.
    done(status.ok() ? status : absl::UnavailableError(status.message()));
  };
  LoadAtOnce(absl::StrJoin(lines, "\n"), [=, this](const absl::Status& status) {
    // The check refuses a configuration without any listener.
    if (absl::IsInvalidArgument(status)) return LoadAtOnce(config, done);
    if (!status.ok()) return done(status);
    AwaitFree(moving, loop_->Now() + kStopTimeout,
              [=, this] { LoadAtOnce(config, on_loaded); });
  });
}

// The check reads the map of the previous configuration, but any map is valid.
ToolCall ManagedHaproxy::CheckOf(const std::string& config) const {
  return {.arguments = {program_, "-C", work_dir_, "-c", "-f", "/dev/stdin"},
          .input = config};
}

void ManagedHaproxy::LoadAtOnce(std::string config, Done done) {
  config = WithUsableIpv6(config, loaded_);
  const ToolCall check = CheckOf(config);
  job_ = tools_.Run(check, [this, config = std::move(config),
                            done = std::move(done)](const ToolResult& result) {
    if (!result.status.ok()) {
      return done(absl::InvalidArgumentError(result.status.message()));
    }
    Write(config, [=, this](const absl::Status& status) {
      if (status.ok()) return Reload(config, done);
      done(absl::InvalidArgumentError(status.message()));
    });
  });
}

// A template can name a host, which HAProxy then tries to resolve.
void ManagedHaproxy::Check(const std::string& config, const Done& done) {
  check_timeout_ = loop_->RunAfter(kCheckTimeout, [this, done] {
    check_.reset();
    done(absl::DeadlineExceededError("the check did not end within 30 s"));
  });
  check_ = tools_.Run(CheckOf(config), [this, done](const ToolResult& result) {
    check_timeout_.Cancel();
    done(FirstAlert(result));
  });
}

// A signal sent during a reload may be lost, so this uses the master CLI, and
// counts the reloads to learn the outcome.
void ManagedHaproxy::Reload(const std::string& config, const Done& done) {
  const io::Instant deadline = loop_->Now() + kLoadTimeout;
  const OnCounts on_reloaded = [=, this](const auto& counts) {
    ++changes_;
    if (!counts.ok()) return done(counts.status());
    if (counts->failed > 0) {
      Save(loaded_);
      return done(absl::InvalidArgumentError("see HAProxy's messages above"));
    }
    SetLoaded(config);
    done(absl::OkStatus());
  };
  AwaitReloads(0, deadline, [=, this](const auto& before) {
    if (!before.ok()) return done(before.status());
    job_ =
        CallMasterCli(loop_, socket_path_, "reload",
                      [=, this, next = before->total + 1](const auto& output) {
                        if (!output.ok()) return done(output.status());
                        AwaitReloads(next, deadline, on_reloaded);
                      });
  });
}

void ManagedHaproxy::AwaitReloads(int reloads, io::Instant deadline,
                                  const OnCounts& done) {
  job_ = CallMasterCli(
      loop_, socket_path_, "show proc", [=, this](const auto& output) {
        const absl::StatusOr<ReloadCounts> counts =
            output.ok() ? ParseReloadCounts(*output) : output.status();
        if (counts.ok() && counts->total >= reloads) return done(counts);
        if (loop_->Now() >= deadline) {
          return done(absl::DeadlineExceededError(
              absl::StrCat("HAProxy has not loaded its configuration within a "
                           "minute. ",
                           counts.status().message())));
        }
        poll_ = loop_->RunAfter(kPollInterval, [=, this] {
          AwaitReloads(reloads, deadline, done);
        });
      });
}

void ManagedHaproxy::Execute(std::vector<std::string> commands, Done done) {
  commands_.assign(commands.begin(), commands.end());
  SendCommands(done);
}

// "@1" is the newest worker. A worker's own socket is shared with its
// predecessor for a moment after a reload, so it could reach the wrong one.
void ManagedHaproxy::SendCommands(const Done& done) {
  std::string line;
  int count = 0;
  for (; !commands_.empty() && line.size() < kCommandLineBytes; ++count) {
    absl::StrAppend(&line, count > 0 ? ";" : "", "@1 ", commands_.front());
    commands_.pop_front();
  }
  job_ =
      CallMasterCli(loop_, socket_path_, line, [=, this](const auto& output) {
        ++changes_;
        const absl::Status status =
            output.ok() ? CheckOutput(*output, count) : output.status();
        if (!status.ok() || commands_.empty()) return done(status);
        SendCommands(done);
      });
}

}  // namespace quorate::prod
