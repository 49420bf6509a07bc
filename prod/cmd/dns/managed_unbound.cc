#include "prod/cmd/dns/managed_unbound.h"

#include <glog/logging.h>

#include <chrono>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kPollInterval = std::chrono::milliseconds(50);
constexpr io::Duration kStartTimeout = std::chrono::seconds(60);
constexpr io::Duration kControlTimeout = std::chrono::seconds(30);
constexpr io::Duration kStopTimeout = std::chrono::seconds(5);

// For a zone without an SOA record, Unbound answers SERVFAIL. That sends a
// client on to its next name server, whereas it would believe NXDOMAIN.
constexpr char kUnknownZone[] = "; Marathon has not answered yet.\n";

}  // namespace

ManagedUnbound::ManagedUnbound(EventLoop* loop, io::Environment& environment,
                               Paths paths, const dns::Settings& settings)
    : loop_(loop),
      environment_(environment),
      paths_(std::move(paths)),
      domain_(settings.domain),
      config_(dns::RenderUnboundConfig(settings)),
      config_path_(paths_.work_dir + "/unbound.conf"),
      zone_path_(paths_.work_dir + "/" + dns::ZoneFileName(settings)),
      pid_path_(paths_.work_dir + "/unbound.pid"),
      tools_(loop),
      work_queue_(environment.NewWorkQueue("zone file")) {}

void ManagedUnbound::Start(std::function<void()> on_ready) {
  on_ready_ = std::move(on_ready);
  FailUnless(AdoptOrSpawn());
}

absl::Status ManagedUnbound::AdoptOrSpawn() {
  io::Disk& disk = environment_.disk();
  const absl::Status zone = disk.ReadFile(zone_path_).status();
  RETURN_IF_ERROR(absl::IsNotFound(zone)
                      ? disk.WriteFileDurably(zone_path_, kUnknownZone)
                      : zone);
  const std::string saved = disk.ReadFile(config_path_).value_or("");
  if (saved.starts_with(config_ + dns::kAgentsSection)) {
    access_ = saved.substr(config_.size());
  } else {
    loaded_access_ = "";
  }
  auto adopted =
      MasterProcess::Adopt(loop_, disk, pid_path_, [this] { OnExit(); });
  if (absl::IsNotFound(adopted.status())) return Spawn();
  if (!adopted.ok()) return adopted.status();
  process_ = *std::move(adopted);
  if (saved == config_ + access_) {
    LOG(INFO) << "adopting the running Unbound, pid " << process_->pid();
    AwaitReady(loop_->Now() + kStartTimeout);
  } else {
    // A reload would not change its addresses.
    LOG(INFO) << "restarting Unbound, because its settings have changed";
    state_ = State::kReplacing;
    Terminate();
  }
  return absl::OkStatus();
}

absl::Status ManagedUnbound::Spawn() {
  state_ = State::kStarting;
  RETURN_IF_ERROR(
      environment_.disk().WriteFileDurably(config_path_, config_ + access_));
  auto spawned = MasterProcess::Spawn(
      loop_, environment_.disk(), pid_path_, paths_.work_dir,
      {paths_.unbound, "-c", "unbound.conf"}, [this] { OnExit(); });
  if (!spawned.ok()) return spawned.status();
  process_ = *std::move(spawned);
  LOG(INFO) << "started Unbound, pid " << process_->pid();
  AwaitReady(loop_->Now() + kStartTimeout);
  return absl::OkStatus();
}

// The reload also completes a Load that a crash of this program has
// interrupted.
void ManagedUnbound::AwaitReady(io::Instant deadline) {
  ReloadZone([this, deadline](const absl::Status& status) {
    if (state_ != State::kStarting) return;
    if (status.ok()) {
      state_ = State::kServing;
      return on_ready_();
    }
    if (loop_->Now() >= deadline) return FailUnless(status);
    poll_ = loop_->RunAfter(kPollInterval,
                            [this, deadline] { AwaitReady(deadline); });
  });
}

void ManagedUnbound::Stop() {
  if (std::exchange(state_, State::kStopping) == State::kStopping) return;
  process_ ? Terminate() : OnExit();
}

void ManagedUnbound::Terminate() {
  process_->Signal(SIGTERM);
  kill_ = loop_->RunAfter(kStopTimeout, [this] { process_->Signal(SIGKILL); });
}

void ManagedUnbound::OnExit() {
  process_.reset();
  kill_.Cancel();
  switch (state_) {
    case State::kReplacing:
      return FailUnless(Spawn());
    case State::kStarting:
      return FailUnless(absl::UnavailableError(absl::StrCat(
          "Unbound did not start; see its messages above. If its address is in "
          "use, change --bind_address, or stop the other server, such as "
          "Debian's unbound.service. If it may not read its files, AppArmor "
          "requires a --work_dir below /var/lib/unbound. If its zone is "
          "damaged, remove ",
          zone_path_)));
    case State::kServing:
      return FailUnless(absl::UnavailableError(
          "Unbound has exited; restart marathon-dns to start it"));
    case State::kStopping:
      return environment_.Exit(io::kExitOk, "stopped by a signal");
  }
}

void ManagedUnbound::FailUnless(const absl::Status& status) {
  if (!status.ok()) environment_.Exit(io::kExitFailure, status.message());
}

void ManagedUnbound::Load(std::string zone, Done done) {
  const auto written = std::make_shared<absl::Status>();
  const bool reconfigures = loaded_access_ != access_;
  if (reconfigures) loaded_access_.reset();
  work_queue_->Run(
      [this, zone = std::move(zone), written, reconfigures,
       config = config_ + access_] {
        *written = environment_.disk().WriteFileDurably(zone_path_, zone);
        if (reconfigures)
          written->Update(
              environment_.disk().WriteFileDurably(config_path_, config));
      },
      [this, written, reconfigures, done = std::move(done)] {
        if (!written->ok()) return done(*written);
        if (!reconfigures) return ReloadZone(done);
        // This also reads the zone. Queries wait in the open sockets meanwhile.
        Control({"reload"}, [this, done](const absl::Status& status) {
          if (status.ok()) loaded_access_ = access_;
          done(status);
        });
      });
}

// Unbound holds the zone's lock while it reads the file, so no query sees a
// part.
void ManagedUnbound::ReloadZone(const Done& done) {
  Control({"auth_zone_reload", domain_}, done);
}

void ManagedUnbound::Control(std::vector<std::string> arguments,
                             const Done& done) {
  arguments.insert(arguments.begin(),
                   {paths_.unbound_control, "-c", "unbound.conf"});
  control_timeout_ = loop_->RunAfter(kControlTimeout, [this, done] {
    control_.reset();
    done(
        absl::DeadlineExceededError("Unbound does not answer unbound-control"));
  });
  control_ = tools_.Run(
      {.arguments = std::move(arguments), .directory = paths_.work_dir},
      [this, done](const ToolResult& result) {
        control_timeout_.Cancel();
        if (result.status.ok()) return done(result.status);
        done(absl::UnavailableError(
            absl::StrCat(result.status.message(), " ",
                         absl::StripAsciiWhitespace(result.output))));
      });
}

}  // namespace quorate::prod
