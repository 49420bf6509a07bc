// Turns the definitions that Marathon 1.4 to 1.11 and Chronos 2.5 or 3 print
// into definitions that can be posted. Instance counts, service ports,
// `disabled` and a job's counters stay as they were exported.

#ifndef QUORATE_CORE_CLI_MIGRATION_DEFINITIONS_H_
#define QUORATE_CORE_CLI_MIGRATION_DEFINITIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/cli/migration/file/export_file.h"
#include "core/definitions/spec/rules.h"

namespace quorate::migration {

// A copy of `object` in which `key` has `value`. Null removes the member.
json::Value With(const json::Value& object, const std::string& key,
                 json::Value value);

// An app or a pod names its role, which before Marathon 1.9 was --mesos_role.
json::Value PortableApp(const Export& file, const json::Value& app);
json::Value PortablePod(const Export& file, const json::Value& pod);
json::Value PortableJob(const json::Value& job);
// Has no `enforceRole`, which must be set after the members exist: they may
// have been given another role before it was set.
json::Value PortableGroup(const json::Value& group);

// All but the root, and those that are empty and whose id an app or a pod has
// taken since. The pointers are into `file`.
std::vector<const json::Value*> GroupsToCreate(const Export& file);

// The number of instances that an app or a pod asks for.
int64_t InstancesOf(const json::Value& definition);

// Each job follows its parents, except in a cycle. The pointers are into
// `file`.
std::vector<const json::Value*> JobsParentsFirst(const Export& file);

// The rules of the Marathon whose /v2/info is `info`.
marathon::SpecRules RulesOf(const json::Value& info);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_DEFINITIONS_H_
