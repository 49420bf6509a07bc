#include "core/hosts/setting_values.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::settings {

const Program* FindProgram(absl::string_view name) {
  name = name.substr(0, name.find('.'));
  for (const Program& program : kPrograms) {
    if (name == program.name || name == program.unit) return &program;
  }
  return nullptr;
}

std::string ValuesText(const Values& values) {
  std::string text;
  for (const auto& [name, value] : values)
    absl::StrAppend(&text, name, "=", value, "\n");
  return text;
}

Values ParseValues(absl::string_view text) {
  Values values;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    std::pair<std::string, std::string> entry =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    values.insert(std::move(entry));
  }
  return values;
}

Values ValuesOfHost(const Values& all, const std::string& host,
                    bool is_master) {
  Values own;
  // "NAME" precedes "NAME@HOST", which therefore wins.
  for (const auto& [key, value] : all) {
    const size_t at = key.find('@');
    if ((is_master || key.starts_with("agent.")) &&
        (at == key.npos || key.substr(at + 1) == host))
      own[key.substr(0, at)] = value;
  }
  return own;
}

std::set<std::string> ChangedPrograms(const Values& before,
                                      const Values& after) {
  Values changed;
  std::set_symmetric_difference(before.begin(), before.end(), after.begin(),
                                after.end(),
                                std::inserter(changed, changed.end()));
  std::set<std::string> programs;
  for (const auto& [name, value] : changed) {
    if (const Program* program = FindProgram(name))
      programs.insert(program->name);
  }
  return programs;
}

uint16_t MarathonPort(const Values& values) {
  const auto found = values.find(kMarathonPortName);
  uint32_t port = 0;
  return found != values.end() && absl::SimpleAtoi(found->second, &port)
             ? static_cast<uint16_t>(port)
             : FindProgram("marathon")->port;
}

}  // namespace quorate::settings
