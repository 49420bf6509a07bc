#include "sim/swarms/components/master_urls.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

namespace quorate::sim {
namespace {

constexpr char kUrlCredentials[] = "user:secret";
constexpr int kMostServers = 64;

void ExpectRefused(World& world, const std::vector<std::string>& mistakes) {
  for (const std::string& text : mistakes) {
    const absl::Status status = election::ParseMasterUrl(text).status();
    if (status.ok() || absl::StrContains(status.message(), "secret"))
      world.Fail(absl::StrCat("'", text, "' gives ", status.ToString()));
  }
}

std::string ServerList(int count) {
  std::vector<std::string> servers;
  for (int i = 1; i <= count; ++i) servers.push_back(absl::StrCat("host:", i));
  return absl::StrJoin(servers, ",");
}

// A master that accepted one of these would look for its cluster in another
// place.
std::vector<std::string> MistypedUrls(const std::string& url,
                                      const std::string& scheme_and_login) {
  std::vector<std::string> mistakes = {url + ",host", "zk://:secret@host/mesos",
                                       "zk://user@host/mesos"};
  for (const char* typo : {":0/", ":21x/", ":70000/", ":/", "/../", "/./", "//",
                           "/ ", "/\x01", "?/"}) {
    const std::string path = absl::StrCat(typo, "mesos");
    mistakes.push_back(
        absl::StrReplaceAll(url, {{":2181/mesos", path}, {"/mesos", path}}));
  }
  for (const char* rest : {"host:1", "host/", "/mesos", ":1/mesos", "a/x,b/y"})
    mistakes.push_back(scheme_and_login + rest);
  mistakes.push_back(
      absl::StrCat(scheme_and_login, ServerList(kMostServers + 1), "/mesos"));
  return mistakes;
}

void CheckMasterList(World& world, const std::vector<std::string>& ips,
                     io::Random& random) {
  const auto port = static_cast<uint16_t>(65535 - random.Below(2));
  std::vector<election::HostAndPort> masters;
  std::string text;
  for (const std::string& ip : ips) {
    masters.push_back({ip, port});
    absl::StrAppend(&text, text.empty() ? "" : ",",
                    random.Below(2) == 0 ? "master@" : "", ip, ":", port);
  }
  const auto url = election::ParseMasterUrl(text);
  if (!url.ok() || url->zookeeper || url->masters != masters ||
      !election::ParseMasterUrl(ServerList(kMostServers)).ok()) {
    world.Fail(absl::StrCat(text, " is not understood"));
  }
  ExpectRefused(
      world, {"", "5050", ":5050", ips[0], text + ":1", "?" + text, text + "x",
              absl::StrCat(text, ",", text), ServerList(kMostServers + 1)});
}

}  // namespace

election::ZooKeeperUrl ParseSpelledUrl(World& world,
                                       const std::vector<std::string>& ips,
                                       io::Random& random) {
  const std::string credentials = random.Below(2) == 0 ? kUrlCredentials : "";
  const std::string port = random.Below(2) == 0 ? ":2181" : "";
  const std::string each_path = random.Below(2) == 0 ? "/mesos" : "";
  const std::string comma = random.Below(2) == 0 ? ", " : ",zk://";
  const std::string last_path = random.Below(2) == 0 ? "/mesos/" : ",/mesos";
  std::vector<std::string> items;
  std::vector<std::string> servers;
  for (const std::string& ip : ips) {
    items.push_back(absl::StrCat(ip, port, each_path));
    servers.push_back(ip + ":2181");
  }
  // The path may follow any server if the later ones have ports.
  if (each_path.empty() && !port.empty() && random.Below(2) == 0) {
    items[random.Below(items.size())] += "/mesos";
  } else if (each_path.empty()) {
    items.back() += last_path;
  }
  const std::string start =
      absl::StrCat("zk://", credentials, credentials.empty() ? "" : "@");
  const std::string text = start + absl::StrJoin(items, comma);
  const election::ZooKeeperUrl url =
      election::ParseMasterUrl(text)
          .value_or(election::MasterUrl())
          .zookeeper.value_or(election::ZooKeeperUrl());
  if (url.path != "/mesos" || url.servers != servers ||
      url.credentials != credentials ||
      election::WithoutPassword(text) !=
          absl::StrReplaceAll(text, {{"secret", "****"}})) {
    world.Fail(absl::StrCat(text, " is not understood"));
  }
  ExpectRefused(world, MistypedUrls(text, start));
  CheckMasterList(world, ips, random);
  return url;
}

}  // namespace quorate::sim
