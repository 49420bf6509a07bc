// Makes requests to servers outside the cluster. Production uses libcurl, with
// the host's trusted authorities.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_SENDER_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_SENDER_H_

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "io/environment.h"
#include "io/job.h"

namespace quorate::problems {

struct WebhookRequest {
  std::string url;
  std::map<std::string, std::string> headers = {};
  std::string body =
      {};  // If this is empty, the method is GET, and otherwise POST.
};

class Sender {
 public:
  static constexpr io::Duration kTimeout = std::chrono::seconds(10);

  virtual ~Sender() = default;

  // Succeeds if the status is 2xx. No redirect is followed, and no error
  // repeats the URL's path, which is often a password. InvalidArgument means
  // that the same request would be refused again.
  virtual std::unique_ptr<io::Job> Send(io::Environment& environment,
                                        WebhookRequest request,
                                        io::Job::Done done) const = 0;
};

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_SENDER_H_
