// Tests whether this master can reach most agents, by asking a sample of those
// in its copy of the registry for /health. All masters draw the same sample, so
// their results can be compared.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_AGENT_SURVEY_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_AGENT_SURVEY_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/http/client.h"
#include "core/base/http/timeout.h"
#include "core/master/state/context.h"

namespace quorate::master {

class AgentSurvey {
 public:
  using OnResult = std::function<void(bool reaches_most)>;

  static constexpr size_t kSampleSize = 15;
  // Every survey takes this long, which also limits their rate.
  static constexpr io::Duration kDuration = std::chrono::seconds(2);

  // `context` outlives this object.
  explicit AgentSurvey(Context& context) : context_(context) {}

  // Starts a survey, or joins the one that is running.
  void Run(OnResult done);
  size_t waiting() const { return waiting_.size(); }
  // The result of the last survey, if that ended at most `age` ago.
  std::optional<bool> ResultWithin(io::Duration age) const;

 private:
  void Finish();

  Context& context_;
  std::vector<OnResult> waiting_;
  std::vector<std::unique_ptr<http::ClientConnection>> asked_;
  size_t answered_ = 0;
  std::optional<bool> last_result_;
  io::Instant last_end_;
  http::Timeout end_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_AGENT_SURVEY_H_
