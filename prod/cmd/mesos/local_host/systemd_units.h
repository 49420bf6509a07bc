// io::Units with systemctl.

#ifndef QUORATE_PROD_CMD_MESOS_LOCAL_HOST_SYSTEMD_UNITS_H_
#define QUORATE_PROD_CMD_MESOS_LOCAL_HOST_SYSTEMD_UNITS_H_

#include <string>
#include <vector>

#include "io/local_host.h"

namespace quorate::prod {

class SystemdUnits final : public io::Units {
 public:
  explicit SystemdUnits(io::LocalHost& host) : host_(host) {}

  bool IsAvailable() override;
  absl::StatusOr<std::vector<State>> States(const Names& names) override;
  absl::Status Start(const Names& names) override;
  absl::Status Stop(const Names& names) override;
  absl::Status Enable(const Names& names) override;
  absl::Status Disable(const Names& names) override;
  absl::Status Signal(const std::string& name, bool kills) override;
  absl::StatusOr<std::string> Journal(const std::string& name) override;

 private:
  io::Programs::Result Systemctl(Names words, const Names& names);
  absl::Status ChangeLinks(const char* verb, const Names& names);

  io::LocalHost& host_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_LOCAL_HOST_SYSTEMD_UNITS_H_
