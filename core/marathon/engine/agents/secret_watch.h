// Keeps State::stored_secrets up to date.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_SECRET_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_SECRET_WATCH_H_

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/protocol/wire/secret_names.h"

namespace quorate::marathon {

class SecretWatch {
 public:
  SecretWatch(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  void OnSubscribed();
  void OnDisconnected();
  void OnNames(const wire::SecretNames& names);

 private:
  Context& context_;
  CallQueue& calls_;
  io::Timer repeat_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_SECRET_WATCH_H_
