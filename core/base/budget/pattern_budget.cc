#include "core/base/budget/pattern_budget.h"

#include <cstddef>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "re2/re2.h"

namespace quorate {
namespace {

constexpr size_t kMaxPatternBytes = 16 << 10;
constexpr int64_t kUnicodeClassCost = 200;
// RE2 gives up at this size, which is about 43,000 instructions.
constexpr int64_t kMaxCompiledPatternBytes = 512 << 10;
constexpr int64_t kAbandonedPatternCost = 50'000;

// Parsing a Unicode class is slow even if it adds no instruction.
int64_t ParsingCost(const std::string& pattern) {
  int64_t cost = std::ssize(pattern) / 4;
  for (size_t i = 0; i + 1 < pattern.size(); ++i) {
    if (pattern[i] != '\\') continue;
    ++i;
    if (pattern[i] == 'p' || pattern[i] == 'P') cost += kUnicodeClassCost;
  }
  return cost;
}

}  // namespace

absl::Status PatternBudget::Admit(const std::string& pattern) {
  if (pattern.size() > kMaxPatternBytes) {
    return absl::InvalidArgumentError("must have a pattern of at most 16 KiB");
  }
  RETURN_IF_ERROR(Spend(ParsingCost(pattern)));
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMaxCompiledPatternBytes);
  const RE2 compiled(pattern, options);
  if (compiled.ok()) return Spend(compiled.ProgramSize());
  if (compiled.error_code() == RE2::ErrorPatternTooLarge) {
    return Spend(kAbandonedPatternCost);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("is not a valid regular expression in RE2 syntax, which has "
                   "no lookaround or backreferences: ",
                   compiled.error()));
}

absl::Status PatternBudget::Spend(int64_t cost) {
  if (definition_cost_ <= kPerDefinition) request_cost_ += cost;
  definition_cost_ += cost;
  if (definition_cost_ > kPerDefinition) {
    return absl::InvalidArgumentError(
        "makes the patterns of this definition too large, which is about "
        "20,000 RE2 instructions in all; use fewer patterns, smaller repeat "
        "counts, or [a-z] in place of a class such as \\pL");
  }
  if (request_cost_ > kPerRequest) {
    return absl::InvalidArgumentError(
        "makes the patterns of this request too large, which is about 500,000 "
        "RE2 instructions in all; send the definitions in several requests");
  }
  return absl::OkStatus();
}

}  // namespace quorate
