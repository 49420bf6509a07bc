#include "core/cli/setup/help.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace quorate::cli {
namespace {

// `pages` begin like "mesos label unset HOST", without "usage: ".
std::string ListOfVerbs(const std::vector<std::string>& pages) {
  if (pages.empty()) return "";
  std::string rows, command;
  for (const std::string& page : pages) {
    // The name ends before the first word such as HOST, --all or agent|master.
    const size_t other =
        std::min(page.find(" -"),
                 page.find_first_not_of("abcdefghijklmnopqrstuvwxyz- "));
    const std::string name = page.substr(0, page.find_last_of(" \n", other));
    command = name.substr(0, name.rfind(' '));
    std::string summary = page.substr(page.find("\n\n") + 2);
    summary[0] = absl::ascii_tolower(summary[0]);
    absl::StrAppendFormat(&rows, "  %-12s  %s\n",
                          name.substr(name.rfind(' ') + 1),
                          summary.substr(0, summary.find('.')));
  }
  return absl::StrCat("\nverbs\n", rows, "\n'", command,
                      " VERB --help' explains one verb.\n");
}

}  // namespace

std::string HelpPage(absl::string_view usage, absl::string_view command,
                     const std::vector<std::string>& words) {
  std::vector<std::string> verbs = absl::StrSplit(usage, "\nusage: ");
  std::string text = verbs.front();
  verbs.erase(verbs.begin());
  text += ListOfVerbs(verbs);
  std::string name = absl::StrCat("mesos ", command);
  // One word may leave several verbs, as in 'mesos security token'.
  for (const std::string& word : words) {
    absl::StrAppend(&name, " ", word);
    std::erase_if(verbs, [&](const std::string& page) {
      const std::string synopsis = page.substr(0, page.find("example: "));
      return !absl::StrContains(synopsis, name + " ") &&
             !absl::StrContains(synopsis, name + "\n");
    });
    if (verbs.size() == 1) text = "usage: " + verbs.front();
  }
  return absl::StrReplaceAll(text, {{"\nexample: ", "\n\nexample: "}});
}

}  // namespace quorate::cli
