// The YAML of `mesos deploy`: the two trees of a document have the same shape,
// before and after its variables are replaced.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>

#include "core/base/yaml/document.h"
#include "core/base/yaml/yaml_reader.h"
#include "fuzz/pieces.h"

namespace quorate::cli {
namespace {

constexpr int kMaxLevels = 64;

void CheckShape(const json::Value& typed, const json::Value& literal,
                int level) {
  CHECK_LE(level, kMaxLevels);
  CHECK_EQ(typed.is_array(), literal.is_array());
  CHECK_EQ(typed.is_object(), literal.is_object());
  CHECK_EQ(typed.items().size(), literal.items().size());
  CHECK_EQ(typed.members().size(), literal.members().size());
  for (size_t i = 0; i < typed.items().size(); ++i) {
    CheckShape(typed.items()[i], literal.items()[i], level + 1);
  }
  auto other = literal.members().begin();
  for (const auto& [key, value] : typed.members()) {
    const auto& [other_key, other_value] = *other++;
    CHECK_EQ(key, other_key);
    CheckShape(value, other_value, level + 1);
  }
}

void UseDocument(const Document& document) {
  CheckShape(document.typed, document.literal, 0);
  TemplateVariables variables{{{"n", "03"}, {"key", "id"}}};
  const auto replaced = Substitute(document, variables);
  if (replaced.ok()) CheckShape(replaced->typed, replaced->literal, 0);
}

}  // namespace
}  // namespace quorate::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto documents =
      quorate::cli::ReadYaml(quorate::fuzz::ToView(data, size));
  if (!documents.ok()) {
    CHECK(absl::IsInvalidArgument(documents.status())) << documents.status();
    return 0;
  }
  for (const auto& document : *documents) quorate::cli::UseDocument(document);
  return 0;
}
