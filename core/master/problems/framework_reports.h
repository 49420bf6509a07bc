// Asks Marathon and Chronos for their problems, and holds their answers.

#ifndef QUORATE_CORE_MASTER_PROBLEMS_FRAMEWORK_REPORTS_H_
#define QUORATE_CORE_MASTER_PROBLEMS_FRAMEWORK_REPORTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/master/state/context.h"
#include "core/protocol/problems/problems.pb.h"
#include "core/protocol/problems/report.h"

namespace quorate::master {

class FrameworkReports {
 public:
  struct Survey {
    std::vector<problems::Entry> found;
    // The frameworks whose problems are not all known, and a sentence for each.
    std::set<std::string> silent;
    std::vector<std::string> unknown;
    // This many of them are the original Marathon or Chronos, which never
    // answer.
    int original = 0;
  };
  // The addresses of the instances, by the name of their program.
  using Addresses = std::map<std::string, std::set<std::string>>;

  explicit FrameworkReports(Context& context) : context_(context) {}

  // The frameworks also say what uses each of `secrets`.
  void Ask(const std::set<std::string>& secrets);
  // Returns whether `data` is a well-formed report that was asked for.
  bool OnReport(const Framework& framework, const std::string& data);
  // Whether each connected framework has answered the latest question.
  bool AllAnswered() const;

  Survey Collect() const;
  // `secret` was in the latest question.
  problems::SecretSearch UsersOf(const std::string& secret) const;
  Addresses addresses() const;

 private:
  struct Source {
    problems::Report report;
    bool current = false;  // The report is from the present subscription.
    std::optional<io::Instant> awaited_since;
  };

  Context& context_;
  uint64_t rounds_ = 0;
  std::string question_;
  std::map<std::string, Source> sources_;  // By framework id.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_PROBLEMS_FRAMEWORK_REPORTS_H_
