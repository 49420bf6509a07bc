// Runs a function on a stack of its own, in turns with its caller, so that
// sequential code can wait inside a simulated process. There is no thread.

#ifndef QUORATE_SIM_USER_SHELL_FIBER_H_
#define QUORATE_SIM_USER_SHELL_FIBER_H_

#include <ucontext.h>

#include <cstddef>
#include <functional>
#include <memory>

namespace quorate::sim::stack {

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

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SHELL_FIBER_H_
