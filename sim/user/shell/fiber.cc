#include "sim/user/shell/fiber.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

// AddressSanitizer defines these, and must know which stack is in use.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void**, const void*, size_t);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void*, const void**,
                                                   size_t*);
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

namespace quorate::sim {
namespace {

constexpr size_t kFiberStackBytes = 2 << 20;

// makecontext cannot pass a pointer.
Fiber* resumed_fiber = nullptr;

}  // namespace

Fiber::Fiber(std::function<void()> body)
    : body_(std::move(body)),
      stack_(std::make_unique_for_overwrite<char[]>(kFiberStackBytes)) {
  PCHECK(getcontext(&own_.context) == 0);
  own_.stack = own_.context.uc_stack.ss_sp = stack_.get();
  own_.bytes = own_.context.uc_stack.ss_size = kFiberStackBytes;
  makecontext(&own_.context, Enter, 0);
}

void Fiber::Resume() {
  resumed_fiber = this;
  Switch(caller_, own_);
}

void Fiber::Yield() { Switch(own_, caller_); }

void Fiber::Enter() {
  Fiber& fiber = *resumed_fiber;
  if (__sanitizer_finish_switch_fiber != nullptr)
    __sanitizer_finish_switch_fiber(nullptr, &fiber.caller_.stack,
                                    &fiber.caller_.bytes);
  fiber.body_();
  fiber.has_ended_ = true;
  fiber.Yield();
}

void Fiber::Switch(Side& from, Side& to) {
  void* saved = nullptr;
  if (__sanitizer_start_switch_fiber != nullptr)
    __sanitizer_start_switch_fiber(&saved, to.stack, to.bytes);
  PCHECK(swapcontext(&from.context, &to.context) == 0);
  if (__sanitizer_finish_switch_fiber != nullptr)
    __sanitizer_finish_switch_fiber(saved, &to.stack, &to.bytes);
}

ProcessFiber::ProcessFiber(io::Clock& clock, std::function<void()> body,
                           std::function<void()> on_end)
    : clock_(clock), on_end_(std::move(on_end)), fiber_(std::move(body)) {
  ResumeLater();
}

ProcessFiber::~ProcessFiber() {
  is_killed_ = true;
  if (awaited_ != nullptr) fiber_.Resume();
}

bool ProcessFiber::Await(const std::function<bool()>& done) {
  awaited_ = &done;
  if (!is_killed_) fiber_.Yield();
  awaited_ = nullptr;
  return !is_killed_;
}

void ProcessFiber::ResumeLater() {
  timer_ = clock_.RunAfter(std::chrono::milliseconds(40), [this] {
    if (awaited_ == nullptr || (*awaited_)()) fiber_.Resume();
    fiber_.has_ended() ? on_end_() : ResumeLater();
  });
}

}  // namespace quorate::sim
