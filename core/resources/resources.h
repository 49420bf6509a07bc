// The resource algebra: what agents have, offers hold and tasks take.
//
//   absl::StatusOr<Resources> total =
//       Resources::ParseText("cpus:4;mem:8192;ports:[31000-32000]");
//   Resources left = *total - used;
//   if (left.Contains(wanted)) ...
//
// A Resources value is a set of amounts. An amount is a scalar with three
// decimals, a set of ranges or a set of items; it belongs to an identity, which
// is all else that a v1 Resource says: name, type, reservations, allocation,
// disk, provider. Amounts of one identity are kept as one, amounts of different
// identities never mix: cpus reserved to "eng" do not satisfy a request for
// unreserved cpus. Persistent volumes and whole disks (MOUNT, BLOCK, RAW) are
// neither merged nor split. A volume is identified by its id: each task may
// mount it at another path.
//
// Reservations are kept as a stack, outermost role first, as the API has them
// since reservation refinement; the older form is converted on the way in and
// out.

#ifndef QUORATE_CORE_RESOURCES_RESOURCES_H_
#define QUORATE_CORE_RESOURCES_RESOURCES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/resources/amount.h"

namespace google::protobuf {
template <typename Element>
class RepeatedPtrField;
}

namespace mesos::v1 {
class Resource;
}

namespace quorate::json {
class JsonWriter;
}

namespace quorate {

class Resources {
 public:
  using Protos = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

  // The largest scalar that is accepted as input. Sums over 90,000 agents do
  // not overflow.
  static constexpr double kMaxScalar = 1e11;

  // How reservations are written.
  enum class Form {
    kRefined,  // `reservations`, and no `role`.
    // `role` ("*" if unreserved), and `reservation` if it is dynamic. A
    // resource with more than one reservation cannot be expressed in this form
    // and is omitted; peers without RESERVATION_REFINEMENT must not see it.
    kClassic,
  };

  Resources() = default;

  // Takes both forms; in one resource they must agree. Amounts of zero vanish.
  // InvalidArgument for an empty name, a value that is not of the type stated,
  // negative, NaN, infinite or above kMaxScalar, a range that is backwards or
  // overlaps another, an item given twice, an invalid role, and for shared
  // resources, which are not supported.
  static absl::StatusOr<Resources> FromProto(const Protos& protos);
  // Appends the resources to `protos`, ordered by name.
  void ToProto(Protos* protos, Form form = Form::kRefined) const;

  // The form of the --resources flag: "cpus:4;ports:[31000-32000];disks:{a,b}",
  // with a static reservation "cpus(eng):2"; or a JSON array of v1 Resources.
  // What names no role is reserved to `default_role` unless that is "*".
  // InvalidArgument as FromProto and for bad syntax.
  static absl::StatusOr<Resources> ParseText(
      absl::string_view text, absl::string_view default_role = "*");
  // Returns the form that ParseText reads. Reservations that this form cannot
  // express are written for human readers: "cpus(dynamic eng, dynamic
  // eng/ci):2". The rest of the identity is omitted.
  std::string ToText() const;

  bool empty() const { return entries_.empty(); }
  bool Contains(const Resources& other) const;
  // Returns true if there are no ranges and no sets, so that adding these
  // resources to others loses nothing.
  bool HasOnlyScalars() const;

  // A range or item that both sides hold appears once in the sum.
  Resources& operator+=(const Resources& other);
  // Requires Contains(other).
  Resources& operator-=(const Resources& other);
  friend Resources operator+(Resources a, const Resources& b) {
    a += b;
    return a;
  }
  friend Resources operator-(Resources a, const Resources& b) {
    a -= b;
    return a;
  }
  friend bool operator==(const Resources& a, const Resources& b) {
    return a.entries_ == b.entries_;
  }
  friend bool operator!=(const Resources& a, const Resources& b) {
    return !(a == b);
  }

  // Marks everything as offered or allocated to `role`, in place of any other.
  void Allocate(absl::string_view role);
  // Removes the marks that Allocate has set.
  void Unallocate();

  // The amounts whose identity satisfies `keep`. The identity is in the refined
  // form, without amount and allocation mark.
  Resources Select(
      const std::function<bool(const mesos::v1::Resource& identity)>& keep)
      const;

  bool HasReservations() const;
  Resources Unreserved() const;
  // Groups the reserved resources by the role of the innermost reservation.
  std::map<std::string, Resources> Reserved() const;
  // Returns the unreserved resources and those reserved to `role` or an
  // ancestor.
  Resources VisibleTo(absl::string_view role) const;

  // Sums the scalars of that name, regardless of their identities.
  double Scalar(absl::string_view name) const;
  // Calls visit(name, role, millis) for each scalar; `role` is that of the
  // innermost reservation, "*" if there is none.
  void VisitScalars(
      const std::function<void(const std::string& name, const std::string& role,
                               int64_t millis)>& visit) const;
  // Returns a copy in which each unreserved scalar that `most` names is capped
  // at that many thousandths. A resource that cannot be split is omitted if it
  // exceeds the cap.
  Resources AtMost(const std::map<std::string, int64_t>& most) const;

  // One JSON object, as /state shows resources: the sum by name, for disk, mem,
  // gpus and cpus even if it is 0, ranges and sets as text.
  void WriteSummary(json::JsonWriter& writer) const;

 private:
  // A v1 Resource without its amount and allocation mark, shared among copies.
  struct Identity;
  struct Entry {
    std::shared_ptr<const Identity> identity;
    std::string allocated_to;  // The mark: a role, or empty.
    Amount amount;

    bool operator==(const Entry& other) const {
      return Compare(*this, other) == 0 && amount == other.amount;
    }
  };

  static std::shared_ptr<const Identity> MakeIdentity(
      mesos::v1::Resource identity);
  // Returns a shared identity for the few most common resources, or null.
  static std::shared_ptr<const Identity> CommonIdentity(
      const mesos::v1::Resource& resource);
  static absl::StatusOr<Entry> ToEntry(const mesos::v1::Resource& resource);
  // Compares identities and marks, with a result like std::string::compare.
  static int Compare(const Entry& a, const Entry& b);

  using Iterator = std::vector<Entry>::iterator;
  // Returns the first entry from `at` on that does not precede `entry`.
  Iterator Seek(Iterator at, const Entry& entry);
  // Like Seek, but a binary search over all entries.
  Iterator Find(const Entry& entry);
  // Merges `entry` into an entry of equal identity and mark, or inserts it in
  // order, and returns its position. That position must not precede `at`.
  template <typename AnyEntry>
  Iterator Add(Iterator at, AnyEntry&& entry);

  // Sorted by name, then identity, then mark, then (for whole entries) scalar.
  // No amount is empty.
  std::vector<Entry> entries_;
};

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_RESOURCES_H_
