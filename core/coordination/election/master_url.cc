#include "core/coordination/election/master_url.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/flags/text.h"
#include "io/status_macros.h"

namespace quorate::election {
namespace {

constexpr absl::string_view kScheme = "zk://";
constexpr absl::string_view kExample = "zk://10.0.0.1:2181,10.0.0.2:2181/mesos";
constexpr size_t kMaxServers = 64;

absl::Status Bad(absl::string_view text, absl::string_view why) {
  return absl::InvalidArgumentError(
      flags::Printable(absl::StrCat("'", WithoutPassword(text), "' ", why,
                                    "; expected something like ", kExample)));
}

bool ParsePort(absl::string_view text, uint16_t* port) {
  uint32_t number = 0;
  if (!absl::SimpleAtoi(text, &number) || number == 0 || number > 65535) {
    return false;
  }
  *port = static_cast<uint16_t>(number);
  return true;
}

absl::Status CheckPath(absl::string_view url, absl::string_view path) {
  if (path.size() < 2) {
    return Bad(url, "has no path; each cluster needs its own");
  }
  for (absl::string_view part : absl::StrSplit(path.substr(1), '/')) {
    if (part.empty() || part == "." || part == ".." ||
        part != flags::Trim(part) || part != flags::Printable(part)) {
      return Bad(url, absl::StrCat("has a bad path '", path, "'"));
    }
  }
  return absl::OkStatus();
}

// Whether the text can be a host name or an address, perhaps one of IPv6.
bool IsHost(absl::string_view host) {
  return !host.empty() && std::all_of(host.begin(), host.end(), [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("-._:[]%", c);
  });
}

absl::string_view WithoutTrailingSlashes(absl::string_view path) {
  while (path.size() > 1 && absl::EndsWith(path, "/")) path.remove_suffix(1);
  return path;
}

// `item` is host[:port][/path]; guides print the path after every server, and
// some repeat the scheme as well.
absl::Status AddServer(absl::string_view text, absl::string_view item,
                       ZooKeeperUrl* url) {
  absl::ConsumePrefix(&item, kScheme);
  const absl::string_view server = flags::Trim(item.substr(0, item.find('/')));
  if (const size_t slash = item.find('/'); slash != item.npos) {
    const absl::string_view path = WithoutTrailingSlashes(item.substr(slash));
    RETURN_IF_ERROR(CheckPath(text, path));
    if (!url->path.empty() && url->path != path) {
      return Bad(text, absl::StrCat("has two different paths, '", url->path,
                                    "' and '", path, "'"));
    }
    url->path = std::string(path);
    if (server.empty()) return absl::OkStatus();  // "host:port,/path"
  }
  const auto colon = server.rfind(':');
  const absl::string_view host = server.substr(0, colon);
  uint16_t port = 2181;
  if (!IsHost(host) || (colon != absl::string_view::npos &&
                        !ParsePort(server.substr(colon + 1), &port))) {
    // The item may hold a password that is in the wrong place.
    return Bad(
        text, absl::StrCat("has a bad server '", WithoutPassword(server), "'"));
  }
  url->servers.push_back(absl::StrCat(host, ":", port));
  return absl::OkStatus();
}

// `rest` follows the scheme of `text`. Its credentials end at `at`, unless that
// is npos.
absl::StatusOr<ZooKeeperUrl> ParseAt(absl::string_view text,
                                     absl::string_view rest, size_t at) {
  ZooKeeperUrl url;
  if (at != absl::string_view::npos) {
    url.credentials = std::string(rest.substr(0, at));
    rest.remove_prefix(at + 1);
    const auto colon = url.credentials.find(':');
    if (colon == std::string::npos || colon == 0 ||
        absl::StrContains(url.credentials, absl::StrCat(",", kScheme))) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the credentials before '@' in a zk:// URL are user:password, as in "
          "zk://user:password@10.0.0.1:2181/mesos"));
    }
  }
  if (!absl::StrContains(rest, '/')) {
    return Bad(text, "has no path; each cluster needs its own");
  }
  const std::vector<std::string> items = flags::SplitList(rest, ",");
  for (const std::string& item : items) {
    RETURN_IF_ERROR(AddServer(text, item, &url));
  }
  if (url.servers.empty()) return Bad(text, "names no server");
  // "zk://host/a,b" is either the path "/a,b" or the servers "host" and "b".
  const absl::string_view last = items.back();
  if (!absl::StrContains(last, '/') && !absl::StrContains(last, ':')) {
    return Bad(text, "has a comma after its path");
  }
  if (url.servers.size() > kMaxServers) {
    return Bad(text, absl::StrCat("names more than ", kMaxServers, " servers"));
  }
  return url;
}

