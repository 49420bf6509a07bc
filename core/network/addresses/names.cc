#include "core/network/addresses/names.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::overlay {
namespace {

constexpr size_t kMaxLabelBytes = 63;
constexpr size_t kMaxPathBytes = 100;  // Of a network, and of an alias.
// This leaves room for "tasks." and kDomain.
constexpr size_t kMaxNameBytes = 230;

bool AreLabels(absl::string_view text, char separator) {
  const std::vector<absl::string_view> labels = absl::StrSplit(text, separator);
  return std::ranges::all_of(labels, [](absl::string_view label) {
    return !label.empty() && label.size() <= kMaxLabelBytes &&
           label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") ==
               label.npos;
  });
}

std::string ReversedPath(absl::string_view path) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(path, '/', absl::SkipEmpty());
  return absl::StrJoin(parts.rbegin(), parts.rend(), ".");
}

std::vector<std::string> SplitAliases(absl::string_view label) {
  return absl::StrSplit(absl::AsciiStrToLower(label), absl::ByAnyChar(", "),
                        absl::SkipEmpty());
}

}  // namespace

absl::Status CheckNetworks(const std::vector<std::string>& networks) {
  if (std::ranges::none_of(networks, IsClusterNetwork)) return absl::OkStatus();
  size_t search_bytes = 0;
  for (const std::string& name : networks) {
    if (!IsClusterNetwork(name)) {
      return absl::InvalidArgumentError(
          "cluster networks, whose names begin with '/', cannot be combined "
          "with other networks; use one kind");
    }
    if (name.size() > kMaxPathBytes || !AreLabels(name.substr(1), '/')) {
      return absl::InvalidArgumentError(
          "the name of a cluster network is a path such as /shop/back, of at "
          "most 100 bytes; each part has 1 to 63 lower-case letters, digits, "
          "'-' and '_'");
    }
    search_bytes += SearchDomainOf(name).size() + 1;
  }
  if (networks.size() <= kMaxNetworksPerTask && search_bytes <= kMaxSearchBytes)
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "a task may join ", kMaxNetworksPerTask,
      " cluster networks, whose DNS domains may have ", kMaxSearchBytes,
      " bytes in all; use fewer networks or shorter names"));
}

absl::Status CheckAliases(absl::string_view label) {
  const std::vector<std::string> aliases = SplitAliases(label);
  if (aliases.size() <= kMaxAliases &&
      std::ranges::all_of(aliases, [](const std::string& alias) {
        return alias.size() <= kMaxPathBytes && IsServiceName(alias);
      })) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "must list at most ", kMaxAliases,
      " host names of up to 100 bytes, separated by commas, whose first part "
      "is not 'tasks'"));
}

bool IsServiceName(absl::string_view name) {
  return name.size() <= kMaxNameBytes && AreLabels(name, '.') &&
         name.substr(0, name.find('.')) != "tasks";
}

std::string SearchDomainOf(absl::string_view network) {
  return absl::StrCat(ReversedPath(network), ".", kDomain);
}

bool IsOwnNetwork(absl::string_view network, absl::string_view app_id) {
  const absl::string_view group = app_id.substr(0, app_id.rfind('/') + 1);
  return group.size() > 1 &&
         absl::StartsWith(absl::StrCat(network, "/"), group);
}

std::vector<std::string> NamesOn(absl::string_view network,
                                 absl::string_view app_id,
                                 absl::string_view aliases) {
  std::vector<std::string> names = {ReversedPath(app_id)};
  if (IsOwnNetwork(network, app_id))
    names.emplace_back(app_id.substr(app_id.rfind('/') + 1));
  for (const std::string& alias : SplitAliases(aliases)) names.push_back(alias);
  for (std::string& name : names) name += "." + ReversedPath(network);
  return names;
}

}  // namespace quorate::overlay
