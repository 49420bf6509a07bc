#include "prod/cmd/mesos/volume_stream_command.h"

#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/deploy_command.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/volume_command.h"
#include "core/cli/commands/volume_stream.h"
#include "core/cli/setup/arguments.h"
#include "core/definitions/spec/id.h"
#include "prod/cmd/mesos/task_pipe.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;
using cli::commands::VolumeStream;

std::vector<std::string> LocalTar(const char* verb,
                                  const std::string& directory) {
  return {"tar",
          verb,
          "--file=-",
          "--numeric-owner",
          "--acls",
          "--xattrs",
          "--xattrs-include=*",
          "--xattrs-exclude=security.selinux",
          "--no-unquote",
          "--directory=" + directory};
}

// The volume's task has the program ./stream. The second call tells it that
// this end has succeeded too, which the end of a stream does not prove.
client::Transfer CopyThroughTask(Session& session, TaskSession& remote,
                                 const VolumeStream::Request& request,
                                 TaskPipe pipe) {
  VolumeStream stream(session, request);
  const auto call = [](const char* verb) {
    return launch_spec::ExecRequest{
        .arguments = {"/bin/sh", "-c",
                      absl::StrCat("until [ -e stream ]; do sleep 0.1; done; "
                                   "exec /bin/bash stream ",
                                   verb)}};
  };
  const cli::TaskSummary task = stream.AwaitTask();
  pipe.command = call("copy");
  const absl::StatusOr<uint64_t> bytes = RunPipe(session, remote, task, pipe);
  if (!bytes.ok()) stream.Cancel(bytes.status().message());
  session.Note(absl::StrCat(*bytes >> 20, " MiB copied"));
  // The task may end before this call does. The transfer has the outcome.
  remote.Run(task, call("confirm"), {}).IgnoreError();
  return stream.AwaitEnd();
}

// Unless it `unpacks` a file, that becomes the only one in the volume.
client::Transfer ImportVolume(Session& session, TaskSession& remote,
                              const VolumeStream::Request& request,
                              const std::string& source, bool unpacks) {
  TaskPipe pipe = {.direction = TaskPipe::Direction::kToTask};
  std::error_code error;
  if (source != "-" && fs::is_directory(source, error)) {
    pipe.program = LocalTar("--create", source);
    pipe.program.insert(pipe.program.end(), {"--sparse", "."});
  } else if (!unpacks) {
    const fs::path file = source;
    pipe.program = LocalTar("--create", file.parent_path());
    pipe.program.insert(pipe.program.end(),
                        {"--dereference", "./" + file.filename().string()});
  } else if (source != "-") {
    pipe.program = {"cat", "--", source};
  }
  if (error) session.Fail(absl::StrCat(source, ": ", error.message()));
  return CopyThroughTask(session, remote, request, pipe);
}

// The directory appears only when it is complete.
client::Transfer ExportVolume(Session& session, TaskSession& remote,
                              const VolumeStream::Request& request,
                              std::string target) {
  TaskPipe pipe = {.direction = TaskPipe::Direction::kFromTask};
  if (target == "-") return CopyThroughTask(session, remote, request, pipe);
  while (target.size() > 1 && target.ends_with('/')) target.pop_back();
  const std::string partial = target + ".partial";
  std::error_code error;
  for (const std::string& path : {target, partial}) {
    if (fs::exists(fs::symlink_status(path, error)))
      session.Fail(path + " exists; remove it, or name a new directory");
  }
  if (fs::create_directory(partial, error))
    fs::permissions(partial, fs::perms::owner_all, error);
  if (error) session.Fail(absl::StrCat(partial, ": ", error.message()));
  // Whatever has arrived stays under that name.
  session.set_cleanup([partial] { rmdir(partial.c_str()); });
  pipe.program = LocalTar("--extract", partial);
  pipe.program.insert(pipe.program.end(),
                      {"--preserve-permissions", "--ignore-zeros"});
  client::Transfer transfer = CopyThroughTask(session, remote, request, pipe);
  fs::rename(partial, target, error);
  if (error)
    session.Fail(
        absl::StrCat("cannot rename ", partial, ": ", error.message()));
  return transfer;
}

bool HasStreamVerb(const std::vector<std::string>& arguments) {
  const auto split = cli::SplitArguments(arguments,
                                         {"chronos", "credential", "marathon",
                                          "master", "profile", "timeout", "to"},
                                         /*flags_first=*/false);
  return split.ok() && !split->words.empty() &&
         (split->words[0] == "import" || split->words[0] == "export");
}

}  // namespace

void RunVolumeCommandWithStreams(Session& session) {
  if (!HasStreamVerb(session.arguments()))
    return cli::commands::RunVolumeCommand(session);
  TaskSession remote(session);
  VolumeStream::Request request;
  session.AddFlag(&request.to, "to");
  session.AddFlag(&request.replace, "replace");
  session.AddFlag(&request.stop, "stop");
  session.AddFlag(&request.live, "live");
  session.ReserveOutput();
  const auto words = session.Parse({cli::commands::kVolumeUsage, 3, 3});
  const bool imports = words[0] == "import";
  request.kind = words[0];
  request.volume =
      marathon::ResolveId(cli::commands::ExpandVolumeName(session, words[1]));
  if (imports ? request.stop || request.live : request.replace || request.to)
    session.FailUsage("one of the flags does not apply to " + words[0]);
  if (words[1].empty() || words[2].empty() ||
      (words[1] + "/").find("//") != std::string::npos)
    session.FailUsage("an argument or a part of VOLUME is empty");
  if (words[2] == "-" &&
      (imports ? isatty(STDIN_FILENO) != 0
               : isatty(STDOUT_FILENO) != 0 || session.json()))
    session.FailUsage("'-' needs a pipe or a file, which --json cannot share");
  const client::Transfer done =
      imports
          ? ImportVolume(session, remote, request, words[2], /*unpacks=*/true)
          : ExportVolume(session, remote, request, words[2]);
  session.Show(
      json::Value(json::Value::Object{{"transfer", json::Value(done.id)}}), {});
  session.Exit(Session::kOk);
}

void DeployWithImports(Session& session) {
  std::optional<TaskSession> remote;
  cli::commands::DeployImporting(
      session,
      [&](const VolumeStream::Request& request, const std::string& directory) {
        if (!remote) remote.emplace(session);
        ImportVolume(session, *remote, request, directory, /*unpacks=*/false);
      });
}

}  // namespace quorate::prod
