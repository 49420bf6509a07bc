#include "core/base/http/router.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

namespace quorate::http {
namespace {

constexpr absl::string_view kAnyMethod = "*";

// "/a/b/" and "/a/b" are one path, "/" and "" another.
absl::string_view WithoutTrailingSlash(absl::string_view path) {
  return absl::StripSuffix(path, "/");
}

}  // namespace

void Router::Add(absl::string_view method, absl::string_view path,
                 Handler handler) {
  Methods& methods = routes_[std::string(WithoutTrailingSlash(path))];
  const bool added =
      methods.emplace(std::string(method), std::move(handler)).second;
  CHECK(added) << "two routes for " << method << " " << path;
}

const Router::Entry* Router::Find(absl::string_view path) const {
  if (const Entry* entry = FindAsGiven(path)) return entry;
  if (!absl::ConsumePrefix(&path, "/") ||
      !absl::ConsumePrefix(&path, delegate_) ||
      (!path.empty() && path[0] != '/')) {
    return nullptr;
  }
  return FindAsGiven(path);
}

const Router::Entry* Router::FindAsGiven(absl::string_view path) const {
  path = WithoutTrailingSlash(path);
  auto it = routes_.find(path);
  for (size_t slash = path.rfind('/');
       it == routes_.end() && slash != path.npos && slash > 0;
       slash = path.rfind('/', slash - 1)) {
    it = routes_.find(absl::StrCat(path.substr(0, slash), "/*"));
  }
  return it == routes_.end() ? nullptr : &*it;
}

std::optional<std::string> Router::Match(absl::string_view path) const {
  const Entry* entry = Find(path);
  if (entry == nullptr) return std::nullopt;
  return entry->first;
}

std::vector<std::pair<std::string, std::string>> Router::routes() const {
  std::vector<std::pair<std::string, std::string>> routes;
  for (const auto& [pattern, methods] : routes_) {
    for (const auto& method : methods) {
      routes.emplace_back(method.first, pattern);
    }
  }
  return routes;
}

void Router::Route(Request request, Responder responder) const {
  const Entry* entry = Find(request.path);
  if (entry == nullptr) {
    return responder.Send(Response::Text(404, "404 Not Found."));
  }
  const Methods* methods = &entry->second;
  auto it = methods->find(request.method);
  if (it == methods->end() && request.method == "HEAD") {
    it = methods->find("GET");
  }
  if (it == methods->end()) it = methods->find(kAnyMethod);
  if (it != methods->end()) {
    // The handler may destroy the router.
    const Handler handler = it->second;
    return handler(std::move(request), std::move(responder));
  }
  const auto name = [](std::string* out, const auto& method) {
    out->append(method.first);
  };
  Response refusal = Response::Text(
      405, absl::StrCat("405 Method Not Allowed. Expecting one of { '",
                        absl::StrJoin(*methods, "', '", name),
                        "' }, but received '", request.method, "'."));
  refusal.headers.Set("Allow", absl::StrJoin(*methods, ", ", name));
  responder.Send(std::move(refusal));
}

}  // namespace quorate::http
