// Keeps web pages of other sites from making changes through a visitor's
// browser, which may hold a password or sit inside the firewall.
//
// Browsers say where a request comes from in the headers Sec-Fetch-Site, Origin
// and Referer. Other clients send none of them and are not affected.

#ifndef QUORATE_CORE_SECURITY_AUTH_CROSS_SITE_H_
#define QUORATE_CORE_SECURITY_AUTH_CROSS_SITE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"

namespace quorate::auth {

// Checks a request that changes something. PermissionDenied, with the remedy,
// if a browser sent it for a page that is neither of this server nor of one of
// the `allowed_origins`.
//
// Another site can point its own DNS name at this server, and the browser then
// takes the two for one origin. An anonymous request from a browser must
// therefore address the server by an IP address, by a name without a dot, or by
// `hostname`. A browser does not send a saved password to such a site.
absl::Status CheckSameSite(const http::Request& request,
                           absl::string_view hostname,
                           const std::vector<std::string>& allowed_origins);

// Removes the headers that CheckSameSite reads, so that a request which has
// passed is not refused after it is forwarded to another address.
void RemoveSiteHeaders(http::Headers& headers);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_CROSS_SITE_H_
