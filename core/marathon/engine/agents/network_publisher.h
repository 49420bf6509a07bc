// Tells the master the names and the instances of the apps and pods that are on
// cluster networks.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_NETWORK_PUBLISHER_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_NETWORK_PUBLISHER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

class NetworkPublisher {
 public:
  // Both arguments outlive the publisher.
  NetworkPublisher(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  // When this value changes, the instance's workload must be touched.
  static std::pair<int, uint32_t> StateOf(const Instance& instance);

  // The workload may have changed or gone.
  void Touch(const std::string& id) { touched_.insert(id); }
  // Sends what has changed. A launch that is sent afterwards finds it in
  // effect.
  void Flush();

  // Sends all services again. A master that has not `asked` is spared an empty
  // list, because it may not know the extension.
  void PublishAll(bool asked);

  // Lets a load balancer or a Marathon at `ip` reach guarded host ports. The
  // master keeps the address only in memory, so callers repeat this.
  void NoteCaller(const std::string& ip);

 private:
  void Send(const std::string& publication);

  Context& context_;
  CallQueue& calls_;
  std::set<std::string> touched_;
  std::map<std::string, std::string> published_;  // Serialized, by id.
  io::Timer retry_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_NETWORK_PUBLISHER_H_
