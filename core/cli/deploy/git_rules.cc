#include "core/cli/deploy/git_rules.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::cli::follow {
namespace {

// The best comes first.
std::vector<std::string> CandidateRefs(const std::string& branch) {
  if (branch.empty() || branch == "HEAD") return {"HEAD"};
  if (branch.starts_with("refs/")) return {branch};
  return {"refs/heads/" + branch, "refs/" + branch, "refs/tags/" + branch,
          "refs/remotes/" + branch};
}

struct GitServerName {
  std::string prefix;  // "https://example.com:8443/" or "git@example.com:"
  std::string host;
};

GitServerName ServerOfRepository(absl::string_view url) {
  const size_t scheme = url.find("://");
  const size_t start = scheme == url.npos ? 0 : scheme + 3;
  const char* separator = scheme == url.npos ? ":" : "/";
  const size_t bracket = url.substr(0, url.find('/', start)).find(']');
  url =
      url.substr(0, url.find(separator, bracket == url.npos ? start : bracket));
  absl::string_view host = url.substr(start);
  host.remove_prefix(host.rfind('@') + 1);
  host = absl::StartsWith(host, "[") ? host.substr(1, host.find(']') - 1)
                                     : host.substr(0, host.find(':'));
  return {absl::StrCat(url, separator), std::string(host)};
}

}  // namespace

std::vector<std::string> RefPatterns(const std::string& branch) {
  std::vector<std::string> patterns;
  for (const std::string& name : CandidateRefs(branch))
    patterns.insert(patterns.end(), {name, name + "^{}"});
  return patterns;
}

absl::StatusOr<GitRef> ChooseRef(const std::string& branch,
                                 absl::string_view listing) {
  if (branch.size() == 40 && std::ranges::all_of(branch, absl::ascii_isxdigit))
    return GitRef{branch, absl::AsciiStrToLower(branch)};
  std::map<std::string, std::string> objects;
  for (const absl::string_view line : absl::StrSplit(listing, '\n')) {
    const std::pair<std::string, std::string> row = absl::StrSplit(line, '\t');
    objects[row.second] = row.first;
  }
  for (const std::string& name : CandidateRefs(branch)) {
    // The first form is the commit of an annotated tag.
    for (const std::string& key : {name + "^{}", name}) {
      if (objects.contains(key)) return GitRef{name, objects[key]};
    }
  }
  return absl::NotFoundError(absl::StrCat(
      "the repository has no ",
      branch.empty() ? "default branch" : "branch or tag '" + branch + "'",
      "; push it, or name another with --branch"));
}

bool IsCloneRefused(absl::string_view errors) {
  constexpr const char* kRefusals[] = {
      // Over HTTP.
      "Authentication failed", "terminal prompts disabled",
      "returned error: 401", "returned error: 403", "/' not found",
      // Over SSH. Servers say of a private repository that it does not exist.
      "Permission denied (", "Repository not found", "don't have permission",
      "access denied", "does not appear to be a git repository",
      // No server was asked.
      "' not allowed", "' does not exist", "No url found", "ssh: not found"};
  return std::ranges::any_of(kRefusals, [&](const char* words) {
    return absl::StrContains(errors, words);
  });
}

bool IsSshKey(absl::string_view credentials) {
  return absl::StartsWith(credentials, "-----BEGIN");
}

GitSettings CredentialSettings(absl::string_view url,
                               absl::string_view credentials) {
  const auto [prefix, host] = ServerOfRepository(url);
  const std::string rewrite = "url." + prefix + ".insteadOf";
  if (!prefix.starts_with("https://") && !prefix.starts_with("http://")) {
    if (!IsSshKey(credentials)) return {};
    return {{rewrite, "https://" + host + "/"}};
  }
  if (IsSshKey(credentials)) return {};
  GitSettings settings = {{rewrite, "git@" + host + ":"},
                          {rewrite, "ssh://git@" + host + "/"}};
  if (credentials.empty()) return settings;
  const char* user = absl::StrContains(credentials, ':') ? "" : "git:";
  settings.emplace_back(
      "http." + prefix + ".extraHeader",
      "Authorization: Basic " +
          absl::Base64Escape(absl::StrCat(user, credentials)));
  return settings;
}

std::string SshKeySettings(absl::string_view url, absl::string_view key_file) {
  return absl::StrCat("Match host ", ServerOfRepository(url).host,
                      "\nIdentityFile ", key_file, "\n");
}

}  // namespace quorate::cli::follow
