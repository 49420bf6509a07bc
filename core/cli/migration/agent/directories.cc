#include "core/cli/migration/agent/directories.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/work_dir/work_dir.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

using agent::kIncomingMeta;
using agent::kOutgoingMeta;

constexpr char kMeta[] = "/meta";
constexpr char kNewSuffix[] = ".quorate";

// The entries of a work directory. Names begin with a slash, and each change is
// durable before the next.
class Entries {
 public:
  static absl::StatusOr<Entries> Read(io::Disk& disk,
                                      const std::string& work_dir) {
    ASSIGN_OR_RETURN(const auto names, disk.List(work_dir));
    Entries entries(disk, work_dir);
    for (const std::string& name : names) entries.names_.insert("/" + name);
    return entries;
  }

  bool Has(const std::string& name) const { return names_.contains(name); }

  absl::Status Make(const std::string& name) {
    RETURN_IF_ERROR(disk_.MakeDirectories(work_dir_ + name));
    names_.insert(name);
    return disk_.SyncDirectory(work_dir_);
  }

  // Does nothing if `from` is missing.
  absl::Status Rename(const std::string& from, const std::string& to) {
    if (names_.erase(from) == 0) return absl::OkStatus();
    RETURN_IF_ERROR(disk_.Rename(work_dir_ + from, work_dir_ + to));
    names_.insert(to);
    return disk_.SyncDirectory(work_dir_);
  }

  // Renames `from` to a free name that begins with `base`.
  absl::Status SetAside(const std::string& from, const std::string& base) {
    std::string to = base + kNewSuffix;
    for (int n = 2; Has(to); ++n) to = absl::StrCat(base, kNewSuffix, ".", n);
    return Rename(from, to);
  }

 private:
  Entries(io::Disk& disk, std::string work_dir)
      : disk_(disk), work_dir_(std::move(work_dir)) {}

  io::Disk& disk_;
  std::string work_dir_;
  std::set<std::string> names_;
};

// Takes Quorate's `meta` out of use, which marks the return as begun.
absl::Status BeginReturn(Entries& entries, const Layout& layout) {
  if (entries.Has(kOutgoingMeta)) return entries.SetAside(kIncomingMeta, kMeta);
  if (entries.Has(kIncomingMeta))
    return entries.Rename(kIncomingMeta, kOutgoingMeta);
  if (layout.phase != Layout::Phase::kAdopted)
    return entries.Make(kOutgoingMeta);
  // From here on, a directory without an old counterpart is the old one.
  for (const std::string name : kAgentDirectories) {
    if (!entries.Has(name + kOldSuffix))
      RETURN_IF_ERROR(entries.Make(name + kOldSuffix));
  }
  return entries.Rename(kMeta, kOutgoingMeta);
}

// The old master does not take back the id of an agent that has shut down.
absl::Status ForgetAgentId(io::Disk& disk, const std::string& meta) {
  absl::Status status = disk.Remove(meta + "/slaves/latest");
  if (status.ok() || absl::IsNotFound(status)) {
    status = disk.SyncDirectory(meta + "/slaves");
  }
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

}  // namespace

absl::StatusOr<Layout> ReadLayout(io::Disk& disk, const std::string& work_dir) {
  ASSIGN_OR_RETURN(const Entries entries, Entries::Read(disk, work_dir));
  const std::string meta = work_dir + kMeta;
  const bool is_set_aside = entries.Has(absl::StrCat(kMeta, kOldSuffix));
  Layout layout{.old_meta = is_set_aside ? meta + kOldSuffix : meta,
                .was_returned = entries.Has(absl::StrCat(kMeta, kNewSuffix))};
  for (const char* marker : {kIncomingMeta, kOutgoingMeta}) {
    if (entries.Has(marker)) layout.new_meta = work_dir + marker;
  }
  if (!layout.new_meta.empty() || is_set_aside) {
    layout.phase = Layout::Phase::kSwitching;
  } else if (!entries.Has(kMeta)) {
    return absl::NotFoundError(absl::StrCat(
        work_dir, " has no directory meta; name the --work_dir of the agent"));
  }
  if (!is_set_aside || !layout.new_meta.empty() || !entries.Has(kMeta))
    return layout;
  // The old agent may have been started again before Quorate's.
  ASSIGN_OR_RETURN(const bool is_mesos, agent::IsMesosMeta(disk, meta));
  if (is_mesos) return layout;
  layout.phase = Layout::Phase::kAdopted;
  layout.new_meta = meta;
  return layout;
}

absl::Status CheckNoEarlierMove(io::Disk& disk, const std::string& work_dir,
                                const Layout& layout) {
  ASSIGN_OR_RETURN(const Entries entries, Entries::Read(disk, work_dir));
  for (const std::string name : kAgentDirectories) {
    if (layout.phase != Layout::Phase::kOld || !entries.Has(name + kOldSuffix))
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat(work_dir, name, kOldSuffix,
                     " is left from an earlier move; rename it"));
  }
  return absl::OkStatus();
}

absl::Status SwitchToQuorate(io::Disk& disk, const std::string& work_dir,
                             const Layout& layout,
                             absl::string_view reservations) {
  RETURN_IF_ERROR(CheckNoEarlierMove(disk, work_dir, layout));
  ASSIGN_OR_RETURN(Entries entries, Entries::Read(disk, work_dir));
  const std::string incoming = work_dir + kIncomingMeta;
  RETURN_IF_ERROR(entries.Make(kIncomingMeta));
  RETURN_IF_ERROR(disk.MakeDirectories(incoming + "/resources"));
  RETURN_IF_ERROR(disk.SyncDirectory(incoming));
  RETURN_IF_ERROR(disk.WriteFileDurably(incoming + "/resources/reservations",
                                        reservations));
  RETURN_IF_ERROR(entries.SetAside(kOutgoingMeta, kMeta));
  for (const std::string name : kAgentDirectories) {
    const std::string old = name + kOldSuffix;
    RETURN_IF_ERROR(entries.Has(old) ? entries.SetAside(name, name)
                                     : entries.Rename(name, old));
  }
  return entries.Rename(kIncomingMeta, kMeta);
}

absl::Status SwitchBack(io::Disk& disk, const std::string& work_dir,
                        const Layout& layout) {
  ASSIGN_OR_RETURN(Entries entries, Entries::Read(disk, work_dir));
  RETURN_IF_ERROR(BeginReturn(entries, layout));
  RETURN_IF_ERROR(ForgetAgentId(disk, layout.old_meta));
  for (const std::string name : kAgentDirectories) {
    if (!entries.Has(name + kOldSuffix)) continue;
    RETURN_IF_ERROR(entries.SetAside(name, name));
    RETURN_IF_ERROR(entries.Rename(name + kOldSuffix, name));
  }
  return entries.SetAside(kOutgoingMeta, kMeta);
}

}  // namespace quorate::migration
