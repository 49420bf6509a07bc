#include "prod/cmd/haproxy/floating_address.h"

#include <arpa/inet.h>
#include <glog/logging.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/network/discovery/watcher.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr char kFloatingState[] = "/run/marathon-floating-address/state";
constexpr char kStoppedSuffix[] = ".stopped";
constexpr io::Duration kFloatingPoll = std::chrono::milliseconds(500);
constexpr size_t kFirstPeer = 3;
constexpr size_t kMaxRememberedPeers = 32;

// Returns "" if there is no route. Connecting a datagram socket sends nothing.
std::string SourceAddressFor(const std::string& ip) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(1)};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  const UniqueFd probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  char text[INET_ADDRSTRLEN] = {};
  if (inet_pton(AF_INET, ip.c_str(), &address.sin_addr) == 1 &&
      connect(probe.get(), generic, size) == 0 &&
      getsockname(probe.get(), generic, &size) == 0)
    inet_ntop(AF_INET, &address.sin_addr, text, sizeof(text));
  return text;
}

}  // namespace

bool CanFloat(const haproxy::Settings& settings) {
  return settings.bind_address == "0.0.0.0" && settings.http_port != 0 &&
         std::ranges::any_of(settings.groups, [](const std::string& group) {
           return group == "external" || group == "*";
         });
}

FloatingAddress::FloatingAddress(io::Environment& environment,
                                 const std::string& work_dir, uint16_t port,
                                 const discovery::Watcher& watcher,
                                 haproxy::Reporter& reporter)
    : environment_(environment),
      path_(work_dir + "/floating-address"),
      port_(port),
      watcher_(watcher),
      reporter_(reporter) {
  Rename(path_ + kStoppedSuffix, path_);
  words_ = absl::StrSplit(environment.disk().ReadFile(path_).value_or(""),
                          absl::ByAnyChar(" \n"), absl::SkipEmpty());
  Poll();
}

void FloatingAddress::Stop() {
  stopped_ = true;
  Rename(path_, path_ + kStoppedSuffix);
  if (!words_.empty()) reporter_.SetFloating(self_, "has stopped");
}

void FloatingAddress::Rename(const std::string& from, const std::string& to) {
  const absl::Status status = environment_.disk().Rename(from, to);
  LOG_IF(ERROR, !status.ok() && !absl::IsNotFound(status)) << status.message();
}

void FloatingAddress::Poll() {
  if (stopped_) return;
  // Nothing announces a change of the script's state, or of the route.
  if (!words_.empty() || !watcher_.info().floating_address.empty())
    poll_ = environment_.clock().RunAfter(kFloatingPoll, [this] { Poll(); });
  if (!watcher_.following()) return;
  self_ = SourceAddressFor(watcher_.info().ip);
  std::string state(Update().message());
  if (state.empty() && !words_.empty()) {
    state = environment_.disk()
                .ReadFile(kFloatingState)
                .value_or(
                    "is not set up; run 'systemctl start "
                    "marathon-floating-address.path'");
    absl::StripAsciiWhitespace(&state);
  }
  reporter_.SetFloating(self_, state);
}

// A host takes part only once the others can know of it. A new leader knows few
// load balancers at first, so earlier peers are kept.
absl::Status FloatingAddress::Update() {
  const std::string& address = watcher_.info().floating_address;
  std::set<std::string> peers = watcher_.info().floating_peers;
  if (address.empty()) {
    if (!words_.empty()) RETURN_IF_ERROR(environment_.disk().Remove(path_));
    words_.clear();
    return absl::OkStatus();
  }
  if (!peers.contains(self_)) return absl::OkStatus();
  for (size_t i = kFirstPeer; i < words_.size(); ++i) {
    if (peers.size() < kMaxRememberedPeers) peers.insert(words_[i]);
  }
  peers.erase(self_);
  peers.erase(address);
  std::vector<std::string> words = {absl::StrCat(port_), address, self_};
  words.insert(words.end(), peers.begin(), peers.end());
  if (words == words_) return absl::OkStatus();
  RETURN_IF_ERROR(environment_.disk().WriteFileDurably(
      path_, absl::StrJoin(words, " ") + "\n"));
  words_ = std::move(words);
  return absl::OkStatus();
}

}  // namespace quorate::prod
