// Takes the definitions of one request into a draft of the catalog, and
// collects the problems of all of them. This is the first stage of admission;
// the checks that need the state of the cluster are in
// core/marathon/api/admission.

#ifndef QUORATE_CORE_DEFINITIONS_REQUESTS_ADMISSION_H_
#define QUORATE_CORE_DEFINITIONS_REQUESTS_ADMISSION_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/budget/pattern_budget.h"
#include "core/base/json/value.h"
#include "core/definitions/catalog/draft.h"
#include "core/definitions/json/field.h"
#include "core/definitions/requests/context.h"
#include "core/definitions/spec/problem.h"

namespace quorate::marathon {

// Measured on the normalized JSON. It keeps a stored definition within the
// limits of the JSON reader.
inline constexpr size_t kMaxDefinitionBytes = 2 << 20;
// Of a load balancer's routes, which a few labels can multiply to millions.
inline constexpr size_t kMaxRoutesOfDefinition = 5000;
inline constexpr size_t kMaxRoutesOfRequest = 200'000;

class Admission {
 public:
  // `context` must outlive this object.
  explicit Admission(const EditContext& context)
      : context_(context), draft_(context.catalog, context.version) {}

  // A field whose problems Finish reports. `value` must outlive it.
  Field Open(const json::Value& value, std::string path = "") {
    return Field(value, malformed_, std::move(path));
  }

  // Fills in the role and the network names of `spec`, validates it, and puts
  // it into the draft. `path` is its position in the request, and `source` the
  // JSON that it was read from, if any.
  void Admit(RunSpec& spec, const std::string& path,
             const json::Value& source = {});

  // Reports the problems of a Draft method's `status`, relative to `path`.
  void Report(const absl::Status& status, const std::string& path);

  Draft& draft() { return draft_; }
  Problems& invalid() { return invalid_; }
  // True once a field could not be read. Nothing is validated after that.
  bool malformed() const { return !malformed_.empty(); }

  absl::StatusOr<Change> Finish() &&;

 private:
  void SetRole(RunSpec& spec, const std::string& path);
  // Returns whether the draft can hold `spec`, even if it is not valid.
  bool Check(const RunSpec& spec, const std::string& path);
  void NoteWarnings(const RunSpec& spec, const std::string& path,
                    const json::Value& source);
  bool CheckRoutes(const RunSpec& spec, const std::string& path);
  // Reports the admitted apps whose VolumeLayout `change` would alter.
  void CheckReservations(const Change& change);

  const EditContext& context_;
  Draft draft_;
  Problems malformed_;
  Problems invalid_;
  PatternBudget patterns_;
  size_t routes_ = 0;
  bool is_whole_ = true;  // The draft has every definition so far.
  std::map<std::string, std::string> admitted_;  // Id to path in the request.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_REQUESTS_ADMISSION_H_
