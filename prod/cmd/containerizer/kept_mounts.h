// The supervisor's repair of its container's mounts (supervision.h: --keep).

#ifndef QUORATE_PROD_CMD_CONTAINERIZER_KEPT_MOUNTS_H_
#define QUORATE_PROD_CMD_CONTAINERIZER_KEPT_MOUNTS_H_

#include <poll.h>
#include <sys/types.h>

#include <span>

namespace quorate::prod {

class KeptMounts {
 public:
  // `words` follow the option, and outlive this object. Without any, or if
  // `child` has already ended, it does nothing.
  KeptMounts(pid_t child, std::span<const char* const> words);

  // For poll(2). It reports each change of the container's mounts.
  pollfd changes() const { return {mount_table_, POLLPRI, 0}; }
  // True while a target is missing, whose return is no such change.
  bool is_incomplete() const { return is_incomplete_; }

  void Restore();

 private:
  // Runs `work` in the container's mount namespace. False if it cannot enter.
  template <typename Work>
  bool Inside(Work work) const;
  bool Restore(const char* mode, const char* source, const char* target) const;

  const std::span<const char* const> words_;
  int self_ = -1;  // This process's directory in /proc.
  int container_ = -1;
  int mount_table_ = -1;
  bool is_incomplete_ = false;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_CONTAINERIZER_KEPT_MOUNTS_H_
