#include "prod/cmd/haproxy/health_flag.h"

#include <glog/logging.h>

#include <chrono>
#include <fstream>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/haproxy/health.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kHealthPause = std::chrono::milliseconds(500);
// Without servers, only the loss of Marathon or of HAProxy is left to find.
constexpr io::Duration kEmptyHealthPause = std::chrono::seconds(5);
// This limits the listing of servers to 200 kB a second.
constexpr io::Duration kHealthPausePerByte = std::chrono::microseconds(5);
constexpr io::Duration kTimeToNotice = std::chrono::seconds(10);
constexpr io::Duration kSweepPause = std::chrono::seconds(10);
constexpr io::Duration kSweepPauseInSilence = std::chrono::seconds(1);
// Further servers wait for the next sweep.
constexpr size_t kSweepCommandBytes = 8 << 10;

}  // namespace

// A reload clears the variables, so each round sets the verdict of the last
// one. A call that crosses a reload fails, and changes nothing.
void HealthFlag::Poll() {
  poll_.Cancel();
  const std::string verdict =
      !fit_.has_value() && !withdrawn_
          ? ""
          : absl::StrCat("@1 set var ", haproxy::kUnfitVariable, " int(",
                         fit_ == true && !withdrawn_ ? 0 : 1, ");");
  call_ = CallMasterCli(
      loop_, haproxy_.socket_path(),
      absl::StrCat("experimental-mode on;", verdict, "@1 get var ",
                   haproxy::kProbedVariable, ";@1 ",
                   absl::StrJoin(crowding_.NextCommands(), ";@1 "),
                   ";@1 show servers state"),
      [this, changes = haproxy_.changes()](const auto& result) {
        OnListing(result.value_or(""), changes);
      });
}

void HealthFlag::OnListing(const std::string& output, uint64_t changes) {
  io::Duration pause = kHealthPause + kHealthPausePerByte * std::ssize(output);
  probed_ |= absl::StrContains(output, "value=<1>");
  empty_at_.reset();
  if (absl::StrContains(output, "# be_id")) {
    const bool fit = fitness_.Judge(output, follows_marathon_(), loop_->Now());
    if (fit != fit_) {
      fit_ = fit;
      pause = io::Duration::zero();
      LOG(INFO) << haproxy::kHealthPath << " answers " << (fit ? 200 : 503);
    } else if (fit && !withdrawn_ && !haproxy::HasServers(output)) {
      empty_at_ = changes;
    }
  }
  JudgeCrowding(output);
  // Only further polls can end the report.
  if (crowding_state_.full) empty_at_.reset();
  SpareBacklogs(output);
  EndDeadSessions(output);
  PollAfter(pause);
  if (after_listing_) AwaitNotice(std::exchange(after_listing_, nullptr));
}

void HealthFlag::JudgeCrowding(const std::string& output) {
  const haproxy::Crowding::State state = crowding_.Judge(output, loop_->Now());
  const haproxy::Crowding::State before = std::exchange(crowding_state_, state);
  LOG_IF(WARNING, state.crowded && !before.crowded)
      << "HAProxy is near --max_connections, so it will close idle connections "
         "sooner";
  LOG_IF(WARNING, state.full && !before.full)
      << "HAProxy is full, and new clients may wait; raise --max_connections";
  if (state != before) on_crowding(state);
}

// A call that crosses a reload fails, and the next one makes up for it.
void HealthFlag::SpareBacklogs(const std::string& info) {
  if (awaits_backlogs_) return;
  const std::vector<std::string> commands = backlogs_.NextCommands(info);
  if (commands.empty()) return;
  awaits_backlogs_ = true;
  backlog_call_ = CallMasterCli(loop_, haproxy_.socket_path(),
                                "@1 " + absl::StrJoin(commands, ";@1 "),
                                [this](const auto& result) {
                                  awaits_backlogs_ = false;
                                  backlogs_.Judge(result.value_or(""));
                                });
}

void HealthFlag::PollAfter(io::Duration pause) {
  poll_ = loop_->RunAfter(pause, [this] {
    empty_at_ == haproxy_.changes() && follows_marathon_()
        ? PollAfter(kEmptyHealthPause)
        : Poll();
  });
}

void HealthFlag::OnSettled(const haproxy::Config& running) {
  backlogs_.SetConfig(running);
  if (empty_at_ && empty_at_ != haproxy_.changes()) Poll();
}

void HealthFlag::EndDeadSessions(const std::string& servers) {
  if (servers.empty() || loop_->Now() < next_sweep_) return;
  next_sweep_ = loop_->Now() + kSweepPause;
  std::ostringstream sockets;
  sockets << std::ifstream("/proc/self/net/tcp").rdbuf();
  LOG_IF(WARNING, !sockets) << "cannot read /proc/self/net/tcp, so requests to "
                               "dead hosts wait for their timeout";
  if (haproxy::HasSilentServer(servers, sockets.str()))
    next_sweep_ = loop_->Now() + kSweepPauseInSilence;
  std::string commands;
  for (const auto& server : haproxy::DeadServers(servers, sockets.str())) {
    if (commands.size() > kSweepCommandBytes) break;
    LOG(WARNING) << "ending the sessions of " << server
                 << ", whose host does not answer";
    absl::StrAppend(&commands, commands.empty() ? "" : ";",
                    "@1 shutdown sessions server ", server);
  }
  if (commands.empty()) return;
  sweep_ = CallMasterCli(
      loop_, haproxy_.socket_path(), commands, [](const auto& result) {
        LOG_IF(WARNING, !result.ok())
            << "cannot end those sessions yet: " << result.status();
      });
}

void HealthFlag::Withdraw(const std::function<void()>& done) {
  if (std::exchange(withdrawn_, true)) return done();
  // While no listing was taken, a first probe may have gone unnoticed.
  if (probed_ || !empty_at_) {
    AwaitNotice(done);
  } else {
    after_listing_ = done;
  }
  if (probed_ || after_listing_) Poll();
}

void HealthFlag::AwaitNotice(const std::function<void()>& done) {
  if (!probed_) return done();
  LOG(INFO) << "serving for another 10 s while " << haproxy::kHealthPath
            << " answers 503";
  notice_ = loop_->RunAfter(kTimeToNotice, done);
}

}  // namespace quorate::prod
