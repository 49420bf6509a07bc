// Compose's variables: ${NAME:-default} in values, and files such as .env.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_VARIABLES_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_VARIABLES_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/definitions/compose/node.h"

namespace quorate::cli::compose {

using Variables = std::map<std::string, std::string>;
// Returns null for a variable that is not set.
using Lookup = std::function<const std::string*(const std::string& name)>;

// `variables` outlive the result.
Lookup LookupIn(const Variables& variables);

class Interpolator {
 public:
  explicit Interpolator(Report& report) : report_(report) {}

  // Replaces the variables in `node.text`. All calls together may insert 16
  // MiB.
  void Expand(const Lookup& lookup, Node& node);

  // Adds the assignments in `file.text` to the members of `values`. In a value,
  // the variables of `lookup` take precedence over earlier assignments. With
  // `raw`, quotes and '$' have no meaning.
  void ReadEnvFile(const Node& file, const Lookup& lookup, bool raw,
                   Node& values);

 private:
  std::string ExpandText(absl::string_view text, const Lookup& lookup,
                         int depth, Node& node);
  // `expression` is NAME, or what stands between the braces.
  std::string Evaluate(absl::string_view expression, const Lookup& lookup,
                       int depth, Node& node);
  // Consumes the value at the start of `text`.
  void ReadEnvValue(absl::string_view& text, const Lookup& lookup, Node& value);

  Report& report_;
  std::set<std::string> warned_;
  size_t inserted_bytes_ = 0;
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_VARIABLES_H_
