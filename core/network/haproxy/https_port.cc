#include "core/network/haproxy/https_port.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::haproxy {
namespace {

std::string ObstacleOnHost(Haproxy& haproxy, const Settings& settings) {
  const absl::Status status =
      haproxy.CanListen({settings.bind_address, settings.https_port});
  return status.ok() ? "" : absl::StrCat(status.message(), "; free that port");
}

std::string ObstacleInConfig(const Config& config, const Settings& settings) {
  if (settings.https_port == 0) return "it runs without --https_port";
  for (const auto& [name, proxy] : config) {
    // An app with host names is still reached by them.
    if (proxy.exposure.bind.port != settings.https_port ||
        !proxy.exposure.hosts.empty()) {
      continue;
    }
    return absl::StrCat("port ", settings.https_port, " belongs to ",
                        DescribePort(*proxy.apps.begin(), proxy.port_index),
                        "; give that another port");
  }
  return "";
}

}  // namespace

bool HttpsPort::Apply(const BuiltConfig& built, Haproxy& haproxy,
                      Settings& settings) {
  const auto is_issued = [&](const std::string& host) {
    return available.issued.contains(host);
  };
  const bool needed = std::ranges::any_of(built.config, [&](const auto& each) {
    return std::ranges::any_of(each.second.exposure.certified_hosts, is_issued);
  });
  const bool has_port =
      settings.https_port != 0 && (open || settings.serves_https());
  obstacle =
      needed && !has_port ? ObstacleInConfig(built.config, settings) : "";
  // A first deployment ends before its certificate is issued.
  const bool awaited =
      !needed && std::ranges::any_of(built.config, [](const auto& each) {
        return !each.second.exposure.certified_hosts.empty();
      });
  cause = Cause::kOther;
  if ((needed || awaited) && obstacle.empty() && !has_port &&
      settings.https_port != 0) {
    obstacle = ObstacleOnHost(haproxy, settings);
    if (!obstacle.empty()) cause = Cause::kPortTaken;
  }
  open = needed && obstacle.empty();
  PublicCertificates& served = settings.public_certificates;
  if (served.digest == available.digest && served.issued.empty() != open) {
    return false;
  }
  served = available;
  if (!open) served.issued.clear();
  return true;
}

void HttpsPort::AddProblems(BuiltConfig& built) const {
  if (obstacle.empty() && copy_error.empty()) return;
  for (const auto& [name, proxy] : built.config) {
    if (proxy.exposure.certified_hosts.empty()) continue;
    for (const std::string& id : proxy.apps) {
      const std::string port = DescribePort(id, proxy.port_index);
      built.Note(
          id, cause,
          obstacle.empty()
              ? absl::StrCat("not updating the certificates of ", port, ": ",
                             copy_error)
              : absl::StrCat("not serving HTTPS for ", port, ": ", obstacle));
    }
  }
}

}  // namespace quorate::haproxy
