#include "core/definitions/compose/local_mounts.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/spec/id.h"

namespace quorate::cli::compose {
namespace {

// Whether its owner may read or run what others may not.
bool IsPrivateEntry(const Files::Access& entry) {
  return (entry.mode >> 6 & 05 & ~entry.mode) != 0;
}

// Whether its owner only tells who has checked the project out.
bool IsOfCheckout(const Context& context, const Files::Access& entry) {
  const Project& project = context.project;
  return std::ranges::any_of(project.texts, [&](const auto& file) {
    const std::vector<Files::Access> own =
        context.files.AccessOf(AbsolutePath(project.directory, file.first));
    return !own.empty() && own[0].uid == entry.uid && own[0].gid == entry.gid;
  });
}

}  // namespace

std::map<std::string, bool> DecidedImports(const Context& context) {
  std::map<std::string, bool> decided;
  for (const std::string& path : context.options.imported) decided[path] = true;
  for (const auto& [name, service] : context.project.root["services"].members) {
    if (!service["volumes"].is_list()) continue;
    for (const Field& mount : context.service(name)["volumes"].Items()) {
      if (!mount.node().members.contains(kImportKey)) continue;
      const Field key = mount[kImportKey];
      const auto [entry, is_new] =
          decided.emplace(mount.node()["source"].text, key.Bool());
      if (!key.present())
        key.Refuse("must be true or false");
      else if (entry->second != key.Bool())
        key.Refuse(
            "contradicts --import, or another mount of this path; make them "
            "agree");
    }
  }
  return decided;
}

Mount::FileAccess AccessOfUpload(const Context& context, const Field& service,
                                 const Field& mount, bool is_writable_file) {
  const std::vector<Files::Access> entries =
      context.files.AccessOf(mount["source"].Text());
  Mount::FileAccess access;
  std::set<std::pair<uint32_t, uint32_t>> owners;
  for (const Files::Access& entry : entries) {
    uint32_t user = 0;
    if (IsPrivateEntry(entry) ||
        (is_writable_file && !IsOfCheckout(context, entry))) {
      owners.emplace(entry.uid, entry.gid);
    } else if (is_writable_file) {
      const bool is_number =
          absl::SimpleAtoi(Cut(service["user"].Text(), ":").first, &user);
      owners.emplace(is_number ? user : 0, 0);
    }
  }
  if (owners.empty()) return access;
  // Root can read the files of any owner.
  const auto [uid, gid] = *owners.rbegin();
  if (uid != 0) access.uid = uid;
  if (gid != 0) access.gid = gid;
  if (owners.size() > 1)
    mount.Warn(
        absl::StrCat("has private files of several owners, and all its files "
                     "will belong to ",
                     uid, ":", gid, "; mount the others by themselves too"));
  // An upload drops the bits that differ between the usual umasks.
  if (const uint32_t mode = entries.front().mode;
      is_writable_file && (mode & (uid == 0 && gid != 0 ? 022 : 002)) != 0)
    access.mode = absl::StrCat("0", mode >> 6, mode >> 3 & 7, mode & 7);
  return access;
}

std::string SharedPathAround(const Context& context, const std::string& path) {
  std::string innermost;
  for (const std::string& shared : context.options.cluster.shared_paths) {
    if (shared.size() > innermost.size() &&
        marathon::IsWithin(AbsolutePath("/", path), shared))
      innermost = shared;
  }
  return innermost;
}

bool WritesToSharedPath(const Context& context, const Mount& mount) {
  const auto* host = mount.As<Mount::HostPath>();
  return host != nullptr && !mount.read_only &&
         !SharedPathAround(context, host->path).empty();
}

}  // namespace quorate::cli::compose
