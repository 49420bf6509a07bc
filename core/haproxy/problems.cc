#include "core/haproxy/problems.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::haproxy {
namespace {

constexpr std::pair<Cause, const char*> kCauseCodes[] = {
    {Cause::kPortTaken, "port-taken"},
    {Cause::kNoHttpPort, "no-http-port"},
    {Cause::kNoHttps, "no-https"},
    {Cause::kReloadFailed, "reload-failed"}};

Cause CauseInOlderRelease(absl::string_view sentence) {
  if (!absl::ConsumePrefix(&sentence, "The load balancer is not "))
    return Cause::kOther;
  if (absl::StartsWith(sentence, "applying the labels "))
    return Cause::kReloadFailed;
  if (absl::StartsWith(sentence, "serving the virtual hosts "))
    return absl::StrContains(sentence, "without --http_port")
               ? Cause::kNoHttpPort
               : Cause::kNoHttps;
  return absl::StrContains(sentence, "; free that port") ? Cause::kPortTaken
                                                         : Cause::kOther;
}

}  // namespace

const char* CodeOf(Cause cause) {
  for (const auto& [each, code] : kCauseCodes) {
    if (each == cause) return code;
  }
  return "other";
}

Cause ReportedCause(absl::string_view code, absl::string_view sentence) {
  for (const auto& [cause, each] : kCauseCodes) {
    if (each == code) return cause;
  }
  return code.empty() ? CauseInOlderRelease(sentence) : Cause::kOther;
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

// These three remain only for programs that were written against release 3.3.
std::map<std::string, std::vector<std::string>> AsSentences(
    const Problems& problems, size_t limit) {
  std::map<std::string, std::vector<std::string>> sentences;
  for (const auto& [id, of_app] : problems) {
    std::vector<std::string> lines(of_app.begin(), of_app.end());
    std::ranges::stable_partition(lines, [](const std::string& line) {
      return line.starts_with("not ");
    });
    lines.resize(std::min(lines.size(), limit));
    for (const std::string& line : lines) {
      sentences[id].push_back(AsSentence(line));
    }
  }
  return sentences;
}

bool LeavesUnserved(absl::string_view sentence) {
  return absl::StartsWith(sentence, "The load balancer is not serving ") &&
         !absl::StrContains(sentence, " unless it runs with ") &&
         !absl::StrContains(sentence, ": it has no TCP port");
}

bool FailsDeployment(absl::string_view sentence) {
  return BreaksRoute(CauseInOlderRelease(sentence));
}

}  // namespace quorate::haproxy
