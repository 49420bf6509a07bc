// Carries out the leader's orders about settings on one host.
//
// New values are on trial until the leader has seen the restarted programs
// work. The host goes back to its old values by itself, because the new ones
// may have taken away the leader. The old values are durable before a trial
// begins, so it also goes back after a crash.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_UPDATER_H_
#define QUORATE_CORE_HOSTS_SETTINGS_UPDATER_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/hosts/settings/daemons.h"
#include "core/hosts/settings/settings.pb.h"
#include "io/environment.h"

namespace quorate::settings {

class Updater {
 public:
  // The programs must work for the first time without a break, within the
  // second.
  static constexpr io::Duration kSteadyTime = std::chrono::seconds(5);
  static constexpr io::Duration kTrialTime = std::chrono::seconds(60);

  // As in hosts::Renewer.
  using Replace = std::function<absl::Status(const std::string& path,
                                             const std::string& text)>;

  // The references outlive the updater.
  Updater(io::Environment& environment, Daemons& daemons,
          const std::string& directory, Replace replace);

  // The messages are a serialized Report and the Order that answers it.
  std::string MakeReport();
  void OnOrder(const std::string& bytes);

 private:
  enum class Phase { kIdle, kBusy, kAwaitingVerdict };
  using Programs = std::set<std::string>;
  using Step = std::function<void(const Program&, const io::Job::Done&)>;

  void Begin(const Order& order);
  absl::Status ReadFiles();
  void OnRead(const absl::Status& read);
  void Check();
  void Try();
  void OnRestarted(const absl::Status& restarted);
  void OnVerdict(std::string obstacle);
  void Keep();
  void Revert(const absl::Status& cause);
  void Finish(const absl::Status& outcome);

  // Stops at the first error.
  void ForEach(Programs programs, const Step& step, const io::Job::Done& done);
  void OnDisk(const std::function<absl::Status()>& work,
              const io::Job::Done& done);
  absl::Status Write(const char* file, const std::string& text);

  io::Environment& environment_;
  Daemons& daemons_;
  const std::string directory_;
  const Replace replace_;

  Phase phase_ = Phase::kIdle;
  Order order_;
  Report report_;
  std::string leaders_hash_;
  std::map<std::string, std::string> files_;  // The work queue's during a read.
  Programs changed_;
  // The RunningFlags that each restarted program had before, and those that
  // all have had since `steady_since_`.
  std::map<std::string, std::string> restarted_;
  std::string steady_flags_;
  std::optional<io::Instant> steady_since_;
  std::string obstacle_;
  io::Timer deadline_;
  // Last, so that it waits for its work before the other members are destroyed.
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::settings

#endif  // QUORATE_CORE_HOSTS_SETTINGS_UPDATER_H_
