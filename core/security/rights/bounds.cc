#include "core/security/rights/bounds.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/flags/text.h"
#include "core/security/rights/confinement.h"

namespace quorate::rights {
namespace {

constexpr size_t kMaxQuotedBytes = 200;

// Both are in the order of the enumerators.
constexpr absl::string_view kResourceKeys[] = {
    "users",        "roles",          "host_paths",
    "secrets",      "host_names",     "docker_parameters",
    "privileges",   "networks",       "low_ports",
    "certificates", "balancer_groups"};
constexpr absl::string_view kPrivilegeNames[] = {
    "docker",          "privileged",        "custom_executors",
    "local_files",     "external_volumes",  "host_ipc",
    "seccomp",         "haproxy_templates", "limits_above_requests",
    "unsized_volumes", "udp_ports",         "containers",
    "builds",          "cloud_metadata"};

constexpr absl::string_view kRemoteSchemes[] = {"http://", "https://", "ftp://",
                                                "ftps://"};

std::string PrivilegeName(Privilege privilege) {
  return std::string(kPrivilegeNames[static_cast<size_t>(privilege)]);
}

// True if no component is empty, "." or "..".
bool IsPlainPath(absl::string_view relative) {
  const std::vector<absl::string_view> parts = absl::StrSplit(relative, '/');
  return std::ranges::none_of(parts, [](absl::string_view part) {
    return part.empty() || part == "." || part == "..";
  });
}

bool IsLowerCaseHost(absl::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) ||
           absl::StrContains(".-_", c);
  });
}

bool IsLowPort(absl::string_view text) {
  int port = 0;
  return absl::SimpleAtoi(text, &port) && port > 0 && port < kFirstFreePort &&
         absl::StrCat(port) == text;
}

// Empty if the entry is well formed.
std::string ExpectedForm(Resource resource, absl::string_view entry) {
  switch (resource) {
    case Resource::kUser:
      return entry == "*" ? "the name of a user; there is no wildcard" : "";
    case Resource::kRole:
    case Resource::kDockerParameter:
    case Resource::kCertificate:
    case Resource::kBalancerGroup:
      return "";
    case Resource::kLowPort:
      return IsLowPort(entry)
                 ? ""
                 : "a port from 1 to 1023; higher ones need no entry";
    case Resource::kHostPath:
      return absl::ConsumePrefix(&entry, "/") && IsPlainPath(entry) &&
                     !absl::StrContains(entry, '*')
                 ? ""
                 : "an absolute path such as /srv/shop, without wildcards";
    case Resource::kSecret:
      absl::ConsumeSuffix(&entry, "-*");
      return IsPlainPath(entry) && !absl::StrContains(entry, '*')
                 ? ""
                 : "a secret or a scope, such as shop/db or shop";
    case Resource::kHostName:
      return IsLowerCaseHost(absl::StripPrefix(entry, "*."))
                 ? ""
                 : "a lower-case host name, which may begin with '*.'";
    case Resource::kNetwork:
      return IsPlainPath(absl::StripPrefix(entry, "/")) &&
                     !absl::StrContains(entry, '*')
                 ? ""
                 : "a network such as /shared, host or bridge, without "
                   "wildcards";
    case Resource::kPrivilege:
      return std::ranges::count(kPrivilegeNames, entry) > 0
                 ? ""
                 : "one of " + absl::StrJoin(kPrivilegeNames, ", ");
  }
  return "";
}

bool Covers(Resource resource, absl::string_view entry,
            absl::string_view value) {
  switch (resource) {
    case Resource::kSecret:
      absl::ConsumePrefix(&value, "/");
      return IsPlainPath(value) && EntryIncludes(entry, value);
    case Resource::kHostName:
      return absl::ConsumePrefix(&entry, "*") ? absl::EndsWith(value, entry)
                                              : value == entry;
    case Resource::kDockerParameter:
      return value == entry || value.substr(0, value.find('=')) == entry;
    case Resource::kNetwork:
      return IsAtOrBelow(value, entry);
    case Resource::kBalancerGroup:
      return entry == "*" || value == entry;
    default:
      return value == entry;
  }
}

}  // namespace

