#include "core/flags/settings.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"

namespace quorate::flags {
namespace {

constexpr size_t kMaxFileBytes = 1 << 20;

absl::Status ReadArgument(const FlagTable& table, absl::string_view argument,
                          Settings* settings,
                          std::vector<std::string>* warnings) {
  absl::string_view name = absl::StripLeadingAsciiWhitespace(argument);
  if (!absl::ConsumePrefix(&name, "--") || name.empty()) {
    return Invalid("unexpected argument '", argument,
                   "': flags are written --name=value");
  }
  std::optional<std::string> text;
  if (const size_t equals = name.find('='); equals != name.npos) {
    text = std::string(name.substr(equals + 1));
    name = name.substr(0, equals);
  }
  name = Trim(name);
  const Flag* flag = table.Find(name);
  if (flag == nullptr && absl::StartsWithIgnoreCase(name, "no-")) {
    name.remove_prefix(3);
    flag = table.Find(name);
    if (flag != nullptr && (!flag->is_boolean || text)) {
      return Invalid(argument, ": --no- is for boolean flags, without a value");
    }
    text = "false";
  }
  if (flag == nullptr) return Invalid(table.DescribeUnknown(name));
  if (!text && flag->is_boolean) text = "true";
  const std::string origin = absl::StrCat("--", name);
  if (!text) {
    return Invalid(origin, " needs a value: ", origin, "=", flag->value_name);
  }
  if (!absl::EqualsIgnoreCase(flag->name, name)) {
    warnings->push_back(
        absl::StrCat(origin, " is deprecated: use --", flag->name));
  }
  if (!settings->try_emplace(flag->name, Setting{*text, origin}).second) {
    return Invalid("--", flag->name, " is given more than once");
  }
  return absl::OkStatus();
}

// Other software sets variables with the same prefix, so only a close
// resemblance is reported.
void WarnIfMisspelt(const FlagTable& table, absl::string_view prefix,
                    absl::string_view name,
                    std::vector<std::string>* warnings) {
  const std::optional<std::string> nearest = Nearest(
      absl::AsciiStrToLower(name), table.Names(), name.size() < 10 ? 1 : 2);
  if (!nearest || table.Find(*nearest)->command_line_only) return;
  warnings->push_back(absl::StrCat(prefix, name,
                                   " is ignored: there is no such flag; did "
                                   "you mean ",
                                   prefix, absl::AsciiStrToUpper(*nearest),
                                   "?"));
}

}  // namespace

absl::StatusOr<Settings> ReadArguments(
    const FlagTable& table, const std::vector<std::string>& arguments,
    std::vector<std::string>* warnings) {
  Settings settings;
  for (const std::string& argument : arguments) {
    // A quoted shell variable that is not set.
    if (Trim(argument).empty()) continue;
    RETURN_IF_ERROR(ReadArgument(table, argument, &settings, warnings));
  }
  return settings;
}

absl::StatusOr<Settings> ReadVariables(
    const FlagTable& table, absl::string_view prefix,
    const std::map<std::string, std::string>& environment,
    std::vector<std::string>* warnings) {
  Settings settings;
  for (const auto& [variable, text] : environment) {
    absl::string_view name = variable;
    if (prefix.empty() || !absl::ConsumePrefix(&name, prefix)) continue;
    const Flag* flag = table.Find(name);
    if (flag == nullptr) WarnIfMisspelt(table, prefix, name, warnings);
    if (flag == nullptr || flag->command_line_only) continue;
    const auto [other, is_first] = settings.try_emplace(
        flag->name, Setting{text, variable, Setting::Source::kVariable});
    if (!is_first && Trim(other->second.text) != Trim(text)) {
      return Invalid(other->second.origin, " and ", variable,
                     " are the same flag: set only one");
    }
    if (!absl::EqualsIgnoreCase(flag->name, name)) {
      warnings->push_back(absl::StrCat(variable, " is deprecated: use ", prefix,
                                       absl::AsciiStrToUpper(flag->name)));
    }
  }
  return settings;
}

absl::StatusOr<std::string> ReadValueFile(const std::string& path,
                                          const Sources& sources) {
  const absl::StatusOr<std::string> bytes = sources.read_file(path);
  if (!bytes.ok()) {
    return Invalid("cannot read ", path, ": ", bytes.status().message());
  }
  if (bytes->size() > kMaxFileBytes) {
    return Invalid(path, " is larger than ", kMaxFileBytes, " bytes");
  }
  absl::StatusOr<std::string> text = DecodeText(*bytes);
  if (!text.ok()) return Invalid(path, ": ", text.status().message());
  while (absl::EndsWith(*text, "\n")) text->pop_back();
  return text;
}

}  // namespace quorate::flags
