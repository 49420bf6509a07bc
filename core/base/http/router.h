// Routes requests to handlers by path and method.

#ifndef QUORATE_CORE_BASE_HTTP_ROUTER_H_
#define QUORATE_CORE_BASE_HTTP_ROUTER_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/http/server.h"

namespace quorate::http {

// Exact paths; a trailing '/' is ignored. "/quota/*" takes all paths below
// "/quota" that have no route of their own. A first path component that equals
// the delegate ("master", "slave(1)") is dropped when the path as given has no
// route of its own, as existing clients expect.
// Answers 404 "404 Not Found." and 405 with Allow by itself.
class Router {
 public:
  explicit Router(std::string delegate) : delegate_(std::move(delegate)) {}

  // method "GET" also serves HEAD. Methods "*" takes them all.
  void Add(absl::string_view method, absl::string_view path, Handler handler);

  void Route(Request request, Responder responder) const;

  // The pattern that serves `path`, as it was added but without a trailing
  // '/': "/quota/*", or "" for the root.
  std::optional<std::string> Match(absl::string_view path) const;
  // The method and the pattern of every route.
  std::vector<std::pair<std::string, std::string>> routes() const;

 private:
  using Methods = std::map<std::string, Handler, std::less<>>;
  using Entry = std::pair<const std::string, Methods>;
  const Entry* Find(absl::string_view path) const;
  const Entry* FindAsGiven(absl::string_view path) const;

  std::string delegate_;
  std::map<std::string, Methods, std::less<>> routes_;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_ROUTER_H_
