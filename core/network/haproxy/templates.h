// The template labels of marathon-lb, which are configuration text.
//
// A template is confined to its own frontend and backend: it cannot open a
// section or bind another address. HAProxy can therefore check each proxy by
// itself, and a bad one never spoils the whole configuration.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_TEMPLATES_H_
#define QUORATE_CORE_NETWORK_HAPROXY_TEMPLATES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/network/haproxy/exposure.h"
#include "io/network.h"

namespace quorate::haproxy {

struct TemplateContext {
  const std::string& name;  // Of the proxy.
  const Exposure& exposure;
  // For the templates of a server. The default stands for any server.
  io::Endpoint server = {"127.0.0.1", 1};
  size_t server_number = 1;
};

// The lines of a template, without indentation or a section's header. Empty if
// the exposure lacks the template.
absl::StatusOr<std::vector<std::string>> ExpandTemplate(
    const std::string& key, const TemplateContext& context);

// What follows the address on the `bind` line and on a `server` line, unless a
// template replaces the whole line.
std::string BindOptions(const TemplateContext& context);
std::string CheckOptions(const TemplateContext& context);

// The key of the template for the health check that applies: `stem` is
// "BACKEND" or "BACKEND_SERVER". Empty if the port has no health check.
std::string HealthCheckKey(const char* stem, const Exposure& exposure);

// InvalidArgument if a template cannot be expanded. The message begins with its
// key.
absl::Status CheckTemplates(const TemplateContext& context);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_TEMPLATES_H_
