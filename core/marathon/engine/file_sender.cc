#include "core/marathon/engine/file_sender.h"

#include <chrono>
#include <string>

#include "core/marathon/engine/agent_message.h"
#include "core/volume_protocol/files/file_options.h"
#include "core/volume_protocol/files/files.pb.h"

namespace quorate::marathon {
namespace {

constexpr size_t kFileChunkBytes = 256 << 10;
// Files share the connection to the master with launches and kills. A request
// beyond this is dropped, and its agent asks again.
constexpr size_t kFileBytesPerSecond = 16 << 20;

}  // namespace

bool FileSender::OnEvent(const mesos::v1::scheduler::Event& event) {
  const auto& message = event.message();
  volumes::FileChunk chunk;
  if (message.executor_id().value() != volumes::kFilesChannel ||
      !chunk.mutable_request()->ParseFromString(message.data())) {
    return false;
  }
  if (clock_.Now() >= second_ends_) {
    second_ends_ = clock_.Now() + std::chrono::seconds(1);
    sent_bytes_ = 0;
  }
  if (sent_bytes_ >= kFileBytesPerSecond) return true;
  const std::string* archive = files_.Find(chunk.request().name());
  const size_t offset = chunk.request().offset();
  if (archive != nullptr && offset < archive->size()) {
    chunk.set_data(archive->substr(offset, kFileChunkBytes));
    chunk.set_last(offset + kFileChunkBytes >= archive->size());
  }
  sent_bytes_ += chunk.ByteSizeLong();
  calls_.Send(MessageToAgent(message.agent_id().value(), volumes::kFilesChannel,
                             chunk.SerializeAsString()));
  return true;
}

}  // namespace quorate::marathon
