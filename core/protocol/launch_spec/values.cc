#include "core/protocol/launch_spec/values.h"

#include <arpa/inet.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::launch_spec {
namespace {

constexpr std::pair<const char*, int> kSignals[] = {
    {"ABRT", SIGABRT}, {"ALRM", SIGALRM},     {"BUS", SIGBUS},
    {"CHLD", SIGCHLD}, {"CONT", SIGCONT},     {"FPE", SIGFPE},
    {"HUP", SIGHUP},   {"ILL", SIGILL},       {"INT", SIGINT},
    {"IO", SIGIO},     {"KILL", SIGKILL},     {"PIPE", SIGPIPE},
    {"PROF", SIGPROF}, {"PWR", SIGPWR},       {"QUIT", SIGQUIT},
    {"SEGV", SIGSEGV}, {"STOP", SIGSTOP},     {"SYS", SIGSYS},
    {"TERM", SIGTERM}, {"TRAP", SIGTRAP},     {"TSTP", SIGTSTP},
    {"TTIN", SIGTTIN}, {"TTOU", SIGTTOU},     {"URG", SIGURG},
    {"USR1", SIGUSR1}, {"USR2", SIGUSR2},     {"WINCH", SIGWINCH},
    {"XCPU", SIGXCPU}, {"VTALRM", SIGVTALRM}, {"XFSZ", SIGXFSZ},
};

// Docker numbers the real-time signals as glibc does, whatever the image uses.
constexpr int kFirstRealTimeSignal = 34;
constexpr int kLastRealTimeSignal = 64;

}  // namespace

std::optional<uint64_t> ParseDockerSize(absl::string_view text, int base) {
  const std::string lower = absl::AsciiStrToLower(text);
  absl::string_view number = lower;
  if (absl::ConsumeSuffix(&number, "b")) absl::ConsumeSuffix(&number, "i");
  const size_t unit = number.empty()
                          ? number.npos
                          : absl::string_view("kmgt").find(number.back());
  if (unit != number.npos) number.remove_suffix(1);
  double count = 0;
  if (!absl::SimpleAtod(number, &count)) return std::nullopt;
  for (size_t i = 0; unit != number.npos && i <= unit; ++i) count *= base;
  if (!(count >= 1 && count < 1e18)) return std::nullopt;
  return static_cast<uint64_t>(count);
}

std::optional<int> ParseSignal(absl::string_view text) {
  int number = 0;
  if (absl::SimpleAtoi(text, &number)) {
    if (number < 1 || number > kLastRealTimeSignal) return std::nullopt;
    return number;
  }
  const std::string upper = absl::AsciiStrToUpper(text);
  absl::string_view name = absl::StripPrefix(upper, "SIG");
  for (const auto& [known, signal] : kSignals) {
    if (name == known) return signal;
  }
  const bool from_first = absl::ConsumePrefix(&name, "RTMIN");
  if (!from_first && !absl::ConsumePrefix(&name, "RTMAX")) return std::nullopt;
  uint32_t offset = 0;
  if (!name.empty() && !(absl::ConsumePrefix(&name, from_first ? "+" : "-") &&
                         absl::SimpleAtoi(name, &offset))) {
    return std::nullopt;
  }
  if (offset > kLastRealTimeSignal - kFirstRealTimeSignal) return std::nullopt;
  return from_first ? kFirstRealTimeSignal + offset
                    : kLastRealTimeSignal - offset;
}

bool IsWord(absl::string_view text) {
  return !text.empty() && std::ranges::all_of(text, absl::ascii_isgraph);
}

bool IsIpAddress(const std::string& text) {
  in6_addr address;
  return IsWord(text) && (inet_pton(AF_INET, text.c_str(), &address) == 1 ||
                          inet_pton(AF_INET6, text.c_str(), &address) == 1);
}

absl::StatusOr<std::string> NormalizePath(absl::string_view path) {
  if (path.find('\0') != path.npos) {
    return absl::InvalidArgumentError("a path must not contain a NUL byte");
  }
  std::vector<absl::string_view> parts;
  for (absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part == ".") continue;
    if (part != "..") {
      parts.push_back(part);
    } else if (!parts.empty()) {
      parts.pop_back();
    } else {
      return absl::InvalidArgumentError(
          absl::StrCat("'", path, "' leaves its directory through '..'"));
    }
  }
  return absl::StrCat(absl::StartsWith(path, "/") ? "/" : "",
                      absl::StrJoin(parts, "/"));
}

}  // namespace quorate::launch_spec
