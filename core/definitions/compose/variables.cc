#include "core/definitions/compose/variables.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace quorate::cli::compose {
namespace {

constexpr size_t kMaxInsertedBytes = 16 << 20;
constexpr int kMaxNestedDefaults = 16;
constexpr size_t kMaxAssignments = 10'000;

size_t VariableNameLength(absl::string_view text) {
  if (text.empty() || absl::ascii_isdigit(text[0])) return 0;
  return std::ranges::find_if(
             text, [](char c) { return !absl::ascii_isalnum(c) && c != '_'; }) -
         text.begin();
}

// The position of the brace that closes the one at the start of `text`.
size_t ClosingBrace(absl::string_view text) {
  int open = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '{') ++open;
    if (text[i] == '}' && --open == 0) return i;
  }
  return text.rfind('}');
}

absl::string_view TakeUntil(absl::string_view& text, absl::string_view stops) {
  const absl::string_view taken = text.substr(0, text.find_first_of(stops));
  text.remove_prefix(taken.size());
  return taken;
}

// What a backslash and `c` stand for within `quote`.
std::string Unescaped(char c, char quote) {
  constexpr absl::string_view kLetters = "abfnrtv\\";
  if (c == quote) return {c};
  if (quote == '"' && c == '$') return "$$";
  const size_t at = kLetters.find(c);
  if (quote == '"' && at != kLetters.npos) return {"\a\b\f\n\r\t\v\\"[at]};
  return {'\\', c};
}

bool IsEnvName(absl::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("_.-[]", c);
  });
}

}  // namespace

Lookup LookupIn(const Variables& variables) {
  return [&variables](const std::string& name) {
    const auto it = variables.find(name);
    return it == variables.end() ? nullptr : &it->second;
  };
}

void Interpolator::Expand(const Lookup& lookup, Node& node) {
  node.text = ExpandText(node.text, lookup, /*depth=*/0, node);
}

std::string Interpolator::ExpandText(absl::string_view text,
                                     const Lookup& lookup, int depth,
                                     Node& node) {
  if (depth > kMaxNestedDefaults) {
    report_.Refuse(node, "variables may be nested 16 deep; simplify the value");
    return "";
  }
  std::string result;
  while (true) {
    absl::StrAppend(&result, TakeUntil(text, "$"));
    if (!absl::ConsumePrefix(&text, "$")) return result;
    if (const size_t length = VariableNameLength(text); length > 0) {
      result += Evaluate(text.substr(0, length), lookup, depth, node);
      text.remove_prefix(length);
    } else if (!absl::StartsWith(text, "{")) {
      absl::ConsumePrefix(&text, "$");
      result += '$';
    } else if (const size_t end = ClosingBrace(text); end != text.npos) {
      result += Evaluate(text.substr(1, end - 1), lookup, depth, node);
      text.remove_prefix(end + 1);
    } else {
      report_.Refuse(node,
                     "'${' is not closed; add '}', or write '$$' for a '$'");
      return "";
    }
  }
}

std::string Interpolator::Evaluate(absl::string_view expression,
                                   const Lookup& lookup, int depth,
                                   Node& node) {
  const std::string name(expression.substr(0, VariableNameLength(expression)));
  absl::string_view rest = expression.substr(name.size());
  const std::string* value = lookup(name);
  const bool has_colon = absl::ConsumePrefix(&rest, ":");
  const bool is_set = value != nullptr && !(has_colon && value->empty());
  const char operation = rest.empty() ? ' ' : rest[0];
  if (name.empty() ||
      (expression != name && !absl::StrContains("-+?", operation))) {
    report_.Refuse(node,
                   "'${' must begin ${NAME}, with an optional ':-', '-', ':?', "
                   "'?', ':+' or '+'; write '$$' for a '$'");
    return "";
  }
  const auto argument = [&] {
    return ExpandText(rest.substr(1), lookup, depth + 1, node);
  };
  if (operation == '+') return is_set ? argument() : "";
  if (is_set) {
    inserted_bytes_ += value->size();
    if (inserted_bytes_ <= kMaxInsertedBytes) return *value;
    report_.Refuse(
        node,
        "variables may insert 16 MiB in all; mount large values as files");
  } else if (operation == '-') {
    return argument();
  } else if (operation == '?') {
    report_.Refuse(node,
                   absl::StrCat("the variable ", name, " is required",
                                rest.size() > 1 ? " (" + argument() + ")" : "",
                                "; set it in the shell or in .env"));
  } else {
    node.unset = name;
    if (!warned_.insert(name).second) return "";
    report_.Warn(node, absl::StrCat("the variable ", name,
                                    " is not set, and counts as empty; set it "
                                    "in the shell or in .env"));
  }
  return "";
}

void Interpolator::ReadEnvValue(absl::string_view& text, const Lookup& lookup,
                                Node& value) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  const char quote = text.empty() ? ' ' : text[0];
  if (quote != '"' && quote != '\'') {
    const absl::string_view line = TakeUntil(text, "\n");
    value.text = std::string(
        absl::StripTrailingAsciiWhitespace(line.substr(0, line.find(" #"))));
    return Expand(lookup, value);
  }
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == quote) {
      text.remove_prefix(i + 1);
      if (quote == '"') Expand(lookup, value);
      return;
    }
    if (text[i] == '\\' && i + 1 < text.size()) {
      value.text += Unescaped(text[++i], quote);
    } else {
      value.text += text[i];
    }
  }
  text.remove_prefix(text.size());
  report_.Refuse(value, "the quote is not closed; add the closing one");
}

void Interpolator::ReadEnvFile(const Node& file, const Lookup& lookup, bool raw,
                               Node& values) {
  const Lookup with_earlier = [&](const std::string& name) {
    const std::string* outer = lookup(name);
    return outer == nullptr && values[name].is_text() ? &values[name].text
                                                      : outer;
  };
  const std::string content =
      absl::StrReplaceAll(file.text, {{"\r\n", "\n"}, {"\r", "\n"}});
  absl::string_view text = content;
  const char* counted = text.data();
  size_t line = 1;
  while (!(text = absl::StripLeadingAsciiWhitespace(text)).empty()) {
    Node value = file.WithText("");
    value.line = line +=
        std::count(std::exchange(counted, text.data()), text.data(), '\n');
    if (text[0] == '#') {
      TakeUntil(text, "\n");
      continue;
    }
    absl::ConsumePrefix(&text, "export ");
    const std::string name(absl::StripAsciiWhitespace(TakeUntil(text, "=:\n")));
    if (!IsEnvName(name)) {
      return report_.Refuse(value,
                            "expected NAME=VALUE, with a name of ASCII "
                            "letters, digits and '_.-'; check the quotes "
                            "before this line, and begin a comment with '#'");
    }
    if (values.members.size() >= kMaxAssignments) {
      return report_.Refuse(value,
                            "there may be 10,000 variables; remove some");
    }
    if (!absl::ConsumePrefix(&text, "=") && !absl::ConsumePrefix(&text, ":")) {
      if (lookup(name) == nullptr) continue;
      value.text = *lookup(name);
    } else if (raw) {
      value.text = std::string(TakeUntil(text, "\n"));
    } else {
      ReadEnvValue(text, with_earlier, value);
    }
    values.members[name] = std::move(value);
  }
}

}  // namespace quorate::cli::compose
