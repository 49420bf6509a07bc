// Ends streamed responses whose caller has lost the right to read them.

#ifndef QUORATE_CORE_SECURITY_AUTH_STREAM_REGISTRY_H_
#define QUORATE_CORE_SECURITY_AUTH_STREAM_REGISTRY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "core/base/http/server.h"

namespace quorate::auth {

class StreamRegistry {
 public:
  // If `responder` starts a stream of unknown length, CutRevoked watches it.
  // The responder and the stream may outlive the registry.
  void Watch(http::Responder& responder, std::function<bool()> is_allowed);

  // Cuts each stream whose `is_allowed` returns false. Its writer is notified
  // as if the client had left.
  void CutRevoked();

 private:
  class Sink;
  class Stream;
  struct Streams {
    uint64_t next_id = 0;
    std::map<uint64_t, Stream*> by_id;
  };

  const std::shared_ptr<Streams> streams_ = std::make_shared<Streams>();
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_STREAM_REGISTRY_H_
