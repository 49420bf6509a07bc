#include "core/network/overlay/resolver/resolv_conf.h"

#include "absl/strings/str_split.h"

namespace quorate::overlay {

ResolvSettings ResolvSettings::Parse(absl::string_view text,
                                     bool keep_loopback) {
  ResolvSettings settings;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find_first_of("#;")),
                       absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.size() < 2) continue;
    const bool loopback = words[1].starts_with("127.") || words[1] == "::1";
    if (words[0] == "nameserver" && (keep_loopback || !loopback)) {
      settings.servers.push_back(words[1]);
    } else if (words[0] == "search" || words[0] == "domain") {
      settings.search.assign(words.begin() + 1, words.end());
    } else if (words[0] == "options") {
      settings.options.insert(settings.options.end(), words.begin() + 1,
                              words.end());
    }
  }
  return settings;
}

void ResolvSettings::Override(const ResolvSettings& other) {
  if (!other.servers.empty()) servers = other.servers;
  if (!other.search.empty()) search = other.search;
  if (!other.options.empty()) options = other.options;
}

}  // namespace quorate::overlay
