// Answers reads while the store refuses changes.
//
// The real Leader cannot, because its memory has changes that are not durable.
// The view is a second Leader, recovered from a copy of the durable state, that
// can affect nothing: its commits stay in that copy, its connections never
// open, and its timers fire only if they have no delay.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_READ_ONLY_VIEW_H_
#define QUORATE_CORE_FRAMEWORK_HOST_READ_ONLY_VIEW_H_

#include <memory>

#include "core/framework/host/framework.h"

namespace quorate::framework_host {

class ReadOnlyView {
 public:
  // `environment` and `framework` outlive the view.
  ReadOnlyView(io::Environment& environment, Framework& framework,
               store::State state);
  ~ReadOnlyView();

  // Null if the framework has no view.
  Leader* leader() const { return leader_.get(); }

 private:
  class Surroundings;

  const std::unique_ptr<Surroundings> surroundings_;
  const std::unique_ptr<Leader> leader_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_READ_ONLY_VIEW_H_
