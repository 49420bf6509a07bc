// The routes for public certificates.

#ifndef QUORATE_CORE_MARATHON_INGRESS_CERTIFICATES_H_
#define QUORATE_CORE_MARATHON_INGRESS_CERTIFICATES_H_

#include "core/base/http/message.h"
#include "core/marathon/http/call.h"

namespace quorate::marathon::handlers {

http::Response PutAcme(const Call& call);
http::Response DeleteAcme(const Call& call);
http::Response ListCertificates(const Call& call);
// The answer has the private keys.
http::Response GetCertificateBundle(const Call& call);

}  // namespace quorate::marathon::handlers

#endif  // QUORATE_CORE_MARATHON_INGRESS_CERTIFICATES_H_
