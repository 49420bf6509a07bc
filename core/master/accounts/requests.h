// The steps that the routes of users, teams and registry logins share.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_REQUESTS_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_REQUESTS_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/http/server.h"
#include "core/base/json/value.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

// A handler that goes on later keeps a shared pointer to it.
struct AccountRequest : std::enable_shared_from_this<AccountRequest> {
  AccountRequest(const http::Request& given, http::Responder responder)
      : http(given),
        caller(given.principal.value_or("")),
        responder(std::move(responder)) {}

  std::string Parameter(const std::string& key) const;
  // Answers with `status`, unless that is OK.
  void RefuseIfError(const absl::Status& status);

  const http::Request http;
  const std::string caller;
  std::string name;  // What the route's "*" stands for.
  json::Value body;  // An object.
  // The handler uses it unless it returns an error.
  http::Responder responder;
};

// The route needs a login. Unless it is a GET, its outcome is in the audit log.
void AddAccountRoute(Dispatch& dispatch, Context& context,
                     const RouteInfo& route,
                     std::function<absl::Status(AccountRequest&)> handle);

// {"message": ...}, with the password if there is one.
http::Response ChangeResponse(const std::string& message,
                              const std::string& password = "");

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_REQUESTS_H_
