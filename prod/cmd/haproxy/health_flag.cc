#include "prod/cmd/haproxy/health_flag.h"

#include <glog/logging.h>

#include <chrono>
#include <fstream>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/haproxy/health.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kHealthPause = std::chrono::milliseconds(500);
// This limits the listing of servers to 200 kB a second.
constexpr io::Duration kHealthPausePerByte = std::chrono::microseconds(5);
constexpr io::Duration kTimeToNotice = std::chrono::seconds(10);
constexpr io::Duration kSweepPause = std::chrono::seconds(10);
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
      loop_, socket_,
      absl::StrCat("experimental-mode on;", verdict, "@1 get var ",
                   haproxy::kProbedVariable, ";@1 show servers state"),
      [this](const absl::StatusOr<std::string>& result) {
        const std::string output = result.value_or("");
        io::Duration pause =
            kHealthPause + kHealthPausePerByte * std::ssize(output);
        probed_ |= absl::StrContains(output, "value=<1>");
        const bool fit = haproxy::CanServe(output, follows_marathon_(),
                                           fit_.value_or(false));
        if (absl::StrContains(output, "# be_id") && fit != fit_) {
          fit_ = fit;
          pause = io::Duration::zero();
          LOG(INFO) << haproxy::kHealthPath << " answers " << (fit ? 200 : 503);
        }
        EndDeadSessions(output);
        poll_ = loop_->RunAfter(pause, [this] { Poll(); });
      });
}

void HealthFlag::EndDeadSessions(const std::string& servers) {
  if (servers.empty() || loop_->Now() < next_sweep_) return;
  next_sweep_ = loop_->Now() + kSweepPause;
  std::ostringstream sockets;
  sockets << std::ifstream("/proc/self/net/tcp").rdbuf();
  LOG_IF(WARNING, !sockets) << "cannot read /proc/self/net/tcp, so requests to "
                               "dead hosts wait for their timeout";
  std::string commands;
  for (const auto& server : haproxy::DeadServers(servers, sockets.str())) {
    if (commands.size() > kSweepCommandBytes) break;
    LOG(WARNING) << "ending the sessions of " << server
                 << ", whose host does not answer";
    absl::StrAppend(&commands, commands.empty() ? "" : ";",
                    "@1 shutdown sessions server ", server);
  }
  if (commands.empty()) return;
  sweep_ = CallMasterCli(loop_, socket_, commands, [](const auto& result) {
    LOG_IF(WARNING, !result.ok())
        << "cannot end those sessions yet: " << result.status();
  });
}

void HealthFlag::Withdraw(const std::function<void()>& done) {
  if (std::exchange(withdrawn_, true) || !probed_) return done();
  LOG(INFO) << "serving for another 10 s while " << haproxy::kHealthPath
            << " answers 503";
  Poll();
  notice_ = loop_->RunAfter(kTimeToNotice, done);
}

}  // namespace quorate::prod
