#include "core/network/haproxy/problems.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace quorate::haproxy {
namespace {

constexpr std::pair<Cause, const char*> kCauseCodes[] = {
    {Cause::kPortTaken, "port-taken"},
    {Cause::kNoHttpPort, "no-http-port"},
    {Cause::kNoHttps, "no-https"},
    {Cause::kReloadFailed, "reload-failed"}};

}  // namespace

const char* CodeOf(Cause cause) {
  for (const auto& [each, code] : kCauseCodes) {
    if (each == cause) return code;
  }
  return "other";
}

Cause ReportedCause(absl::string_view code) {
  for (const auto& [cause, each] : kCauseCodes) {
    if (each == code) return cause;
  }
  return Cause::kOther;
}

bool BreaksRoute(Cause cause) {
  return cause == Cause::kNoHttps || cause == Cause::kReloadFailed;
}

std::string Escaped(absl::string_view text) {
  constexpr size_t kMaxBytes = 200;
  return absl::StrCat(absl::CHexEscape(text.substr(0, kMaxBytes)),
                      text.size() > kMaxBytes ? "..." : "");
}

std::string DescribePort(absl::string_view id, size_t index) {
  return absl::StrCat("port ", index, " of ", Escaped(id));
}

std::string NotServing(absl::string_view id, size_t index,
                       absl::string_view reason) {
  return absl::StrCat("not serving ", DescribePort(id, index), ": ", reason);
}

std::string AsSentence(absl::string_view line) {
  return absl::StrCat("The load balancer is ", line, ".");
}

}  // namespace quorate::haproxy
