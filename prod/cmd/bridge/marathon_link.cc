#include "prod/cmd/bridge/marathon_link.h"

#include <string>
#include <utility>

#include "core/security/auth/credentials.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"
#include "prod/cmd/bridge/process.h"
#include "prod/platform/tls/network.h"

namespace quorate::prod::bridge {

MarathonLink::MarathonLink(const char* name, io::Environment& environment,
                           const Flags& flags)
    : name_(name),
      environment_(environment),
      config_(ValueOrFail(name, flags.security(),
                          flags.marathon_flag() + "_credentials")),
      security_(config_),
      list_file_(flags.marathons_file()) {
  const std::string flag = flags.marathon_flag();
  options_.is_old_cluster = flags.is_old_cluster();
  io::Network& plain = io::WithoutTls(environment.network());
  for (const MarathonUrl& url : flags.marathons()) {
    if (url.https && !tls_) {
      tls_ = ValueOrFail(
          name,
          NewTlsNetwork(environment.clock(), plain,
                        {.enabled = true, .ca_file = flags.ca_file()}),
          flag + "_ca_file");
    }
    options_.marathons.push_back(
        {url.host, url.port, url.https ? tls_.get() : &plain});
  }
  if (!tls_ && !flags.ca_file().empty()) {
    FailUsage(name, flag + "_ca_file needs an https:// URL in " + flag);
  }
  if (!has_marathon() && config_.credential) {
    FailUsage(name, flag + "_credentials needs " + flag);
  }
}

discovery::Watcher& MarathonLink::Follow(discovery::Watcher::OnChange on_change,
                                         bool with_instances) {
  if (const absl::Status loaded = security_.Load(); !loaded.ok()) {
    FailUsage(name_, std::string(loaded.message()));
  }
  options_.with_instances = with_instances;
  watcher_.emplace(environment_.clock(), options_, std::move(on_change));
  Authorize();
  security_.Watch(environment_, [this] { Authorize(); });
  if (!list_file_.empty()) {
    list_.emplace(environment_, list_file_,
                  [this](const std::string& text) { return OnList(text); });
  }
  return *watcher_;
}

absl::Status MarathonLink::OnList(const std::string& text) {
  ASSIGN_OR_RETURN(const auto urls, ParseMarathonUrls(text));
  io::Network& plain = io::WithoutTls(environment_.network());
  std::vector<discovery::MarathonAddress> marathons;
  for (const MarathonUrl& url : urls) {
    if (url.https && !tls_) {
      return absl::FailedPreconditionError(
          "the first https:// URL needs a restart");
    }
    marathons.push_back({url.host, url.port, url.https ? tls_.get() : &plain});
  }
  watcher_->SetMarathons(std::move(marathons));
  return absl::OkStatus();
}

void MarathonLink::Authorize() {
  if (!security_.credential()) return;
  watcher_->SetAuthorization(auth::LoginAuthorization(*security_.credential()));
}

}  // namespace quorate::prod::bridge
