// A document in which the type of some scalars is still open. Whether YAML's
// 1.10 is a number or text depends on the field that holds it, which only the
// parser of the definition knows.

#ifndef QUORATE_CORE_BASE_YAML_DOCUMENT_H_
#define QUORATE_CORE_BASE_YAML_DOCUMENT_H_

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/read_trace.h"
#include "core/base/json/value.h"

namespace quorate::cli {

// The two trees have the same shape, and differ only in the open scalars.
struct Document {
  // The document, with scalars read as numbers, booleans or null where they
  // look like them.
  json::Value typed;
  // The document, with each scalar as the text that was written.
  json::Value literal;
};

// The boolean or the decimal number that `text` spells, or else the text.
json::Value InferType(absl::string_view text);

struct TemplateVariables {
  std::map<std::string, std::string> values;
  std::set<std::string> used = {};
  size_t inserted_bytes = 0;
};

// Replaces each ${var.NAME} in strings and keys; $${var. stands for ${var.
// itself. A string that is just one variable becomes an open scalar.
// InvalidArgument for a variable without a value, and beyond 64 MiB of values.
absl::StatusOr<Document> Substitute(const Document& document,
                                    TemplateVariables& variables);

// Closes the open scalars: as text where the parser that `trace` has followed
// through `typed` asked for text.
json::Value Settle(const json::Value& typed, const json::Value& literal,
                   const json::ReadTrace& trace);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_BASE_YAML_DOCUMENT_H_
