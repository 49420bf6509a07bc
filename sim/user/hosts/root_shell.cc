#include "sim/user/hosts/root_shell.h"

#include <glog/logging.h>

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/session.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/framework/host/transfer.h"
#include "io/status_macros.h"
#include "sim/user/hosts/model_units.h"
#include "sim/user/hosts/unit_flags.h"
#include "sim/user/shell/fiber.h"
#include "sim/user/terminal/scripted_terminal.h"

namespace quorate::sim {
namespace {

class RootShell final : public SimulatedShell {
 public:
  RootShell(JoinedHost& machine, Process& process,
            std::function<void(SimulatedShell&)> command, std::string& output,
            JoinedHost::Done done)
      : SimulatedShell(process),
        machine_(machine),
        own_(process),
        output_(output),
        fiber_(
            process.clock(),
            [this, command = std::move(command)] {
              code_ = StatusOf([&] { command(*this); });
            },
            [this, done = std::move(done)] { done(Outcome()); }) {
    using Call = io::Programs::Call;
    host().service_manager = &units_;
    host().groups.insert({"mesos", "mesos-logins", "marathon", "chronos",
                          "marathon-haproxy", "marathon-dns"});
    for (const char* name : {"haproxy", "unbound", "runc", "skopeo"})
      host().installed[name] = [](const Call&) {
        return io::Programs::Result{
            absl::UnimplementedError("it is not modelled")};
      };
    for (const char* name : {"marathon", "chronos"})
      host().installed[name] = [this, name](const Call& call) {
        return io::Programs::Result{
            RestoreFramework(name, call.arguments.at(2))};
      };
  }

  io::Terminal& terminal() override { return streams_; }
  void RunLoopUntil(const std::function<bool()>& done) override {
    if (!fiber_.Await(done)) Exit(kInterrupted);
  }

 private:
  absl::Status Outcome() {
    if (code_ == cli::commands::Session::kUsageError)
      return absl::InvalidArgumentError(output_);
    return code_ == 0 ? absl::OkStatus() : absl::UnknownError(output_);
  }

  // `marathon restore FILE`, or the same for Chronos.
  absl::Status RestoreFramework(const std::string& unit,
                                const std::string& file) {
    const auto flags = DefaultFrameworkFlags(machine_, unit);
    ASSIGN_OR_RETURN(const std::string bytes, own_.disk().ReadFile(file));
    ASSIGN_OR_RETURN(store::State state,
                     backup::DecodeFramework(flags.name, bytes));
    state[std::string(store::kRestoredKey)] = "";
    std::optional<absl::Status> written;
    const auto transfer = framework_host::WriteStore(
        own_, flags, std::move(state), /*overwrite=*/false,
        [&written](const absl::Status& status) { written = status; });
    RunLoopUntil([&written] { return written.has_value(); });
    return *written;
  }

  JoinedHost& machine_;
  Process& own_;
  std::string& output_;
  int code_ = 0;
  ScriptedTerminal streams_{{}, [this](int, absl::string_view bytes) {
                              LOG(INFO) << "mesos: " << bytes;
                              absl::StrAppend(&output_, bytes);
                            }};
  ModelUnits units_{machine_, *this};
  ProcessFiber fiber_;  // It unwinds the command while the others still exist.
};

}  // namespace

std::shared_ptr<void> StartAsRoot(JoinedHost& host, Process& process,
                                  std::function<void(SimulatedShell&)> command,
                                  std::string& output, JoinedHost::Done done) {
  return std::make_shared<RootShell>(host, process, std::move(command), output,
                                     std::move(done));
}

}  // namespace quorate::sim
