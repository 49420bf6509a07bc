#include "core/cli/commands/instances/volume_stream_command.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/deploy_command.h"
#include "core/cli/commands/instances/task_pipe.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/commands/volume_command.h"
#include "core/cli/commands/volume_stream.h"
#include "core/cli/setup/arguments.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/volumes.pb.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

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
answers::Transfer CopyThroughTask(Session& session, TaskSession& remote,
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
  const TaskSummary task = stream.AwaitTask();
  pipe.command = call("copy");
  const absl::StatusOr<uint64_t> bytes = RunPipe(session, remote, task, pipe);
  if (!bytes.ok()) stream.Cancel(bytes.status().message());
  session.Note(absl::StrCat(*bytes >> 20, " MiB copied"));
  // The task may end before this call does. The transfer has the outcome.
  remote.Run(task, call("confirm"), {}).IgnoreError();
  return stream.AwaitEnd();
}

bool IsDirectoryToImport(Session& session, const std::string& source) {
  io::Disk& disk = session.host().disk();
  const std::string path = FromRoot(session.host(), source);
  const auto real = disk.RealPath(path);
  if (!real.ok() && session.host().Exists(path)) return false;  // A pipe.
  const auto info = real.ok() ? disk.Stat(*real) : real.status();
  if (!info.ok())
    session.Fail(absl::StrCat(source, ": ", ReasonOf(info.status())));
  return info->type == io::FileInfo::Type::kDirectory;
}

// Only its owner may enter it. Its parent must exist.
absl::Status MakeExportDirectory(io::LocalHost& host, const std::string& path) {
  RETURN_IF_ERROR(host.disk().RealPath(DirectoryOf(path)).status());
  RETURN_IF_ERROR(host.disk().MakeDirectories(path));
  return host.SetMode(path, 0700);
}

// Unless it `unpacks` a file, that becomes the only one in the volume.
answers::Transfer ImportVolume(Session& session, TaskSession& remote,
                               const VolumeStream::Request& request,
                               const std::string& source, bool unpacks) {
  TaskPipe pipe = {.direction = TaskPipe::Direction::kToTask};
  if (source != "-" && IsDirectoryToImport(session, source)) {
    pipe.program = LocalTar("--create", source);
    pipe.program.insert(pipe.program.end(), {"--sparse", "."});
  } else if (!unpacks) {
    pipe.program = LocalTar("--create", DirectoryOf(source));
    pipe.program.insert(
        pipe.program.end(),
        {"--dereference", "./" + source.substr(source.rfind('/') + 1)});
  } else if (source != "-") {
    pipe.program = {"cat", "--", source};
  }

  return CopyThroughTask(session, remote, request, pipe);
}

// The directory appears only when it is complete.
answers::Transfer ExportVolume(Session& session, TaskSession& remote,
                               const VolumeStream::Request& request,
                               std::string target) {
  TaskPipe pipe = {.direction = TaskPipe::Direction::kFromTask};
  if (target == "-") return CopyThroughTask(session, remote, request, pipe);
  while (target.size() > 1 && target.ends_with('/')) target.pop_back();
  const std::string partial = target + ".partial";
  io::LocalHost& host = session.host();
  for (const std::string& path : {target, partial}) {
    if (host.disk().Stat(FromRoot(host, path)).ok())
      session.Fail(path + " exists; remove it, or name a new directory");
  }
  const std::string path = FromRoot(host, partial);
  if (const absl::Status made = MakeExportDirectory(host, path); !made.ok())
    session.Fail(absl::StrCat(partial, ": ", ReasonOf(made)));
  // Whatever has arrived stays under that name. An empty directory that cannot
  // be removed does no harm.
  session.set_cleanup([&host, path] {
    if (const auto names = host.disk().List(path); names.ok() && names->empty())
      host.disk().RemoveTree(path).IgnoreError();
  });
  pipe.program = LocalTar("--extract", partial);
  pipe.program.insert(pipe.program.end(),
                      {"--preserve-permissions", "--ignore-zeros"});
  answers::Transfer transfer = CopyThroughTask(session, remote, request, pipe);
  const absl::Status renamed = host.disk().Rename(path, FromRoot(host, target));
  if (!renamed.ok())
    session.Fail(
        absl::StrCat("cannot rename ", partial, ": ", ReasonOf(renamed)));
  return transfer;
}

bool HasStreamVerb(const std::vector<std::string>& arguments) {
  const auto split = SplitArguments(arguments,
                                    {"chronos", "credential", "marathon",
                                     "master", "profile", "timeout", "to"},
                                    /*flags_first=*/false);
  return split.ok() && !split->words.empty() &&
         (split->words[0] == "import" || split->words[0] == "export");
}

}  // namespace

void RunVolumeCommandWithStreams(Session& session) {
  if (!HasStreamVerb(session.arguments())) return RunVolumeCommand(session);
  TaskSession remote(session);
  VolumeStream::Request request;
  session.AddFlag(&request.to, "to");
  session.AddFlag(&request.replace, "replace");
  session.AddFlag(&request.stop, "stop");
  session.AddFlag(&request.live, "live");
  session.ReserveOutput();
  const auto words = session.Parse({kVolumeUsage, 3, 3});
  const bool imports = words[0] == "import";
  request.kind = words[0];
  request.volume = marathon::ResolveId(ExpandVolumeName(session, words[1]));
  if (imports ? request.stop || request.live : request.replace || request.to)
    session.FailUsage("one of the flags does not apply to " + words[0]);
  if (words[1].empty() || words[2].empty() ||
      (words[1] + "/").find("//") != std::string::npos)
    session.FailUsage("an argument or a part of VOLUME is empty");
  if (words[2] == "-" &&
      (imports ? session.terminal().IsTerminal(io::kStdin)
               : session.terminal().IsTerminal(io::kStdout) || session.json()))
    session.FailUsage("'-' needs a pipe or a file, which --json cannot share");
  const answers::Transfer done =
      imports
          ? ImportVolume(session, remote, request, words[2], /*unpacks=*/true)
          : ExportVolume(session, remote, request, words[2]);
  session.Show(
      json::Value(json::Value::Object{{"transfer", json::Value(done.id())}}),
      {});
  session.Exit(Session::kOk);
}

void DeployWithImports(Session& session) {
  std::optional<TaskSession> remote;
  Deploy(session, [&](const VolumeStream::Request& request,
                      const std::string& directory) {
    if (!remote) remote.emplace(session);
    ImportVolume(session, *remote, request, directory, /*unpacks=*/false);
  });
}

}  // namespace quorate::cli::commands
