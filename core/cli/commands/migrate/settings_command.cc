#include "core/cli/commands/migrate/settings_command.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text/text.h"
#include "core/cli/migration/agent/lost_settings.h"
#include "core/cli/migration/progress/commands.h"
#include "core/flags/mesos/mesos_flags.h"

namespace quorate::cli::commands {
namespace {

constexpr char kCheckSettingsUsage[] =
    R"(usage: mesos migrate check-settings PID
example: env -0 | sudo mesos migrate check-settings 812

Compares the flags and variables of the running Mesos agent PID with those that
Quorate's agent would get: the files in /etc/mesos-slave and /etc/mesos-agent,
and the variables on standard input, as 'env -0' prints them. If a setting would
be lost, it prints the command that keeps it, and exits with 3.
)";

constexpr size_t kMaxVariablesBytes = 16 << 20;

// Each word ends with a null byte, which the last one may lack.
std::vector<std::string> WordsOf(absl::string_view text) {
  if (text.empty()) return {};
  return absl::StrSplit(absl::StripSuffix(text, absl::string_view("", 1)),
                        '\0');
}

std::vector<std::string> ReadOfProcess(Session& session, const std::string& pid,
                                       const char* name) {
  const auto text =
      session.host().ReadFile(absl::StrCat("/proc/", pid, "/", name));
  if (text.ok() && !text->empty()) return WordsOf(*text);
  session.Fail(absl::StrCat("cannot read the process '", text::Escaped(pid),
                            "'; start the old agent, and run this as root"));
}

migration::AgentSettings ReadNextSettings(Session& session) {
  migration::AgentSettings next{
      .variables = WordsOf(session.Check(
          session.shell().files().ReadUpTo(std::nullopt, kMaxVariablesBytes)))};

  for (const char* directory : {"/etc/mesos-slave", "/etc/mesos-agent"}) {
    const auto names = session.host().disk().List(directory);
    if (absl::IsNotFound(names.status())) continue;
    for (const std::string& name : session.Check(names))
      next.files.insert(name);
  }
  return next;
}

}  // namespace

void MigrateCheckSettings(Session& session) {
  const std::string pid = session.Parse({kCheckSettingsUsage, 2, 2})[1];
  const migration::AgentSettings old{
      .arguments = ReadOfProcess(session, pid, "cmdline"),
      .variables = ReadOfProcess(session, pid, "environ")};
  const auto implemented =
      flags::ImplementedMesosFlags(flags::MesosProgram::kAgent);
  const migration::LostSettings lost = FindLostSettings(
      old, ReadNextSettings(session), [&](const std::string& flag) {
        return std::ranges::count(implemented, flag) > 0;
      });
  // Mesos refuses a flag that its wrapper passes twice, so the file goes into
  // the directory which that wrapper does not read.
  const char* directory = old.arguments.front().ends_with("mesos-agent")
                              ? "/etc/mesos-slave/"
                              : "/etc/mesos-agent/";
  std::vector<std::string> commands;
  for (const auto& [name, value] : lost.flags) {
    commands.push_back(absl::StrCat("printf %s ", migration::ShellWord(value),
                                    " | install -D -m 600 /dev/stdin ",
                                    directory, name));
  }
  for (const auto& [name, value] : lost.variables) {
    const std::string line = absl::StrCat(
        name, "=\"",
        absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}}), "\"");
    commands.push_back(absl::StrCat("printf '%s\\n' ",
                                    migration::ShellWord(line),
                                    " >> /etc/default/mesos-slave"));
  }
  const json::Value answer(json::Value::Object{
      {"commands",
       json::Value(json::Value::Array(commands.begin(), commands.end()))}});
  if (commands.empty())
    return session.Show(answer, {"no setting of the old agent is lost"});
  commands.insert(commands.begin(),
                  "# Quorate's agent would lose settings of the old one. Keep "
                  "them with these commands, and check again:");
  session.Show(answer, commands);
  session.Exit(Session::kFailed);
}

}  // namespace quorate::cli::commands
