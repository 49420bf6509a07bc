// What the edits of the API's requests work with. Each such edit is a pure
// function from a context and a request body to a Change.
//
// Errors: InvalidArgument with the problems of the body (spec/problem.h),
// NotFound, and AlreadyExists.

#ifndef QUORATE_CORE_DEFINITIONS_REQUESTS_CONTEXT_H_
#define QUORATE_CORE_DEFINITIONS_REQUESTS_CONTEXT_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/spec/rules.h"

namespace quorate::rights {
class Caller;
}

namespace quorate::marathon {

using SentencesById = std::map<std::string, std::vector<std::string>>;

// What an edit finds besides its result.
struct EditNotes {
  // Whether unknown keys get warnings. Many clients send some with every
  // request.
  bool names_unknown_keys = false;
  // The values that the edit has discarded, and the labels that have no effect.
  SentencesById warnings;
  // If definitions are readable but not valid, the change that they ask for.
  // It serves to find further problems, and must never be applied.
  std::optional<Change> invalid_change;
};

struct EditContext {
  const Catalog& catalog;
  const SpecRules& rules;
  Version version;  // The version of the change that is being made.

  // An earlier definition of an app or pod. Null if it is not kept.
  std::function<RunSpecPtr(const std::string& id, Version)> find_version;
  RevisionLookup revision_of;
  // All changes after a version as one change. Empty if they are not kept.
  std::function<std::optional<Change>(Version)> changes_since;

  // Whether an existing app or pod keeps its number of instances, whatever the
  // request says.
  bool keep_instances = false;

  EditNotes* notes = nullptr;  // May be null.

  // The caller, whose rules give a team's definitions their role. May be null.
  const rights::Caller* caller = nullptr;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_REQUESTS_CONTEXT_H_
