// Divides the requests that a server has in progress, and the memory of their
// bodies, among its callers. A request counts until its response or stream
// ends.
//
//   if (auto refusal = shares_.Admit(party, request, responder)) return
//   refusal;

#ifndef QUORATE_CORE_SECURITY_AUTH_REQUEST_SHARES_H_
#define QUORATE_CORE_SECURITY_AUTH_REQUEST_SHARES_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "core/base/budget/shares.h"
#include "core/base/http/server.h"

namespace quorate::auth {

// The party of the request's principal. Anonymous callers have no shares.
budget::Party LoginParty(const http::Request& request);

class RequestShares {
 public:
  // `what` names the requests in a refusal: "downloads".
  RequestShares(std::string what, size_t max_requests);

  // Returns status 503 beyond the party's share. The party of everyone is left
  // to the server's own limits. `responder` may outlive this object.
  std::optional<http::Response> Admit(const budget::Party& party,
                                      const http::Request& request,
                                      http::Responder& responder);

 private:
  struct Ledger;
  class Lease;

  const std::string what_;
  const size_t max_requests_;
  const std::shared_ptr<Ledger> ledger_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_REQUEST_SHARES_H_
