#include "core/coordination/election/znode_path.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::election {
namespace {

absl::Status CreationDenied(const std::string& path) {
  const std::string parent =
      path.substr(0, std::max<size_t>(path.rfind('/'), 1));
  return absl::PermissionDeniedError(absl::StrCat(
      "the ACL of ", parent, " does not let this user create ", path));
}

// Creates the ancestor that ends at `end`, and then the rest. `previous` is the
// result for its parent.
void CreateFrom(io::CoordinationSession& session, const std::string& path,
                const std::string& data, size_t end,
                const absl::Status& previous,
                io::CoordinationSession::OnStatus done) {
  const bool is_last = end == std::string::npos;
  session.Create(
      path.substr(0, end), is_last ? data : "", {},
      [=, &session,
       done = std::move(done)](const absl::StatusOr<std::string>& created) {
        absl::Status status = created.status();
        if (absl::IsNotFound(status) && absl::IsPermissionDenied(previous))
          return done(previous);
        if (absl::IsPermissionDenied(status))
          status = CreationDenied(path.substr(0, end));
        const bool may_exist = status.ok() || absl::IsAlreadyExists(status) ||
                               absl::IsPermissionDenied(status);
        if (is_last || !may_exist) return done(status);
        CreateFrom(session, path, data, path.find('/', end + 1), status, done);
      });
}

}  // namespace

void CreateWithAncestors(io::CoordinationSession& session,
                         const std::string& path, const std::string& data,
                         io::CoordinationSession::OnStatus done) {
  CreateFrom(session, path, data, path.find('/', 1), absl::OkStatus(),
             std::move(done));
}

}  // namespace quorate::election
