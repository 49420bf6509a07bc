// The file of --rights, which docs/mesos/secure.md describes.
//
//   {"administer": ["admin"],
//    "teams": {"shop": {"groups": ["/shop"], "jobs": ["shop-"],
//                       "deploy": ["alice"], "users": ["shop"]}}}

#ifndef QUORATE_CORE_SECURITY_RIGHTS_RULES_H_
#define QUORATE_CORE_SECURITY_RIGHTS_RULES_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/security/rights/bounds.h"
#include "core/security/rights/right.h"

namespace quorate::json {
class Value;
}  // namespace quorate::json

namespace quorate::rights {

// The right's key in the file, or "none".
absl::string_view NameOf(Right right);

// An id is the path of an app, a pod or a group, or the name of a job. Only
// paths begin with a slash.
struct Team {
  bool Owns(absl::string_view id) const;
  // The team owns an id if that, followed by a slash, has one of these
  // prefixes.
  std::vector<std::string> Prefixes() const;

  std::string name;
  std::set<std::string> groups;
  std::set<std::string> job_prefixes;
  Bounds bounds;
};

// The rights of one principal.
struct Grants {
  Right overall = Right::kNone;
  std::map<size_t, Right> by_team;  // By index in Rules::teams.
  // The principal may fetch the keys of the public certificates.
  bool fetches_keys = false;
};

struct Rules {
  // InvalidArgument, with the place and the remedy, for unknown or repeated
  // keys, for entries that can never match, and for teams that overlap.
  static absl::StatusOr<Rules> Parse(absl::string_view text);
  static absl::StatusOr<Rules> From(const json::Value& file);

  // What is valid, but lets one team reach the tasks of another.
  std::vector<std::string> Warnings() const;

  std::vector<Team> teams;  // At most one team owns an id.
  std::map<std::string, Grants> by_principal;
};

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_RULES_H_
