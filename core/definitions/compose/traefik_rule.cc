#include "core/definitions/compose/traefik_rule.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

// In the functions below, an empty list is a failure.
using Alternatives = std::vector<HostAndPath>;

constexpr size_t kMaxAlternatives = 50;
constexpr int kMaxParentheses = 8;

Alternatives Matcher(absl::string_view name, absl::string_view arguments) {
  const bool is_host = name == "Host";
  if (!is_host && name != "PathPrefix") return {};
  Alternatives all;
  for (absl::string_view text : absl::StrSplit(arguments, ',')) {
    text = absl::StripAsciiWhitespace(text);
    for (const char* quote : {"`", "\""})
      text = absl::StripSuffix(absl::StripPrefix(text, quote), quote);
    const bool is_plain = std::ranges::all_of(text, [&](char c) {
      return absl::ascii_isalnum(c) ||
             absl::StrContains(is_host ? ".-_" : "/.-_~", c);
    });
    if (text.empty() || text.size() > 253 || !is_plain ||
        !(is_host ? absl::ascii_isalnum(text[0]) : text[0] == '/'))
      return {};
    all.push_back(
        is_host ? HostAndPath{.host = absl::AsciiStrToLower(text)}
                : HostAndPath{.path = std::string(text == "/" ? "" : text)});
  }
  return all;
}

Alternatives Both(const Alternatives& left, const Alternatives& right) {
  if (left.size() * right.size() > kMaxAlternatives) return {};
  Alternatives all;
  for (const HostAndPath& a : left) {
    for (const HostAndPath& b : right) {
      if ((!a.host.empty() && !b.host.empty()) ||
          (!a.path.empty() && !b.path.empty()))
        return {};
      all.push_back({a.host + b.host, a.path + b.path});
    }
  }
  return all;
}

bool TakeToken(absl::string_view& rule, absl::string_view token) {
  rule = absl::StripLeadingAsciiWhitespace(rule);
  return absl::ConsumePrefix(&rule, token);
}

Alternatives ParseDisjunction(absl::string_view& rule, int depth);

Alternatives ParseOperand(absl::string_view& rule, int depth) {
  if (depth < kMaxParentheses && TakeToken(rule, "(")) {
    const Alternatives inner = ParseDisjunction(rule, depth + 1);
    return TakeToken(rule, ")") ? inner : Alternatives();
  }
  const size_t end = rule.find(')');
  if (end == rule.npos) return {};
  const auto [name, arguments] = Cut(rule.substr(0, end), "(");
  rule.remove_prefix(end + 1);
  return Matcher(absl::StripAsciiWhitespace(name), arguments);
}

Alternatives ParseDisjunction(absl::string_view& rule, int depth) {
  Alternatives all;
  do {
    Alternatives term = ParseOperand(rule, depth);
    while (!term.empty() && TakeToken(rule, "&&"))
      term = Both(term, ParseOperand(rule, depth));
    if (term.empty() || all.size() + term.size() > kMaxAlternatives) return {};
    all.insert(all.end(), term.begin(), term.end());
  } while (TakeToken(rule, "||"));
  return all;
}

}  // namespace

std::vector<HostAndPath> ParseTraefikRule(absl::string_view rule) {
  Alternatives all(1);
  if (absl::StrContains(rule, '(')) {
    all = ParseDisjunction(rule, /*depth=*/0);
    if (!rule.empty()) return {};
  } else {
    for (const absl::string_view part : absl::StrSplit(rule, ';')) {
      const auto [name, arguments] = Cut(absl::StripAsciiWhitespace(part), ":");
      all = Both(all, Matcher(name, arguments));
    }
  }
  if (std::ranges::count(all, "", &HostAndPath::host) > 0) return {};
  return all;
}

}  // namespace quorate::cli::compose
