#include "core/cli/commands/instances/copy_command.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/cli/commands/instances/task_pipe.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/workloads/names.h"

namespace quorate::cli::commands {
namespace {

constexpr char kCopyUsage[] = R"(usage: mesos cp [flags] NAME:PATH LOCAL_PATH
       mesos cp [flags] LOCAL_PATH NAME:PATH
example: mesos cp shop/web:/etc/nginx/nginx.conf .

Copies a file or a directory out of or into one running container, as 'docker
cp' does. NAME is a service, a job or the id of an instance. Its image needs no
tar. A source that ends in '/.' stands for its content, and '-' is a tar stream.
Begin a local path that has a colon with './'. For a whole volume, see 'mesos
volume import --help'.

  -a, --archive     keeps the owners; otherwise the copies belong to root in
                    the container, and to you on this machine

For operators of Mesos:

  --container=NAME  the container of a pod
)";

struct CopyEnd {
  std::string task;  // Empty for this machine.
  std::string path;
};

CopyEnd ParseCopyEnd(const std::string& word) {
  size_t colon = word.find(':');
  if (word.starts_with(kJobPrefix) && word.find(':', colon + 1) != word.npos)
    colon = word.find(':', colon + 1);
  if (word.starts_with('.') || colon == word.npos || colon == 0)
    return {"", word};
  return {word.substr(0, colon), word.substr(colon + 1)};
}

// The name at the top of the stream; see CopyFiles.
std::string TopOfStream(absl::string_view source) {
  while (absl::ConsumeSuffix(&source, "/")) continue;
  source.remove_prefix(source.rfind('/') + 1);
  return source.empty() || source == ".." ? "." : std::string(source);
}

}  // namespace

void CopyTaskFiles(Session& session) {
  TaskSession remote(session);
  bool keeps_owners = false;
  std::string container;
  session.AddFlag(&keeps_owners, "archive");
  session.AddFlag(&keeps_owners, "a");
  session.AddFlag(&container, "container");
  const std::vector<std::string> words = session.Parse({kCopyUsage, 2, 2});
  const CopyEnd from = ParseCopyEnd(words[0]), to = ParseCopyEnd(words[1]);
  if (from.task.empty() == to.task.empty() || from.path.empty() ||
      to.path.empty())
    session.FailUsage(
        "one argument must be NAME:PATH, and the other a local path or '-'");
  if (session.json() && to.path == "-")
    session.FailUsage("--json and '-' both need the standard output");
  const bool sends = from.task.empty();
  const std::vector<std::string> pack = {"pack", from.path};
  std::vector<std::string> unpack = {"unpack", to.path, TopOfStream(from.path)};
  if (keeps_owners) unpack.emplace_back("owners");
  TaskPipe pipe = {.direction = sends ? TaskPipe::Direction::kToTask
                                      : TaskPipe::Direction::kFromTask,
                   .command = {.kind = launch_spec::ExecRequest::Kind::kCopy,
                               .arguments = sends ? unpack : pack}};
  if ((sends ? from : to).path != "-") {
    pipe.program = sends ? pack : unpack;
    pipe.program.insert(
        pipe.program.begin(),
        {DirectoryOf(session.Check(PathOfThisProgram(session.host()))) +
             "/mesos-unpack",
         "--copy"});
  }
  const TaskSummary task =
      ChooseTask(session, {.task = from.task + to.task}, container);
  session.Check(RunPipe(session, remote, task, pipe));
  session.Show(json::Value(json::Value::Object{{"task", json::Value(task.id)}}),
               {});
  session.Exit(Session::kOk);
}

}  // namespace quorate::cli::commands
