#include "prod/containers/fetcher/request.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::prod {

using Action = io::FetchTarget::Action;

std::string EncodeFetchRequest(const FetchRequest& request) {
  const std::vector<std::string> fields = {
      request.source.uri,
      request.source.user,
      absl::StrCat(request.source.stall_timeout.count()),
      absl::StrCat(request.source.max_bytes),
      request.cache_file,
      request.target.sandbox.root,
      request.target.sandbox.relative,
      request.target.file,
      absl::StrCat(static_cast<int>(request.target.action)),
      request.source.network_namespace};
  return absl::StrJoin(fields, absl::string_view("\0", 1));
}

absl::StatusOr<FetchRequest> DecodeFetchRequest(absl::string_view bytes) {
  const std::vector<std::string> fields = absl::StrSplit(bytes, '\0');
  int64_t stall_ns = 0;
  uint64_t max_bytes = 0;
  uint32_t action = 0;
  if (fields.size() != 10 || !absl::SimpleAtoi(fields[2], &stall_ns) ||
      !absl::SimpleAtoi(fields[3], &max_bytes) ||
      !absl::SimpleAtoi(fields[8], &action) ||
      action > static_cast<uint32_t>(Action::kDecompress)) {
    return absl::InvalidArgumentError("malformed fetch request");
  }
  return FetchRequest{
      .source = {fields[0], fields[1], io::Duration(stall_ns), max_bytes,
                 fields[9]},
      .cache_file = fields[4],
      .target = {
          {fields[5], fields[6]}, fields[7], static_cast<Action>(action)}};
}

}  // namespace quorate::prod
