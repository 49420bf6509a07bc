#include "core/network/haproxy/labels.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/problems.h"
#include "core/network/haproxy/templates.h"

namespace quorate::haproxy {

bool ApplySettings(const Settings& settings, PortRequest& port) {
  if (std::ranges::none_of(settings.groups, [&](const std::string& group) {
        return group == "*" || port.groups.contains(group) ||
               port.groups.contains("*");
      })) {
    return false;
  }
  const auto refuse = [&](const auto&... words) {
    port.refused = true;
    port.problems.insert(NotServing(
        port.id, port.index,
        absl::StrCat("the label HAPROXY_", port.index, "_", words...)));
  };
  Exposure& exposure = port.exposure;
  if (exposure.bind.ip.empty()) exposure.bind.ip = settings.bind_address;
  // Until the certificate exists, this would be a listener without TLS.
  if (!exposure.certified_hosts.empty() &&
      exposure.bind.port == settings.https_port) {
    exposure.bind.port = 0;
  }
  // A label may narrow --bind_address, but not widen it.
  if (exposure.bind.ip != settings.bind_address &&
      settings.bind_address != "0.0.0.0") {
    refuse("BIND_ADDR is '", exposure.bind.ip,
           "', but must be an IPv4 address within --bind_address");
  }
  if (!exposure.certificate.empty() &&
      std::ranges::count(settings.certificates, exposure.certificate) == 0) {
    refuse("SSL_CERT is '", Escaped(exposure.certificate),
           "', but must be one of --ssl_certs");
  }
  if (exposure.templates.empty()) return true;
  if (!settings.allow_templates) {
    refuse(exposure.templates.begin()->first,
           " is configuration text, which needs --allow_template_labels");
  } else if (const absl::Status status = CheckTemplates({"proxy", exposure});
             !status.ok()) {
    refuse(status.message());
  } else if (!exposure.http &&
             exposure.templates.contains("BACKEND_HTTP_OPTIONS")) {
    refuse("BACKEND_HTTP_OPTIONS needs HTTP mode; set the MODE label to http");
  }
  return true;
}

absl::StatusOr<std::optional<Exposure>> ExposureOf(
    const discovery::Service& service, size_t port_index,
    const Settings& settings) {
  for (PortRequest& port : ReadLabels("the app", service).ports) {
    if (port.index != port_index || !ApplySettings(settings, port)) continue;
    if (!port.refused) return std::optional(std::move(port.exposure));
    return absl::InvalidArgumentError(absl::StrJoin(port.problems, "; "));
  }
  return std::optional<Exposure>();
}

}  // namespace quorate::haproxy
