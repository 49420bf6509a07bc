// io::LocalHost for a process of a simulated host. It has one address and no
// mounts, and its user is root.

#ifndef QUORATE_SIM_USER_SHELL_SIMULATED_HOST_H_
#define QUORATE_SIM_USER_SHELL_SIMULATED_HOST_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/local_host.h"
#include "sim/world/machine.h"

namespace quorate::sim {

class SimulatedHost final : public io::LocalHost, private io::Programs {
 public:
  // `process` outlives this object.
  explicit SimulatedHost(Process& process) : process_(process) {}

  // What is installed. A program runs in the calling process.
  std::map<std::string, std::function<Result(const Call&)>> installed;
  std::set<std::string> groups = {"root"};
  io::Units* service_manager = nullptr;  // Null for a host without units.

  std::map<std::string, std::string> Variables() override { return variables_; }
  void SetVariable(const std::string& name,
                   const std::optional<std::string>& value) override;
  absl::StatusOr<std::string> WorkingDirectory() override { return "/"; }
  bool IsRoot() override { return true; }
  int64_t ProcessId() override;
  bool IsShortOfCpu() override { return false; }

  io::Disk& disk() override { return process_.disk(); }
  bool Exists(const std::string& path) override {
    return disk().RealPath(path).ok();
  }
  absl::StatusOr<std::string> ReadFile(const std::string& path) override;
  absl::Status WriteFile(const std::string& path, absl::string_view content,
                         uint32_t mode) override;
  absl::Status CreateFile(const std::string& path, absl::string_view content,
                          uint32_t mode) override;
  absl::Status ReplaceFile(const std::string& path, absl::string_view content,
                           uint32_t mode) override;
  absl::Status SetMode(const std::string& path, uint32_t mode) override;
  absl::Status SetGroup(const std::string& path,
                        const std::string& group) override;
  absl::Status SetOwnerOfTree(const std::string& path, const std::string& user,
                              const std::string& group) override;
  uint32_t SetFileMask(uint32_t mask) override;
  absl::Status DetachMounts(const std::string&) override {
    return absl::OkStatus();
  }
  bool AreOnOneDisk(const std::string& a, const std::string& b) override {
    return Exists(a) && Exists(b);
  }

  std::string Name() override { return process_.host().name(); }
  absl::StatusOr<std::vector<io::InterfaceAddress>> Addresses() override;
  absl::StatusOr<std::vector<io::HostRoute>> Routes() override;
  absl::StatusOr<std::string> SourceAddress(
      const io::Endpoint& server) override;
  absl::StatusOr<std::shared_ptr<void>> HoldPort(const io::Endpoint& at,
                                                 bool is_tcp) override;

  io::Programs& programs() override { return *this; }
  io::Units& units() override;

 private:
  absl::StatusOr<std::string> Find(const std::string& name) override;
  Result Run(const Call& call) override;
  // It is a disk call, at which the process may die.
  absl::StatusOr<FileSystem::NodePtr> NodeAt(const std::string& path);

  Process& process_;
  std::map<std::string, std::string> variables_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_SHELL_SIMULATED_HOST_H_
