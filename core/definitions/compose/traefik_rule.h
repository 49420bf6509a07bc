// Parses the rule of a Traefik router, as far as HAProxy's labels can express
// it.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_TRAEFIK_RULE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_TRAEFIK_RULE_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::cli::compose {

struct HostAndPath {
  std::string host;
  std::string path;  // A prefix. Empty for all paths.

  auto operator<=>(const HostAndPath&) const = default;
};

// Takes Host and PathPrefix with &&, || and parentheses, or version 1's
// "Host:a,b;PathPrefix:/c". Returns at most 50 alternatives, each with a host,
// or none for any other rule.
std::vector<HostAndPath> ParseTraefikRule(absl::string_view rule);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_TRAEFIK_RULE_H_
