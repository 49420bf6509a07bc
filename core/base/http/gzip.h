// Compresses and decompresses message bodies with gzip.

#ifndef QUORATE_CORE_BASE_HTTP_GZIP_H_
#define QUORATE_CORE_BASE_HTTP_GZIP_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::http {

std::string Gzip(absl::string_view bytes);

// Compresses one body piece by piece. Both methods return the next bytes of the
// result, which may be none.
class GzipEncoder {
 public:
  GzipEncoder();
  ~GzipEncoder();

  std::string Add(absl::string_view bytes) { return Deflate(bytes, false); }
  std::string Finish(absl::string_view bytes) { return Deflate(bytes, true); }

 private:
  struct State;

  std::string Deflate(absl::string_view bytes, bool finish);

  const std::unique_ptr<State> stream_;
};

// InvalidArgument when `bytes` are not exactly one gzip stream;
// ResourceExhausted when they unpack to more than `max_bytes`, of which no more
// than that are held in memory.
absl::StatusOr<std::string> Gunzip(absl::string_view bytes, size_t max_bytes);

// Whether a message with these Accept-Encoding fields, joined by commas, may be
// answered in gzip.
bool AcceptsGzip(const std::optional<std::string>& accept_encoding);

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_GZIP_H_
