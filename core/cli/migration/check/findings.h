// The results of checking an export.

#ifndef QUORATE_CORE_CLI_MIGRATION_CHECK_FINDINGS_H_
#define QUORATE_CORE_CLI_MIGRATION_CHECK_FINDINGS_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace quorate::migration {

// The texts are clauses without a final period. They may quote any bytes.
struct Finding {
  // A finding that does not block the migration is a warning.
  bool blocks = false;
  std::string object;  // "app /shop/db"
  std::string reason;
  std::string remedy;
};

class Findings {
 public:
  void Block(std::string object, std::string reason, std::string remedy) {
    list_.push_back(
        {true, std::move(object), std::move(reason), std::move(remedy)});
  }
  void Warn(std::string object, std::string reason, std::string remedy) {
    list_.push_back(
        {false, std::move(object), std::move(reason), std::move(remedy)});
  }
  std::vector<Finding> Take() { return std::move(list_); }

 private:
  std::vector<Finding> list_;
};

struct FlagVerdict {
  enum class Kind { kAccepted, kIgnored, kUnknown, kRefused };
  Kind kind = Kind::kAccepted;
  std::string reason = {};  // For kRefused.
};

// Tells what Quorate's master or agent would do with a flag.
using FlagJudge = std::function<FlagVerdict(
    bool of_agent, const std::string& name, const std::string& value)>;

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_CHECK_FINDINGS_H_