absl::string_view KeyOf(Resource resource) {
  static_assert(std::size(kResourceKeys) == std::size(kResources));
  return kResourceKeys[static_cast<size_t>(resource)];
}

void Demands::Add(Resource resource, absl::string_view value) {
  all_.emplace(resource, value);
}

void Demands::Add(Privilege privilege) {
  Add(Resource::kPrivilege, PrivilegeName(privilege));
}

void Demands::AddAll(const Demands& other) {
  all_.insert(other.all_.begin(), other.all_.end());
}

bool Demands::Has(Privilege privilege) const {
  return all_.contains({Resource::kPrivilege, PrivilegeName(privilege)});
}

bool Demands::DownloadsOnHost() const {
  return downloads_ && std::ranges::none_of(all_, [](const auto& demand) {
           return demand.first == Resource::kNetwork &&
                  demand.second.starts_with('/');
         });
}

void Demands::AddHostPath(absl::string_view path) {
  if (!absl::StartsWith(path, "/") && !absl::StrContains(path, "..")) return;
  Add(Resource::kHostPath, path == "/" ? path : absl::StripSuffix(path, "/"));
}

void Demands::AddUri(absl::string_view uri) {
  if (std::ranges::none_of(kRemoteSchemes, [&](absl::string_view scheme) {
        return absl::StartsWithIgnoreCase(uri, scheme);
      })) {
    Add(Privilege::kLocalFiles);
  } else {
    downloads_ = true;
  }
}

void Demands::AddDockerParameter(absl::string_view key,
                                 absl::string_view value) {
  Add(Resource::kDockerParameter, absl::StrCat(key, "=", value));
  if (key == "net" || key == "network") Add(Resource::kNetwork, value);
}

absl::Status Bounds::Allow(Resource resource, const std::string& entry) {
  if (const std::string form = ExpectedForm(resource, entry); !form.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(QuotedText(entry), " is not ", form));
  }
  entries_[resource].insert(entry);
  return absl::OkStatus();
}

const std::set<std::string>& Bounds::entries(Resource resource) const {
  static const auto* const kEmpty = new std::set<std::string>;
  const auto found = entries_.find(resource);
  return found == entries_.end() ? *kEmpty : found->second;
}

bool Bounds::Has(Privilege privilege) const {
  return entries(Resource::kPrivilege).contains(PrivilegeName(privilege));
}

bool Bounds::NeedsNoEntry(const std::string& network) const {
  // This names the namespace of a task, which may be another team's.
  if (network.starts_with("container:")) return false;
  if (!network.starts_with('/')) return entries(Resource::kNetwork).empty();
  return std::ranges::any_of(groups_, [&](const std::string& group) {
    return EntryIncludes(group, network);
  });
}

std::vector<std::string> Bounds::Refused(const Demands& demands) const {
  std::vector<std::string> refused;
  Demands needed =
      Has(Privilege::kContainers) ? BeyondConfinement(demands) : demands;
  if (demands.DownloadsOnHost()) needed.Add(Resource::kNetwork, "host");
  for (const auto& demand : needed.all()) {
    const Resource resource = demand.first;
    if (resource == Resource::kNetwork && NeedsNoEntry(demand.second)) continue;
    if (std::ranges::none_of(entries(resource), [&](const std::string& entry) {
          return Covers(resource, entry, demand.second);
        })) {
      refused.push_back(absl::StrCat(QuotedText(demand.second), " in \"",
                                     KeyOf(resource), "\""));
    }
  }
  return refused;
}

bool IsAtOrBelow(absl::string_view path, absl::string_view parent) {
  return absl::ConsumePrefix(&path, parent) &&
         (path.empty() || path.front() == '/' || parent == "/");
}

bool EntryIncludes(absl::string_view entry, absl::string_view path) {
  return absl::ConsumeSuffix(&entry, "*") ? absl::StartsWith(path, entry)
                                          : IsAtOrBelow(path, entry);
}

std::string QuotedText(absl::string_view text) {
  return absl::StrCat("'", flags::Printable(text.substr(0, kMaxQuotedBytes)),
                      text.size() > kMaxQuotedBytes ? "...'" : "'");
}

}  // namespace quorate::rights
