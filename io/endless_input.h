// A value of ContainerSpec::stdin_path that names no file.

#ifndef QUORATE_IO_ENDLESS_INPUT_H_
#define QUORATE_IO_ENDLESS_INPUT_H_

namespace quorate::io {

// The input is an empty pipe that never ends, even if the launcher does.
inline constexpr char kEndlessInput[] = "pipe:";

}  // namespace quorate::io

#endif  // QUORATE_IO_ENDLESS_INPUT_H_
