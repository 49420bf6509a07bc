// Runs a function on a stack of its own, in turns with its caller, so that
// sequential code can wait inside a simulated process. There is no thread.

#ifndef QUORATE_SIM_USER_SHELL_FIBER_H_
#define QUORATE_SIM_USER_SHELL_FIBER_H_

#include <ucontext.h>

#include <cstddef>
#include <functional>
#include <memory>

#include "io/clock.h"

namespace quorate::sim {

class Fiber {
 public:
  // `body` throws nothing. Once begun, it must end before this is destroyed.
  explicit Fiber(std::function<void()> body);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Runs the body until it yields or ends.
  void Resume();
  void Yield();
  bool has_ended() const { return has_ended_; }

 private:
  struct Side {
    ucontext_t context = {};
    const void* stack = nullptr;
    size_t bytes = 0;
  };

  static void Enter();
  static void Switch(Side& from, Side& to);

  const std::function<void()> body_;
  const std::unique_ptr<char[]> stack_;
  Side own_;
  Side caller_;
  bool has_ended_ = false;
};

// A fiber that a process' event loop resumes.
class ProcessFiber {
 public:
  // `on_end` runs on the loop after `body`, and may destroy this object.
  ProcessFiber(io::Clock& clock, std::function<void()> body,
               std::function<void()> on_end);
  // Lets a body that has begun run to its end.
  ~ProcessFiber();

  // For the body. False if this object is being destroyed.
  bool Await(const std::function<bool()>& done);

 private:
  void ResumeLater();

  io::Clock& clock_;
  const std::function<void()> on_end_;
  const std::function<bool()>* awaited_ = nullptr;
  bool is_killed_ = false;
  Fiber fiber_;
  io::Timer timer_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_SHELL_FIBER_H_
