#include "core/cli/commands/instances/exec_command.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/commands/change_commands.h"
#include "core/cli/commands/instances/task_session.h"
#include "core/cli/commands/one_off.h"
#include "core/cli/setup/arguments.h"
#include "core/cli/workloads/line_splitter.h"
#include "core/cli/workloads/names.h"
#include "core/definitions/json/object.h"

namespace quorate::cli::commands {
namespace {

constexpr char kExecUsage[] =
    R"(usage: mesos exec [flags] NAME COMMAND [ARGUMENT...]
example: mesos exec -it shop/web sh

Runs COMMAND inside a running instance of a service or a job, as the instance's
user and with its environment. The exit status is that of COMMAND, 128 + N if
signal N ended it, or 125 if it could not be run. Flags go before NAME. With
--json, each line of the output is an object.

Input from a file or a pipe goes to COMMAND, unless you give --no-interactive.

  -i, --interactive also passes on the input from a terminal
  -t, --tty         gives the command a terminal
  -T                is -i without a terminal, as in Compose
  -u, --user=USER[:GROUP]
                    runs it as this user of the image
  -e, --env=NAME[=VALUE]
                    sets a variable, by default to yours; may be repeated
  -w, --workdir=DIR runs it in this directory

For operators of Mesos: NAME may also be an app, a pod or a task.

  --container=NAME  the container of a pod
  --framework=ID    the framework of the task, by id or name
)";

constexpr int kExecError = 125;

// The flags and the streams that `exec` and `run` share.
class UserCommand {
 public:
  explicit UserCommand(Session& session) : session_(session), remote_(session) {
    session.AddFlag(&interactive_, "interactive");
    session.AddFlag(&tty_, "tty");
    session.AddFlag(&piped_, "piped");
    session.AddFlag(&request_.user, "user");
    session.AddFlag(&request_.directory, "workdir");
    session.AddListFlag(&variables_, "env");
    session.set_error_code(kExecError);
  }

  // Returns the first word. The others become the request's arguments.
  std::string Parse(const char* usage, size_t min_words) {
    const auto words =
        session_.Parse({usage, min_words, SIZE_MAX, /*flags_first=*/true});
    request_.arguments.assign(words.begin() + 1, words.end());
    for (const std::string& each : variables_) {
      if (absl::StrContains(each, '=')) {
        request_.variables.push_back(each);
      } else if (const auto value = session_.host().Variable(each)) {
        request_.variables.push_back(absl::StrCat(each, "=", *value));
      }
    }
    return words[0];
  }

  launch_spec::ExecRequest& request() { return request_; }

  // `attaches` says whether the input and a terminal are passed on by default.
  absl::StatusOr<int> RunIn(const TaskSummary& task, bool attaches) {
    io::Terminal& terminal = session_.terminal();
    const bool has_terminal =
        terminal.IsTerminal(io::kStdin) && terminal.IsTerminal(io::kStdout);
    const bool has_input = interactive_.value_or(attaches || piped_ ||
                                                 terminal.IsInputRedirected());
    absl::StatusOr<int> code = remote_.Run(
        task, request_,
        {.input = has_input ? io::kStdin : -1,
         .tty = !piped_ && tty_.value_or(attaches && has_terminal),
         .on_output = [this](auto to, auto bytes) { OnOutput(to, bytes); }});
    // The reader, such as `head`, has seen enough.
    if (absl::IsCancelled(code.status())) return Session::kBrokenPipe;
    if (code.ok() && session_.json()) {
      session_.Write(io::kStdout, AsJson("stdout", lines_[0].Flush()) +
                                      AsJson("stderr", lines_[1].Flush()));
      session_.Print(marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Put("task", task.id).Put("exitStatus", *code);
      }));
    }
    return code;
  }

 private:
  void OnOutput(io::Stdio::Stream stream, absl::string_view bytes) {
    const bool is_out = stream == io::Stdio::Stream::kOut;
    if (!session_.json()) {
      return remote_.Write(is_out ? io::kStdout : io::kStderr, bytes);
    }
    remote_.Write(io::kStdout, AsJson(is_out ? "stdout" : "stderr",
                                      lines_[is_out ? 0 : 1].Feed(bytes)));
  }

  static std::string AsJson(const char* stream,
                            const std::vector<std::string>& lines) {
    std::string text;
    for (const std::string& line : lines) {
      text += marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Put("stream", stream).Put("line", line);
      });
      text += '\n';
    }
    return text;
  }

  Session& session_;
  TaskSession remote_;
  launch_spec::ExecRequest request_;
  std::vector<std::string> variables_;
  std::optional<bool> interactive_;
  std::optional<bool> tty_;
  bool piped_ = false;
  LineSplitter lines_[2];  // Of stdout and stderr.
};

// A job takes one word, which its flags may follow.
bool RunsService(const std::vector<std::string>& arguments) {
  const auto split =
      SplitArguments(arguments,
                     {"arguments", "chronos", "credential", "marathon",
                      "master", "profile", "timeout"},
                     /*flags_first=*/false);
  return !split.ok() || split->words.size() > 1 ||
         !std::ranges::all_of(split->words, MayBeJob) ||
         std::ranges::count(split->flags, "--rm") > 0;
}

}  // namespace

void Exec(Session& session) {
  UserCommand command(session);
  TaskQuery query;
  std::string container;
  session.AddFlag(&container, "container");
  session.AddFlag(&query.framework, "framework");
  query.task = command.Parse(kExecUsage, 2);
  if (command.request().arguments[0].starts_with("-"))
    session.FailUsage("flags go before NAME");
  session.Exit(session.Check(command.RunIn(
      ChooseTask(session, query, container), /*attaches=*/false)));
}

void RunJobOrService(Session& session) {
  if (!RunsService(session.arguments())) return RunJob(session);
  UserCommand command(session);
  OneOff container(session);
  const std::string service = command.Parse(kRunUsage, 1);
  const std::string id = container.Start(service, command.request());
  const absl::StatusOr<int> code =
      command.RunIn(ChooseTask(session, {.task = id}, ""), /*attaches=*/true);
  container.Remove();
  session.Exit(session.Check(code));
}

}  // namespace quorate::cli::commands
