// What will not work in a valid definition, as far as the definitions show it.

#ifndef QUORATE_CORE_DEFINITIONS_REQUESTS_LINT_H_
#define QUORATE_CORE_DEFINITIONS_REQUESTS_LINT_H_

#include <map>
#include <string>
#include <vector>

#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

// The texts have a bounded length and number, but may quote any bytes of the
// definition.
struct Warnings {
  // Why no instance can start, as a clause. Empty if nothing prevents it.
  std::string obstacle;
  // The obstacle is a role that the master refuses, and may allow later.
  bool awaits_role = false;
  // One sentence for each thing that a load balancer ignores or does not serve.
  std::vector<std::string> notes;
  // One of its ports or routes gets no requests at any load balancer.
  bool leaves_unserved = false;
  std::vector<std::string> codes = {};  // One for each of `notes`.

  void Add(const std::string& code, std::string note);
  // Gives `code` to the notes that have been appended without one.
  void Classify(const std::string& code) { codes.resize(notes.size(), code); }
  // The obstacle as a sentence, followed by the notes.
  std::vector<std::string> Sentences() const;
  // One for each sentence. Clients act on them, so they never change.
  std::vector<std::string> Codes() const;
};

using WarningsById = std::map<std::string, Warnings>;

// The warnings of `ids` as they would be after `pending`, which may be empty.
// Each of `ids` that has a definition has an entry.
WarningsById LintDefinitions(const Catalog& catalog, const Change& pending,
                             const std::vector<std::string>& ids);

// The ids that `change` creates or updates.
std::vector<std::string> IdsDefinedBy(const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_REQUESTS_LINT_H_
