#include "core/coordination/election/crash_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "io/connection_refusal.h"

namespace quorate::election {
namespace {

// A refusal proves nothing if it comes later than this after the break.
constexpr io::Duration kRefusalWindow = std::chrono::seconds(2);
// A dying process may still take a connection, so the first retries are quick.
constexpr io::Duration kShortestRedial = std::chrono::milliseconds(5);
constexpr io::Duration kLongestRedial = std::chrono::seconds(5);

}  // namespace

CrashWatch::CrashWatch(io::Environment& environment,
                       io::Duration session_timeout,
                       std::function<void(int32_t)> on_crash)
    : environment_(environment),
      session_timeout_(session_timeout),
      on_crash_(std::move(on_crash)) {}

void CrashWatch::Update(Candidates candidates, std::optional<int32_t> own) {
  candidates_ = std::move(candidates);
  std::optional<Leader> leader;
  if (own && candidates_.contains(*own)) {
    const auto& [sequence, address] = *candidates_.begin();
    if (address.port != 0 && address != candidates_.at(*own))
      leader = {sequence, address};
  }
  if (std::exchange(leader_, leader) != leader) {
    Stop();
    if (leader) Connect();
  } else if (HasBrokenWithin(session_timeout_) && !shares_address_ &&
             CandidatesAtLeadersAddress() > 1) {
    ReportCrash();
  }
}

void CrashWatch::Connect() {
  connector_ = environment_.network().Connect(
      leader_->address, kRefusalWindow, [this](auto connection) {
        if (connection.ok()) {
          connected_at_ = environment_.clock().Now();
          connection_ = *std::move(connection);
          connection_->Start(this);
        } else if (io::IsConnectionRefused(connection.status()) &&
                   HasBrokenWithin(kRefusalWindow)) {
          ReportCrash();
        } else {
          ConnectLater();
        }
      });
}

void CrashWatch::ConnectLater() {
  retry_ = environment_.clock().RunAfter(retry_delay_, [this] { Connect(); });
  retry_delay_ = std::clamp(2 * retry_delay_, kShortestRedial, kLongestRedial);
}

void CrashWatch::OnBroken() {
  connection_.reset();
  broken_at_ = environment_.clock().Now();
  shares_address_ = CandidatesAtLeadersAddress() > 1;
  if (*broken_at_ - connected_at_ > kLongestRedial) retry_delay_ = {};
  ConnectLater();
}

bool CrashWatch::HasBrokenWithin(io::Duration time) const {
  return broken_at_ && environment_.clock().Now() - *broken_at_ < time;
}

size_t CrashWatch::CandidatesAtLeadersAddress() const {
  return std::ranges::count(candidates_, leader_->address,
                            &Candidates::value_type::second);
}

void CrashWatch::ReportCrash() {
  Stop();
  const io::Instant now = environment_.clock().Now();
  if (reported_at_ && now - *reported_at_ < session_timeout_) return;
  reported_at_ = now;
  on_crash_(leader_->sequence);
}

void CrashWatch::Stop() {
  retry_.Cancel();
  connector_.reset();
  connection_.reset();
  broken_at_.reset();
  retry_delay_ = {};
}

}  // namespace quorate::election
