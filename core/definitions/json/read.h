// Reads and normalizes definitions in the API's JSON form.
//
// The readers report wrong types, unknown enum names and deprecated fields that
// contradict each other. They do not validate values. They leave the versions
// unset, and also the defaults that depend on flags: an absent `role` and an
// absent network name stay empty.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_READ_H_
#define QUORATE_CORE_DEFINITIONS_JSON_READ_H_

#include "absl/strings/string_view.h"
#include "core/definitions/json/field.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

struct ReadOptions {
  // The groups against which a relative id and relative dependencies resolve.
  absl::string_view id_base = kRootId;
  absl::string_view dependency_base = kRootId;
  // False for the stored form, in which an absent `portIndex` stays absent.
  bool default_port_index = true;
  // False for the stored form, in which an absent `hostPort` of a pod's
  // endpoint stays absent: the ports of running instances were assigned without
  // it.
  bool default_host_port = true;
};

// The members of a group's definition.
inline constexpr const char* kGroupKeys[] = {
    "id",           "apps",        "pods",    "groups",
    "dependencies", "enforceRole", "scaleBy", "version"};

RunSpec ReadApp(const Field& field, const ReadOptions& options = {});
RunSpec ReadPod(const Field& field, const ReadOptions& options = {});

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_READ_H_
