// io::LocalHost on Linux.

#ifndef QUORATE_PROD_CMD_MESOS_LOCAL_HOST_LINUX_HOST_H_
#define QUORATE_PROD_CMD_MESOS_LOCAL_HOST_LINUX_HOST_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/local_host.h"
#include "prod/cmd/mesos/local_host/systemd_units.h"
#include "prod/event_loop.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod {

class LinuxHost final : public io::LocalHost, private io::Programs {
 public:
  // `loop` outlives this object.
  explicit LinuxHost(EventLoop& loop) : loop_(loop) {}

  std::map<std::string, std::string> Variables() override;
  void SetVariable(const std::string& name,
                   const std::optional<std::string>& value) override;
  absl::StatusOr<std::string> WorkingDirectory() override;
  bool IsRoot() override;
  int64_t ProcessId() override;
  bool IsShortOfCpu() override;

  io::Disk& disk() override { return disk_; }
  bool Exists(const std::string& path) override;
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
  absl::Status DetachMounts(const std::string& tree) override;
  bool AreOnOneDisk(const std::string& a, const std::string& b) override;

  std::string Name() override;
  absl::StatusOr<std::vector<io::InterfaceAddress>> Addresses() override;
  absl::StatusOr<std::vector<io::HostRoute>> Routes() override;
  absl::StatusOr<std::string> SourceAddress(
      const io::Endpoint& server) override;
  absl::StatusOr<std::shared_ptr<void>> HoldPort(const io::Endpoint& at,
                                                 bool is_tcp) override;

  io::Programs& programs() override { return *this; }
  io::Units& units() override { return units_; }

 private:
  absl::StatusOr<std::string> Find(const std::string& name) override;
  Result Run(const Call& call) override;

  EventLoop& loop_;
  PosixDisk disk_;
  SystemdUnits units_{*this};
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_LOCAL_HOST_LINUX_HOST_H_
