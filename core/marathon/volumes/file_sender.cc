#include "core/marathon/volumes/file_sender.h"

#include <chrono>
#include <string>

#include "core/marathon/engine/context/private_messages.h"
#include "core/protocol/volumes/file_options.h"

namespace quorate::marathon {
namespace {

constexpr size_t kFileChunkBytes = 256 << 10;
// Files share the connection to the master with launches and kills. A request
// beyond this is dropped, and its agent asks again.
constexpr size_t kFileBytesPerSecond = 16 << 20;

}  // namespace

void FileSender::OnRequest(const std::string& agent_id,
                           const volumes::FileRequest& request) {
  if (const std::optional<std::string> chunk = Answer(request))
    calls_.Send(PrivateMessage(agent_id, volumes::kFilesChannel, *chunk));
}

std::optional<std::string> FileSender::Answer(
    const volumes::FileRequest& request) {
  if (clock_.Now() >= second_ends_) {
    second_ends_ = clock_.Now() + std::chrono::seconds(1);
    sent_bytes_ = 0;
  }
  if (sent_bytes_ >= kFileBytesPerSecond) return std::nullopt;
  volumes::FileChunk chunk;
  *chunk.mutable_request() = request;
  const std::string* archive = files_.Find(request.name());
  const size_t offset = request.offset();
  if (archive != nullptr && offset < archive->size()) {
    chunk.set_data(archive->substr(offset, kFileChunkBytes));
    chunk.set_last(offset + kFileChunkBytes >= archive->size());
  }
  sent_bytes_ += chunk.ByteSizeLong();
  return chunk.SerializeAsString();
}

}  // namespace quorate::marathon
