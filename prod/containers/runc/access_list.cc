#include "prod/containers/runc/access_list.h"

#include <sys/acl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <memory>
#include <type_traits>

#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr char kCannotOpen[] =
    "cannot open the sandbox to the container's user";

using Acl = std::unique_ptr<std::remove_pointer_t<acl_t>, decltype(&acl_free)>;

absl::Status AclError(const char* context) {
  return errno == ENOTSUP ? absl::UnimplementedError("no POSIX ACLs")
                          : ErrnoStatus(errno, context);
}

absl::StatusOr<Acl> ReadAcl(int directory) {
  Acl acl(acl_get_fd(directory), acl_free);
  if (acl == nullptr) return AclError("cannot read the sandbox's ACL");
  return acl;
}

std::vector<acl_entry_t> EntriesOf(const Acl& acl, acl_tag_t wanted) {
  std::vector<acl_entry_t> entries;
  acl_entry_t entry = nullptr;
  for (int which = ACL_FIRST_ENTRY; acl_get_entry(acl.get(), which, &entry) > 0;
       which = ACL_NEXT_ENTRY) {
    acl_tag_t tag = ACL_UNDEFINED_TAG;
    if (acl_get_tag_type(entry, &tag) == 0 && tag == wanted)
      entries.push_back(entry);
  }
  return entries;
}

uid_t UserOfEntry(acl_entry_t entry) {
  const std::unique_ptr<void, decltype(&acl_free)> id(acl_get_qualifier(entry),
                                                      acl_free);
  return id ? *static_cast<uid_t*>(id.get()) : ACL_UNDEFINED_ID;
}

// Creates the entry if it is missing. `uid` counts only for ACL_USER.
bool AddRights(Acl& acl, acl_tag_t tag, uid_t uid, mode_t rights) {
  acl_entry_t entry = nullptr;
  for (acl_entry_t each : EntriesOf(acl, tag)) {
    if (tag != ACL_USER || UserOfEntry(each) == uid) entry = each;
  }
  if (entry == nullptr) {
    acl_t list = acl.release();
    const int created = acl_create_entry(&list, &entry);
    acl.reset(list);
    if (created != 0 || acl_set_tag_type(entry, tag) != 0 ||
        (tag == ACL_USER && acl_set_qualifier(entry, &uid) != 0))
      return false;
  }
  acl_permset_t set = nullptr;
  return acl_get_permset(entry, &set) == 0 && acl_add_perm(set, rights) == 0;
}

// Unimplemented on a file system without ACLs.
absl::Status Grant(int directory, const io::UserIds& user, mode_t rights) {
  struct stat info;
  if (fstat(directory, &info) != 0) return ErrnoStatus(errno, "fstat");
  if (info.st_uid == user.uid) return absl::OkStatus();
  ASSIGN_OR_RETURN(Acl acl, ReadAcl(directory));
  // The mode's bits for the group are the mask, once there is one.
  const mode_t mask = (info.st_mode & S_IRWXG) >> 3 | rights;
  return AddRights(acl, ACL_USER, user.uid, rights) &&
                 AddRights(acl, ACL_MASK, 0, mask) &&
                 acl_set_fd(directory, acl.get()) == 0
             ? absl::OkStatus()
             : AclError(kCannotOpen);
}

}  // namespace

absl::Status GrantDirectory(int directory, const io::UserIds& user) {
  const absl::Status granted =
      Grant(directory, user, ACL_READ | ACL_WRITE | ACL_EXECUTE);
  if (!absl::IsUnimplemented(granted)) return granted;
  return fchown(directory, user.uid, user.gid) == 0
             ? absl::OkStatus()
             : ErrnoStatus(errno, kCannotOpen);
}

absl::Status GrantReading(int directory, const io::UserIds& user) {
  return Grant(directory, user, ACL_READ | ACL_EXECUTE);
}

absl::Status Exclude(int directory, const io::UserIds& user) {
  return Grant(directory, user, 0);
}

absl::StatusOr<std::vector<io::UserIds>> NamedUsers(int directory) {
  ASSIGN_OR_RETURN(const Acl acl, ReadAcl(directory));
  std::vector<io::UserIds> users;
  for (acl_entry_t entry : EntriesOf(acl, ACL_USER))
    users.push_back({.uid = UserOfEntry(entry)});
  return users;
}

}  // namespace quorate::prod
