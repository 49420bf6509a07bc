// Admits a change and answers it, with all that the features have to say.

#ifndef QUORATE_CORE_MARATHON_API_API_STEPS_H_
#define QUORATE_CORE_MARATHON_API_API_STEPS_H_

#include <string>
#include <vector>

#include "core/marathon/http/call.h"

namespace quorate::marathon {

class ApiSteps final : public SharedSteps {
 public:
  absl::StatusOr<Admitted> Admit(const Call& call, const RequestEdit& edit,
                                 const Intent& intent) const override;
  http::Response DryRunResponse(const Call& call, const Admitted& admitted,
                                bool changes_version) const override;
  http::Response Acknowledge(const Call& call, const Submitted& submitted,
                             const Render& render,
                             const SentencesById& of_admission) const override;
  WarningsById WarningsOf(const Call& call,
                          const std::vector<std::string>& ids) const override;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_API_STEPS_H_