// An '@' behind the first slash is a part of the path, as in
// "zk://host:2181/a@b/c", or ends a password with a slash, as in
// "zk://user:42/x@host/c". This returns whether it is the former.
bool HasAtInPath(absl::string_view rest) {
  const absl::string_view head = rest.substr(0, rest.find('/'));
  const absl::string_view tail = rest.substr(rest.rfind('@') + 1);
  if (!absl::StrContains(head, ':')) return true;
  if (tail.substr(0, tail.find('/')).find_first_of(":,") != tail.npos)
    return false;
  const absl::string_view host = head.substr(0, head.rfind(':'));
  return !absl::StrContains(tail, '/') || absl::EndsWith(head, ":2181") ||
         host.find_first_of(".,@") != host.npos;
}

}  // namespace

std::string WithoutPassword(absl::string_view url) {
  const auto at = url.rfind('@');
  auto colon = url.find(':');
  const std::string first = absl::AsciiStrToLower(flags::Trim(url));
  for (const char* scheme : {"zk://", "http://", "https://", "file://"}) {
    if (first.starts_with(scheme)) colon = url.find(':', colon + 1);
  }
  if (at == absl::string_view::npos || colon > at) return std::string(url);
  return absl::StrCat(url.substr(0, colon + 1), "****", url.substr(at));
}

absl::StatusOr<ZooKeeperUrl> ParseZooKeeperUrl(absl::string_view text) {
  absl::string_view rest = flags::Trim(text);
  if (!absl::ConsumePrefix(&rest, kScheme)) {
    return Bad(text, "does not begin with zk://");
  }
  const size_t at = rest.rfind('@');
  const size_t slash = rest.find('/');
  if (at != rest.npos && slash < at && HasAtInPath(rest)) {
    auto url = ParseAt(text, rest, rest.substr(0, slash).rfind('@'));
    // This error is not shown, because it may quote a password.
    if (url.ok()) return url;
  }
  return ParseAt(text, rest, at);
}

absl::StatusOr<std::vector<HostAndPort>> ParseMasters(absl::string_view text) {
  std::vector<HostAndPort> masters;
  std::vector<std::string> items = flags::SplitList(text);
  if (items.empty()) items.emplace_back();
  for (absl::string_view part : items) {
    // The `pid` that /state shows.
    absl::ConsumePrefix(&part, "master@");
    HostAndPort master;
    const auto colon = part.rfind(':');
    if (colon == absl::string_view::npos || !IsHost(part.substr(0, colon)) ||
        part.find(':') != colon ||
        !ParsePort(part.substr(colon + 1), &master.port)) {
      // Splitting the text may have cut a password apart.
      if (absl::StrContains(absl::StrReplaceAll(text, {{"master@", ""}}), '@'))
        part = text;
      return absl::InvalidArgumentError(
          absl::StrCat("'", flags::Printable(WithoutPassword(part)),
                       "' is not host:port; expected something like ",
                       "10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050"));
    }
    master.host = std::string(part.substr(0, colon));
    if (std::count(masters.begin(), masters.end(), master) != 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", part, "' is named twice"));
    }
    masters.push_back(std::move(master));
  }
  if (masters.size() > kMaxServers) {
    return absl::InvalidArgumentError(
        absl::StrCat("more than ", kMaxServers, " masters are named"));
  }
  return masters;
}

absl::StatusOr<MasterUrl> ParseMasterUrl(absl::string_view text) {
  MasterUrl url;
  if (absl::StartsWith(flags::Trim(text), kScheme)) {
    ASSIGN_OR_RETURN(url.zookeeper, ParseZooKeeperUrl(text));
    return url;
  }
  auto masters = ParseMasters(text);
  if (!masters.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(masters.status().message(), ", or like ", kExample));
  }
  url.masters = *std::move(masters);
  return url;
}

}  // namespace quorate::election
