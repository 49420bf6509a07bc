#include "prod/cmd/framework_host/subcommands.h"

#include <sys/stat.h>

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/store/backup_file.h"
#include "core/coordination/store/candidate.h"
#include "core/framework/host/transfer.h"
#include "core/log/tool/offline.h"
#include "core/marathon/state/storage/keys.h"
#include "io/status_macros.h"
#include "prod/cmd/framework_host/work_dir.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/platform/zookeeper/coordination.h"

namespace quorate::prod {
namespace {

// What both subcommands need.
class Tool {
 public:
  explicit Tool(const framework_host::FrameworkHostOptions& options,
                const TlsOptions& tls = {})
      : program_(absl::AsciiStrToLower(options.name)),
        location_(store::DescribeLocation(options.store)),
        environment_(&loop_, {.tls = tls}) {}

  Environment& environment() { return environment_; }
  io::Disk& disk() { return environment_.disk(); }
  const std::string& location() const { return location_; }

  // Unless `status` is OK, reports it and ends the process.
  void Require(const absl::Status& status, absl::string_view subject) {
    if (status.ok()) return;
    std::fputs(
        absl::StrCat(program_, ": ", subject, ": ", status.message(), "\n")
            .c_str(),
        stderr);
    // Otherwise the candidate's znode would delay the next election.
    static_cast<ZooKeeperCoordination&>(environment_.coordination())
        .CloseSessions();
    std::_Exit(io::kExitFailure);
  }

  void Succeed(absl::string_view message) {
    std::puts(std::string(message).c_str());
    std::fflush(stdout);
    environment_.Exit(io::kExitOk, message);
  }

 private:
  const std::string program_;
  const std::string location_;
  EventLoop loop_;
  Environment environment_;
};

// Opening a replica that has joined no log yet would form a new, empty one.
absl::Status CheckJoined(io::Disk& disk, const store::StoreOptions& store) {
  if (store.zookeeper) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto summary,
                   log_tool::Summarize(disk, store::LogDirectory(store)));
  if (!summary.identity.cluster_id().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this replica has not joined a log; take the backup on another host");
}

}  // namespace

void RunBackup(const framework_host::FrameworkHostOptions& options,
               const TlsOptions& tls, const std::string& file, bool force) {
  Tool tool(options, tls);
  if (!force && tool.disk().Stat(file).ok()) {
    tool.Require(
        absl::AlreadyExistsError("it exists; add --force to replace it"), file);
  }
  const auto save = [&](const absl::StatusOr<store::State>& state) {
    tool.Require(state.status(), tool.location());
    if (state->empty()) {
      tool.Require(absl::NotFoundError("nothing is stored there"),
                   tool.location());
    }
    // Definitions often contain passwords.
    umask(S_IRWXG | S_IRWXO);
    tool.Require(tool.disk().WriteFileDurably(
                     file, store::EncodeBackup(options.name, *state)),
                 file);
    tool.Succeed(absl::StrCat("Saved ", state->size(), " keys from ",
                              tool.location(), " to ", file));
  };

  absl::StatusOr<std::unique_ptr<io::FileLock>> lock = nullptr;
  if (!options.store.zookeeper) {
    if (absl::Status there =
            tool.disk().Stat(store::LogDirectory(options.store)).status();
        !there.ok()) {
      tool.Require(absl::IsNotFound(there)
                       ? absl::NotFoundError("nothing is stored there")
                       : there,
                   tool.location());
    }
    lock = LockWorkDir(tool.disk(), options.store.work_dir);
  }
  std::unique_ptr<framework_host::Transfer> transfer;
  if (absl::IsFailedPrecondition(lock.status())) {
    const auto address = ReadAddress(tool.disk(), options.store.work_dir);
    tool.Require(address.status(), tool.location());
    transfer =
        framework_host::FetchState(tool.environment(), options, *address, save);
  } else {
    tool.Require(lock.status(), tool.location());
    tool.Require(CheckJoined(tool.disk(), options.store), tool.location());
    transfer = framework_host::ReadStore(tool.environment(), options, save);
  }
  tool.environment().Run();
}

void RunRestore(const framework_host::FrameworkHostOptions& options,
                const std::string& file, bool force) {
  Tool tool(options);
  const absl::StatusOr<std::string> bytes = tool.disk().ReadFile(file);
  tool.Require(bytes.status(), "cannot read the backup");
  absl::StatusOr<store::State> state =
      backup::DecodeFramework(options.name, *bytes);
  tool.Require(state.status(), file);

  absl::StatusOr<std::unique_ptr<io::FileLock>> lock = nullptr;
  if (!options.store.zookeeper) {
    lock = LockWorkDir(tool.disk(), options.store.work_dir);
  }
  tool.Require(lock.status(), tool.location());
  const size_t keys = state->size();
  // Marathon then searches for the volumes that the backup lacks, and Chronos
  // skips the runs that may have taken place since.
  (*state)[std::string(marathon::keys::kRestored)] = "";
  const std::unique_ptr<framework_host::Transfer> transfer =
      framework_host::WriteStore(
          tool.environment(), options, *std::move(state), force,
          [&](const absl::Status& status) {
            tool.Require(status, tool.location());
            tool.Succeed(absl::StrCat("Restored ", keys, " keys from ", file,
                                      " to ", tool.location()));
          });
  tool.environment().Run();
}

}  // namespace quorate::prod
