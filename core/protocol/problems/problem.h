// One entry of the cluster's list of problems, as a check finds it. A check
// says only what is wrong now. The leading master keeps the times, and tells
// the webhooks.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_PROBLEM_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_PROBLEM_H_

#include <string>

#include "io/clock.h"

namespace quorate::problems {

enum class Severity {
  kWarning,
  kCritical,  // Something does not serve.
};

struct Problem {
  std::string id() const {
    return kind + ":" + subject + (part.empty() ? "" : ":" + part);
  }

  std::string kind;     // "app_down". Each kind has one severity.
  std::string subject;  // "app:/shop/db", "host:host3" or "cluster".
  Severity severity = Severity::kWarning;
  // These two are printed as "SUMMARY; REMEDY".
  std::string summary;
  std::string remedy;
  // Tells apart the problems of one kind and subject.
  std::string part = {};
  // The app, job or volume whose team sees the problem.
  std::string owner = {};
  // The name or address of the host whose failure would explain the problem.
  std::string host = {};
  // The condition is normal, and is not listed, until it has lasted this long.
  io::Duration grace{};
  // Who has told the framework of it. The problem stays while that reporter is
  // among Findings::silent.
  std::string reporter = {};
};

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_PROBLEM_H_
