#include "core/base/yaml/document.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/text.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using json::Value;

constexpr absl::string_view kOpening = "${var.";
constexpr size_t kMaxInsertedBytes = 64 << 20;

absl::StatusOr<std::string> Expand(absl::string_view text,
                                   TemplateVariables& variables) {
  std::string result;
  for (size_t at = 0; (at = text.find(kOpening)) != text.npos;) {
    const bool escaped = at > 0 && text[at - 1] == '$';
    absl::StrAppend(&result, text.substr(0, escaped ? at - 1 : at));
    text.remove_prefix(at + kOpening.size());
    if (escaped) {
      absl::StrAppend(&result, kOpening);
      continue;
    }
    const size_t end = text.find('}');
    if (end == text.npos) {
      return absl::InvalidArgumentError("a '${var.' lacks its closing '}'");
    }
    const std::string name(text.substr(0, end));
    if (!variables.values.contains(name)) {
      const std::string shown = text::Escaped(name.substr(0, 100));
      return absl::InvalidArgumentError(absl::StrCat(
          "${var.", shown, "} has no value; pass --var=", shown,
          "=VALUE, or write $${var.", shown, "} to keep the text"));
    }
    variables.used.insert(name);
    variables.inserted_bytes += variables.values.at(name).size();
    if (variables.inserted_bytes > kMaxInsertedBytes) {
      return absl::InvalidArgumentError(
          "the variables stand for more than 64 MiB in all; use 'fetch' for "
          "large values");
    }
    result += variables.values.at(name);
    text.remove_prefix(end + 1);
  }
  return absl::StrCat(result, text);
}

// Without one of its segments, the id of a group is that of another group,
// whose members a deploy would delete.
absl::Status CheckIdSegments(absl::string_view id,
                             TemplateVariables& variables) {
  for (const absl::string_view segment :
       absl::StrSplit(id, '/', absl::SkipEmpty())) {
    ASSIGN_OR_RETURN(const std::string expanded, Expand(segment, variables));
    if (!expanded.empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        text::Escaped(segment.substr(0, 100)), " is empty, so the id '",
        text::Escaped(id.substr(0, 200)),
        "' would name something else; give it a value with --var"));
  }
  return absl::OkStatus();
}

absl::Status SubstituteInto(const Value& typed, const Value& literal,
                            TemplateVariables& variables, Document& out) {
  if (typed.is_array()) {
    Value::Array items[2];
    for (size_t i = 0; i < typed.items().size(); ++i) {
      RETURN_IF_ERROR(SubstituteInto(typed[i], literal[i], variables, out));
      items[0].push_back(std::move(out.typed));
      items[1].push_back(std::move(out.literal));
    }
    out = {Value(std::move(items[0])), Value(std::move(items[1]))};
  } else if (typed.is_object()) {
    Value::Object members[2];
    if (!typed["apps"].is_null() || !typed["groups"].is_null() ||
        !typed["pods"].is_null()) {
      RETURN_IF_ERROR(CheckIdSegments(typed["id"].AsString(), variables));
    }
    for (const auto& [key, member] : typed.members()) {
      ASSIGN_OR_RETURN(const std::string name, Expand(key, variables));
      RETURN_IF_ERROR(SubstituteInto(member, literal[key], variables, out));
      members[0][name] = std::move(out.typed);
      members[1][name] = std::move(out.literal);
    }
    out = {Value(std::move(members[0])), Value(std::move(members[1]))};
  } else if (typed.is_string()) {
    const absl::string_view text = typed.AsString();
    ASSIGN_OR_RETURN(const std::string expanded, Expand(text, variables));
    const bool is_variable =
        absl::StartsWith(text, kOpening) && text.find('}') == text.size() - 1;
    out = {is_variable ? InferType(expanded) : Value(expanded),
           Value(expanded)};
  } else {
    out = {typed, literal};
  }
  return absl::OkStatus();
}

}  // namespace

Value InferType(absl::string_view text) {
  if (text == "true" || text == "True" || text == "TRUE") return Value(true);
  if (text == "false" || text == "False" || text == "FALSE") {
    return Value(false);
  }
  if (absl::StartsWith(text, "0x") || absl::StartsWith(text, "0o")) {
    int64_t whole = 0;
    const auto [end, error] = std::from_chars(text.begin() + 2, text.end(),
                                              whole, text[1] == 'x' ? 16 : 8);
    if (error == std::errc() && end == text.end() && text[2] != '-') {
      return Value(whole);
    }
  }
  if (text.find_first_not_of("0123456789+-.eE") == text.npos) {
    if (int64_t whole = 0; absl::SimpleAtoi(text, &whole)) return Value(whole);
    if (double real = 0; absl::SimpleAtod(text, &real) && std::isfinite(real)) {
      return Value(real);
    }
  }
  return Value(std::string(text));
}

absl::StatusOr<Document> Substitute(const Document& document,
                                    TemplateVariables& variables) {
  Document result;
  RETURN_IF_ERROR(
      SubstituteInto(document.typed, document.literal, variables, result));
  return result;
}

Value Settle(const Value& typed, const Value& literal,
             const json::ReadTrace& trace) {
  if (typed.is_array()) {
    Value::Array items;
    for (size_t i = 0; i < typed.items().size(); ++i) {
      items.push_back(Settle(typed[i], literal[i], trace));
    }
    return Value(std::move(items));
  }
  if (typed.is_object()) {
    Value::Object members;
    for (const auto& [key, member] : typed.members()) {
      members[key] = Settle(member, literal[key], trace);
    }
    return Value(std::move(members));
  }
  const json::ReadTrace::Use* use = trace.Find(typed);
  return use != nullptr && use->as_text ? literal : typed;
}

}  // namespace quorate::cli
