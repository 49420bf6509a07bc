// The framing of a wire::Link, without I/O.

#ifndef QUORATE_CORE_PROTOCOL_LINK_FRAME_H_
#define QUORATE_CORE_PROTOCOL_LINK_FRAME_H_

#include <cstddef>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/link/link.h"

namespace quorate::wire {

// The size of the length and checksum that precede the payload.
inline constexpr size_t kFrameHeaderBytes = 8;

std::string EncodeFrame(absl::string_view payload);

// Decodes frames incrementally. Its memory grows with the bytes received, not
// with the length that a header announces.
class FrameDecoder {
 public:
  explicit FrameDecoder(size_t max_frame_bytes = kMaxFrameBytes)
      : max_frame_bytes_(max_frame_bytes) {}

  void set_max_frame_bytes(size_t bytes) { max_frame_bytes_ = bytes; }
  void Add(absl::string_view bytes);
  // Frees the memory of the frames that Next has returned.
  void Compact();
  size_t buffered_bytes() const { return buffer_.size() - begin_; }

  // Returns true if the next frame is complete; `*payload` is then valid until
  // the next Add or Compact. Returns DataLoss for a bad length or checksum,
  // after which the stream cannot be trusted.
  absl::StatusOr<bool> Next(absl::string_view* payload);

 private:
  size_t max_frame_bytes_;
  std::string buffer_;
  size_t begin_ = 0;  // The bytes before this offset are consumed.
};

std::string EncodeHandshake(const Handshake& handshake);
// Returns InvalidArgument if `payload` is not a handshake.
absl::StatusOr<Handshake> DecodeHandshake(absl::string_view payload);

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_LINK_FRAME_H_
