#include "prod/cmd/agent/systemd_daemons.h"

#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr std::chrono::seconds kToolTimeout{90};

// The last line that gives a cause.
std::string LastCause(const std::string& output, absl::string_view fallback) {
  std::string cause(fallback);
  for (const absl::string_view line :
       absl::StrSplit(output, '\n', absl::SkipWhitespace())) {
    if (!absl::StartsWith(line, "Try '")) cause = std::string(line);
  }
  return cause;
}

}  // namespace

void SystemdDaemons::Run(std::vector<std::string> command,
                         const ToolRunner::Done& done) {
  const auto end_after = [this, done](io::Duration delay,
                                      const ToolResult& result) {
    timer_ = loop_->RunAfter(delay, [this, done, result] {
      job_.reset();
      done(result);
    });
  };
  const auto path = FindTool(command.front());
  if (!path.ok()) return end_after({}, {.status = path.status()});
  end_after(kToolTimeout, {.status = absl::DeadlineExceededError(absl::StrCat(
                               command.front(), " has not ended within ",
                               kToolTimeout.count(), " s"))});
  command.front() = *path;
  job_ = runner_.Run(
      {.arguments = command},
      [end_after](const ToolResult& result) { end_after({}, result); });
}

void SystemdDaemons::Check(const settings::Program& program,
                           const settings::Values& values, io::Job::Done done) {
  Run({"systemctl", "show",
       "--property=LoadState,ExecStart,User,Environment,EnvironmentFiles",
       program.unit},
      [this, program, values, done](const ToolResult& shown) {
        if (absl::StrContains(shown.output, "LoadState=masked"))
          return done(absl::OkStatus());
        absl::Status status = shown.status;
        if (!absl::StrContains(shown.output, settings::kFileVariable)) {
          status.Update(absl::FailedPreconditionError(absl::StrCat(
              "the unit ", program.unit, " does not set ",
              settings::kFileVariable,
              "; upgrade its package, and run 'systemctl daemon-reload'")));
        }
        status.Update(
            WriteFileWithMode(draft_, settings::ValuesText(values), 0644));
        status.Update(WriteFileWithMode(output_, "", 0600));
        status.ok() ? RunCheck(shown.output, done) : done(status);
      });
}

// The program runs as its unit would run it, outside this process's sandbox.
// Its output goes to a file, because --pipe needs D-Bus.
void SystemdDaemons::RunCheck(const std::string& unit_properties,
                              const io::Job::Done& done) {
  std::vector<std::string> command = {
      "systemd-run",
      "--quiet",
      "--collect",
      "--service-type=oneshot",
      "--property=TimeoutStartSec=60",
      "--property=StandardOutput=null",
      "--property=StandardError=append:" + output_};
  std::vector<std::string> words;
  for (absl::string_view line : absl::StrSplit(unit_properties, '\n')) {
    if (absl::ConsumePrefix(&line, "EnvironmentFiles=")) {
      command.push_back(absl::StrCat("--property=EnvironmentFile=-",
                                     line.substr(0, line.rfind(" ("))));
    } else if (absl::StartsWith(line, "ExecStart=")) {
      constexpr absl::string_view kArguments = "argv[]=";
      line.remove_prefix(line.find(kArguments) + kArguments.size());
      words = absl::StrSplit(line.substr(0, line.find(" ; ")), ' ');
    } else if (absl::StartsWith(line, "Environment=") ||
               (absl::StartsWith(line, "User=") && line != "User=")) {
      command.push_back(absl::StrCat("--property=", line));
    }
  }
  command.insert(command.end(),
                 {"env", absl::StrCat(settings::kFileVariable, "=", draft_)});
  command.insert(command.end(), words.begin(), words.end());
  command.emplace_back("--check_config");
  Run(command, [this, done](const ToolResult& checked) {
    if (checked.status.ok()) return done(checked.status);
    done(absl::InvalidArgumentError(LastCause(
        ReadSmallFile(output_).value_or(""), checked.status.message())));
  });
}

void SystemdDaemons::Restart(const settings::Program& program,
                             io::Job::Done done) {
  Run({"systemctl", "show", "--property=ActiveState", "--value", program.unit},
      [this, program, done](const ToolResult& shown) {
        if (!shown.status.ok()) return done(shown.status);
        const absl::string_view state =
            absl::StripAsciiWhitespace(shown.output);
        if (state == "inactive")
          return done(absl::CancelledError("the unit is stopped"));
        // A reload keeps the environment, which may be that of an older unit.
        const bool may_reload =
            state == "active" && !RunningFlags(program).empty();
        Run({"systemctl", may_reload ? "reload-or-restart" : "restart",
             program.unit},
            [this, program, done](const ToolResult& restarted) {
              restarted.status.ok()
                  ? done(restarted.status)
                  : ExplainFailure(program.unit, restarted.status, done);
            });
      });
}

void SystemdDaemons::ExplainFailure(const std::string& unit,
                                    const absl::Status& failure,
                                    const io::Job::Done& done) {
  Run({"journalctl", "--lines=3", "--output=cat", "--identifier=" + unit},
      [unit, failure, done](const ToolResult& journal) {
        done(absl::UnavailableError(absl::StrCat(
            unit, " does not start; 'journalctl -u ", unit,
            "' has: ", LastCause(journal.output, failure.message()))));
      });
}

// LoadFlags writes the file, and systemd removes it when the process ends.
std::string SystemdDaemons::RunningFlags(const settings::Program& program) {
  return ReadSmallFile(absl::StrCat("/run/quorate-", program.unit, "/flags"))
      .value_or("");
}

}  // namespace quorate::prod
