#ifndef QUORATE_CORE_CHRONOS_JOB_CONSTRAINTS_H_
#define QUORATE_CORE_CHRONOS_JOB_CONSTRAINTS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace re2 {
class RE2;
}

namespace quorate::chronos {

class JobDefinition;

// An agent attribute as text. The host name is the attribute "hostname".
struct AgentAttribute {
  std::string name;
  std::string value;
};

// A job's placement constraints, with their patterns compiled.
class Constraints {
 public:
  static constexpr int kMaxConstraints = 100;

  // InvalidArgument for too many constraints or a pattern that RE2 refuses.
  static absl::StatusOr<Constraints> Compile(const JobDefinition& job);

  // A pattern must match the whole value. An agent that lacks the attribute
  // satisfies UNLIKE and fails EQUALS and LIKE.
  bool Allow(const std::vector<AgentAttribute>& attributes) const;
  // An estimate of the memory of the compiled patterns.
  size_t CompiledBytes() const;

 private:
  struct Rule {
    std::string attribute;
    std::string value;
    std::shared_ptr<const re2::RE2> pattern;  // Null for EQUALS.
    bool negated = false;

    bool Matches(const AgentAttribute& candidate) const;
  };

  std::vector<Rule> rules_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_CONSTRAINTS_H_
