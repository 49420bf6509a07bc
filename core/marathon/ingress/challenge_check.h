// Fetches a challenge as the ACME server would. A name whose DNS record is not
// ready thus uses up none of the failures that the server allows.

#ifndef QUORATE_CORE_MARATHON_INGRESS_CHALLENGE_CHECK_H_
#define QUORATE_CORE_MARATHON_INGRESS_CHALLENGE_CHECK_H_

#include <memory>
#include <string>

#include "core/marathon/ingress/acme_client.h"
#include "io/environment.h"
#include "io/job.h"

namespace quorate::marathon {

// `address` is AcmeSettings::check_address. Without a `client`, a redirect to
// HTTPS fails the check.
std::unique_ptr<io::Job> CheckChallenge(io::Environment& environment,
                                        const std::string& name,
                                        const std::string& address,
                                        const std::string& thumbprint,
                                        io::Job::Done done,
                                        AcmeClient* client = nullptr);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_CHALLENGE_CHECK_H_
