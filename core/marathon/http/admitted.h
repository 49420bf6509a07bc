// What admission returns for a change that may be deployed.

#ifndef QUORATE_CORE_MARATHON_HTTP_ADMITTED_H_
#define QUORATE_CORE_MARATHON_HTTP_ADMITTED_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/definitions/requests/context.h"

namespace quorate::marathon {

// What a change will cost its user, although it may be deployed.
struct Consequence {
  enum class Kind {
    kOutage,    // The app will be down for a time.
    kData,      // It will start without some data, or leave some behind.
    kExposure,  // Clients will reach it in a way that may be unwanted.
  };
  Kind kind;
  std::string id;
  std::string sentence;
  std::string code;
};

struct Admitted {
  Change change;
  // These may also concern definitions that `change` leaves as they are.
  SentencesById warnings;
  std::vector<Consequence> consequences = {};
  // The code of each of `warnings`, in the same order.
  std::map<std::string, std::vector<std::string>> warning_codes = {};
};

// Reads and validates the definitions of a request.
using RequestEdit = std::function<absl::StatusOr<Change>(const EditContext&)>;

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_ADMITTED_H_
