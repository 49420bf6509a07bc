// Answers the agents' requests for uploaded files.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_FILE_SENDER_H_
#define QUORATE_CORE_MARATHON_VOLUMES_FILE_SENDER_H_

#include <cstddef>
#include <optional>
#include <string>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/volumes/file_store.h"
#include "core/protocol/volumes/files.pb.h"
#include "io/clock.h"

namespace quorate::marathon {

class FileSender {
 public:
  FileSender(io::Clock& clock, CallQueue& calls, const FileStore& files)
      : clock_(clock), calls_(calls), files_(files) {}

  void OnRequest(const std::string& agent_id,
                 const volumes::FileRequest& request);
  // A serialized FileChunk, or no value if the request is dropped.
  std::optional<std::string> Answer(const volumes::FileRequest& request);

 private:
  io::Clock& clock_;
  CallQueue& calls_;
  const FileStore& files_;
  io::Instant second_ends_;
  size_t sent_bytes_ = 0;  // In that second.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_FILE_SENDER_H_
