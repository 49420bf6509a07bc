// Converts between a v1 Resource and the identity and amount that Resources
// stores. This header is internal to core/resources.

#ifndef QUORATE_CORE_RESOURCES_RESOURCE_CODEC_H_
#define QUORATE_CORE_RESOURCES_RESOURCE_CODEC_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/amount.h"

namespace quorate {

// InvalidArgument as Resources::FromProto, without the resource's name.
absl::StatusOr<Amount> AmountOf(const mesos::v1::Resource& resource);

// Returns whether the identity of `resource` has only a name and a type.
bool HasPlainIdentity(const mesos::v1::Resource& resource);

// `resource` without its amount and allocation mark, in the refined form.
// InvalidArgument as Resources::FromProto, without the resource's name.
absl::StatusOr<mesos::v1::Resource> IdentityOf(
    const mesos::v1::Resource& resource);

// Returns the role of the innermost reservation, or "*" if there is none.
std::string ReservationRole(const mesos::v1::Resource& identity);

// Whether amounts of this identity are neither merged nor split.
bool IsWhole(const mesos::v1::Resource& identity);

// Turns an identity into the classic form. False if that cannot express it.
bool ToClassicForm(mesos::v1::Resource& identity);

// Sets the amount of `resource`, which holds only an identity so far.
void SetAmount(const Amount& amount, mesos::v1::Resource& resource);

// Splits "name:value;name:value" at semicolons, and at line ends that are not
// inside a value in brackets. Blank items are dropped.
std::vector<absl::string_view> SplitItems(absl::string_view text);

// Appends the resources of a text as Resources::ParseText takes it; a role in
// parentheses becomes `role`. InvalidArgument for bad syntax.
absl::Status ParseResourceList(
    absl::string_view text,
    google::protobuf::RepeatedPtrField<mesos::v1::Resource>* resources);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_RESOURCE_CODEC_H_
