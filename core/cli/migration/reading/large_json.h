// The names of core/base/json/large_json.h in the namespace `migration`.

#ifndef QUORATE_CORE_CLI_MIGRATION_READING_LARGE_JSON_H_
#define QUORATE_CORE_CLI_MIGRATION_READING_LARGE_JSON_H_

#include "core/base/json/large_json.h"

namespace quorate::migration {

using json::OnItem;
using json::ReadItems;
using json::ReadObject;

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_READING_LARGE_JSON_H_
