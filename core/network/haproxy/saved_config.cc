#include "core/network/haproxy/saved_config.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::haproxy {
namespace {

constexpr char kHolderComment[] = "# holder\t";

// The first release wrote no holders. Its proxies are named "<id>_<port>", with
// '_' for each '/', and no valid id contains '_'.
Holders InferHolders(absl::string_view config) {
  // The positions in "use_backend NAME if { var(txn.host) -m str HOST... }".
  constexpr size_t kName = 1;
  constexpr size_t kFirstHost = 7;
  Holders holders;
  for (absl::string_view line : absl::StrSplit(config, '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (words.size() <= kName) continue;
    const std::string& name = words[kName];
    const size_t end = name.rfind('_');
    const std::string id =
        "/" + absl::StrReplaceAll(name.substr(0, end), {{"_", "/"}});
    if (words.front() == "listen") {
      holders["port " + name.substr(end + 1)].insert(id);
    }
    if (words.front() != "use_backend") continue;
    const std::string& last = words[words.size() - 2];
    const std::string path = last.starts_with('/') ? last : "/";
    for (size_t i = kFirstHost; i < words.size() && words[i] != "}"; ++i) {
      holders[words[i] + path].insert(id);
    }
  }
  return holders;
}

Holders ParseHolders(absl::string_view config) {
  Holders holders;
  for (absl::string_view line : absl::StrSplit(config, '\n')) {
    if (!absl::ConsumePrefix(&line, kHolderComment)) continue;
    const std::pair<std::string, std::string> fields =
        absl::StrSplit(line, '\t');
    std::string id;
    if (absl::CUnescape(fields.second, &id)) holders[fields.first].insert(id);
  }
  return holders.empty() ? InferHolders(config) : holders;
}

}  // namespace

SavedConfig ReadSavedConfig(absl::string_view text) {
  return {.holders = ParseHolders(text),
          .ipv6_is_opt_in =
              !text.empty() && !absl::StrContains(text, kIpv6ByDefaultComment)};
}

std::string RenderHolders(const Holders& holders) {
  std::string text = "\n";
  for (const auto& [claim, ids] : holders) {
    for (const std::string& id : ids) {
      absl::StrAppend(&text, kHolderComment, claim, "\t", absl::CHexEscape(id),
                      "\n");
    }
  }
  return text;
}

}  // namespace quorate::haproxy
