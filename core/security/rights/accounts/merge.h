// Combines the stored users and teams with a file of --rights.

#ifndef QUORATE_CORE_SECURITY_RIGHTS_ACCOUNTS_MERGE_H_
#define QUORATE_CORE_SECURITY_RIGHTS_ACCOUNTS_MERGE_H_

#include <algorithm>
#include <string>

#include "core/base/json/value.h"
#include "core/security/rights/accounts/accounts.pb.h"

namespace quorate::rights {

// Returns a document in the format of `file`, which Rules::Parse may refuse.
json::Value MergeRights(const json::Value& file, const Accounts& accounts);

// What agents get. It has no teams, and no hash that could reveal a password.
Accounts AccountsForAgents(const Accounts& accounts);

// These three work on the sorted lists of accounts.proto.
template <typename T>
const T* FindNamed(const google::protobuf::RepeatedPtrField<T>& list,
                   const std::string& name) {
  const auto found =
      std::partition_point(list.begin(), list.end(),
                           [&](const T& each) { return each.name() < name; });
  return found != list.end() && found->name() == name ? &*found : nullptr;
}

template <typename T>
T& FindOrAddNamed(google::protobuf::RepeatedPtrField<T>& list,
                  const std::string& name) {
  int at = 0;
  while (at < list.size() && list[at].name() < name) ++at;
  if (at == list.size() || list[at].name() != name) {
    list.Add()->set_name(name);
    for (int i = list.size() - 1; i > at; --i) list.SwapElements(i, i - 1);
  }
  return list[at];
}

template <typename T>
void EraseNamed(google::protobuf::RepeatedPtrField<T>& list,
                const std::string& name) {
  for (int i = 0; i < list.size(); ++i) {
    if (list[i].name() == name) return list.DeleteSubrange(i, 1);
  }
}

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_ACCOUNTS_MERGE_H_
