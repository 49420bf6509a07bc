#include "sim/user/shell/backup_site.h"

#include "core/cli/commands/backup_commands.h"

namespace quorate::sim::stack {
namespace {

class SimulatedBackupHost final : public cli::commands::BackupHost {
 public:
  explicit SimulatedBackupHost(BackupSite& site) : site_(site) {}

  std::string Name() override { return "host"; }
  int64_t UnixSeconds() override { return site_.now; }
  absl::StatusOr<std::string> AskAboutSchedule(
      const http::Request& request) override {
    if (request.method == "PUT") site_.schedule = request.body;
    return site_.schedule;
  }
  void AddKeys(const registry::RegistryState&, store::State&) override {}
  bool HasImage(const wire::BuiltImage&) override { return true; }
  backup::Restic& Open(const cli::commands::RepositoryAccess&,
                       const registry::RegistryState&) override {
    return site_.restic;
  }

 private:
  BackupSite& site_;
};

}  // namespace

std::shared_ptr<cli::commands::BackupHost> BackupSite::NewHost() {
  return std::make_shared<SimulatedBackupHost>(*this);
}

}  // namespace quorate::sim::stack
