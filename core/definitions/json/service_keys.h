// How two definitions of a service differ, in terms of its Compose file.
//
//   ChangedKeys(before, after);  // {{"image", R"("app:1")", R"("app:2")"}}
//
// What the translation derives from other keys is left out, such as the image's
// digest beside a new tag, or the share of instances that an upgrade replaces
// beside a new number of replicas.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_SERVICE_KEYS_H_
#define QUORATE_CORE_DEFINITIONS_JSON_SERVICE_KEYS_H_

#include <vector>

#include "core/definitions/json/diff.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

bool HaveServiceKeys(const RunSpec& before, const RunSpec& after);

// Each path is a key, such as "environment.DEBUG" or "volumes[/data]". A field
// that no key describes keeps its path of ChangedFields, and so do all fields
// unless HaveServiceKeys. The result is empty exactly if that one is.
std::vector<FieldChange> ChangedKeys(const RunSpec& before,
                                     const RunSpec& after);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_SERVICE_KEYS_H_
