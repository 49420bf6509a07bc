// The query string of a request. Unlike http::Request::query, it keeps all
// values of a repeated parameter.

#ifndef QUORATE_CORE_MARATHON_HTTP_QUERY_H_
#define QUORATE_CORE_MARATHON_HTTP_QUERY_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::marathon {

class Query {
 public:
  // InvalidArgument if a boolean parameter is neither true nor false, or if
  // `dryRun` is misspelled: ignoring either could start an unwanted deployment.
  static absl::StatusOr<Query> Parse(absl::string_view target);

  // The values of `name` and of `name[]`, in order.
  std::vector<std::string> All(absl::string_view name) const;
  std::optional<std::string> Last(absl::string_view name) const;
  bool Flag(absl::string_view name, bool fallback = false) const;

 private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_QUERY_H_
