// The supervisor's copying of its container's output (supervision.h: --logs).

#ifndef QUORATE_PROD_CMD_CONTAINERIZER_LOG_PIPES_H_
#define QUORATE_PROD_CMD_CONTAINERIZER_LOG_PIPES_H_

#include <poll.h>
#include <sys/types.h>

#include <array>
#include <optional>

#include "prod/containers/stdio/log_file.h"

namespace quorate::prod {

class LogPipes {
 public:
  // Absent unless `option` is a valid --logs. With 0 files, output is dropped.
  static std::optional<LogPipes> FromOption(const char* option);

  // For poll(2). A pipe that has ended has the descriptor -1.
  pollfd input(int stream) const { return {inputs_[stream], POLLIN, 0}; }

  // Copies one buffer of the stream 0 or 1. False if the pipe was empty.
  bool Copy(int stream);
  // Copies what is left after the container's last process has ended.
  void Drain();

 private:
  LogPipes(Rotation rotation, uid_t uid, gid_t gid);

  std::array<int, 2> inputs_ = {0, 1};
  std::array<LogFile, 2> files_;
  const bool discards_;
  const uid_t uid_;
  const gid_t gid_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_CONTAINERIZER_LOG_PIPES_H_
