#include "prod/system/linux_system.h"

#include <sys/sysinfo.h>

#include <cerrno>
#include <cmath>

#include "absl/status/status.h"

namespace quorate::prod {
namespace {

// The kernel reports fixed-point numbers; two decimals are what uptime prints.
double Load(uint64_t fixed_point) {
  return std::round(std::ldexp(fixed_point, -SI_LOAD_SHIFT) * 100) / 100;
}

class SysinfoSystem final : public io::System {
 public:
  absl::StatusOr<io::SystemStats> Stats() const override {
    struct sysinfo info{};
    if (sysinfo(&info) != 0) return absl::ErrnoToStatus(errno, "sysinfo");
    return io::SystemStats{.cpus = get_nprocs(),
                           .load_1min = Load(info.loads[0]),
                           .load_5min = Load(info.loads[1]),
                           .load_15min = Load(info.loads[2]),
                           .memory_total_bytes = info.totalram * info.mem_unit,
                           .memory_free_bytes = info.freeram * info.mem_unit};
  }
};

}  // namespace

const io::System* LinuxSystem() {
  static const SysinfoSystem system;
  return &system;
}

}  // namespace quorate::prod
