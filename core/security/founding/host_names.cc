#include "core/security/founding/host_names.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/http/url.h"
#include "core/flags/text.h"

namespace quorate::founding {

absl::Status CheckHostName(const std::string& name) {
  constexpr size_t kMaxNameBytes = 240;  // It becomes a file name too.
  constexpr size_t kMaxLabelBytes = 63;
  const auto is_label = [](absl::string_view label) {
    return !label.empty() && label.size() <= kMaxLabelBytes &&
           label.front() != '-' && std::ranges::all_of(label, [](char c) {
             return absl::ascii_isalnum(c) || c == '-' || c == '_';
           });
  };
  const std::vector<absl::string_view> labels = absl::StrSplit(name, '.');
  const bool numeric = name.find_first_not_of("0123456789.") == name.npos;
  if (numeric ? http::IsIpv4Address(name)
              : name.size() <= kMaxNameBytes &&
                    std::ranges::all_of(labels, is_label)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", flags::Printable(name),
                   "' is not a host name or an IPv4 address without a port"));
}

}  // namespace quorate::founding
