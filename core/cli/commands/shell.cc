#include "core/cli/commands/shell.h"

#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cli/commands/user_paths.h"

namespace quorate::cli::commands {

std::optional<std::string> Shell::PromptForSecret() {
  if (!terminal().IsTerminal(io::kStdin)) return std::nullopt;
  return ReadSecret();
}

// Some CI systems provide a terminal at which nobody sits.
bool Shell::IsInteractive() {
  return terminal().IsInForeground() && !host().Variable("CI");
}

size_t Shell::Columns(int fd) {
  constexpr size_t kAssumed = 100;
  const std::optional<io::WindowSize> size = terminal().SizeOf(fd);
  if (!size || host().Variable("CI")) return 0;
  return size->columns > 0 ? size->columns : kAssumed;
}

std::optional<bool> Shell::Confirm(absl::string_view question) {
  if (!IsInteractive()) return std::nullopt;
  const std::string answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(
      terminal()
          .Ask(absl::StrCat(question, " [y/N] "), std::chrono::minutes(2))
          .value_or("")));
  return answer == "y" || answer == "yes";
}

absl::StatusOr<std::string> Shell::Authorization(
    const std::optional<std::string>& credential) {
  return ClientAuthorization(host(), credential);
}

}  // namespace quorate::cli::commands
