// Keeps the cluster's list of problems on the leading master.
//
// Each round asks the frameworks, runs the master's own checks, and stores what
// is announced together with its messages. The next leader continues from those
// records, "problem/ID".

#ifndef QUORATE_CORE_MASTER_PROBLEMS_PROBLEM_WATCH_H_
#define QUORATE_CORE_MASTER_PROBLEMS_PROBLEM_WATCH_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/master/problems/checks.h"
#include "core/master/problems/framework_reports.h"
#include "core/master/problems/webhooks.h"
#include "core/protocol/problems/tracker.h"

namespace quorate::master {

class ProblemWatch {
 public:
  // `more` runs the checks of the master's other components.
  ProblemWatch(Context& context, std::function<void(ProblemList&)> more);

  // This master has begun to lead.
  void Start();
  bool started() const { return started_; }

  bool OnReport(const Framework& framework, const std::string& data);
  // Calls `done` at the end of a round that begins after this call.
  void Refresh(std::function<void()> done);
  // Asks the frameworks in the next round. `secret` is a valid name.
  void FindUsers(const std::string& secret,
                 std::function<void(const problems::SecretSearch&)> done);

  std::vector<problems::Entry> Listed() const { return tracker_.Listed(); }
  // Says what the list may lack. See FrameworkReports::Survey for `original`.
  const std::vector<std::string>& unknown() const { return unknown_; }
  int original() const { return original_; }
  const FrameworkReports& reports() const { return reports_; }
  Webhooks& webhooks() { return webhooks_; }

 private:
  void BeginRoundAfter(io::Duration delay);
  void BeginRound();
  void EndRound();
  void Announce();

  Context& context_;
  const std::function<void(ProblemList&)> more_;
  problems::Tracker tracker_;
  FrameworkReports reports_{context_};
  Webhooks webhooks_{context_, tracker_};
  std::vector<std::string> unknown_ = {
      "the leading master has not finished its first check"};
  int original_ = 0;
  bool started_ = false;
  bool in_round_ = false;
  bool storing_ = false;
  std::vector<std::function<void()>> after_this_round_;
  std::vector<std::function<void()>> after_next_round_;
  std::set<std::string> secrets_of_next_round_;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_PROBLEMS_PROBLEM_WATCH_H_
