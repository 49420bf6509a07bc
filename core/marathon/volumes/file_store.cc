#include "core/marathon/volumes/file_store.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/state/storage/keys.h"

namespace quorate::marathon {
namespace {

constexpr Version kInUse = Version::max();

std::string GroupUploadName(absl::string_view name) {
  const size_t at = std::min(name.find('@'), name.size());
  return absl::StrCat(name.substr(0, name.rfind('/', at)), name.substr(at));
}

// For each upload that is named, the latest version that names it, or kInUse.
std::map<std::string, Version> LastUsesOfUploads(const FileStore& files) {
  std::map<std::string, Version> uses;
  files.ForEachKeptDefinition([&](const RunSpecPtr& spec, bool in_use) {
    if (!spec) return;
    for (const auto& [digest, path] : UploadsOf(*spec)) {
      Version& last = uses[files.StoredName(UploadName(spec->id, digest))];
      last = std::max(last, in_use ? kInUse : spec->version);
    }
  });
  return uses;
}

// Null unless the workload still has that definition.
RunSpecPtr NextRollbackTarget(const State& state, const Workload& workload) {
  const RevisionTree& tree = state.revisions.at(workload.id);
  const std::vector<RevisionId> targets = RollbackTargetsOf(tree);
  if (targets.empty()) return nullptr;
  const auto found = workload.versions.find(tree.all.at(targets[0]).definition);
  return found == workload.versions.end() ? nullptr : found->second;
}

}  // namespace

void FileStore::ForEachKeptDefinition(const AddUser& add) const {
  const State& state = context_.state;
  const auto add_change = [&add](const Change& change, bool in_use) {
    for (const auto& [id, entry] : change.specs) {
      add(entry.before, in_use);
      add(entry.after, in_use);
    }
  };
  for (const auto& [id, workload] : state.workloads) {
    if (const RunSpecPtr current = state.catalog.FindSpec(id)) {
      add(current, true);
      if (!Mutated(NamedBug("marathon.rollback_loses_files")))
        add(NextRollbackTarget(state, workload), true);
    }
    add(workload.active, true);
    for (const auto& [key, instance] : workload.instances.all())
      add(instance.spec, true);
    for (const auto& [version, spec] : workload.versions) add(spec, false);
  }
  for (const auto& [id, reservation] : state.reservations)
    add(reservation.spec, true);
  for (const auto& [id, deployment] : state.deployments)
    add_change(*deployment.plan->change, true);
  for (const ChangePtr& change : state.changes) add_change(*change, false);
  if (other_users_) other_users_(add);
}

FileStore::FileStore(Context& context, const store::Store& store)
    : context_(context), store_(store) {
  for (const auto& [key, archive] :
       store::WithPrefix(store.state(), keys::kFiles))
    Index(key.substr(keys::kFiles.size()), archive.size());
}

void FileStore::Index(const std::string& name, size_t bytes) {
  if (uploads_.empty())
    collection_ = context_.clock.RunAfter(kUploadLease, [this] { Collect(); });
  uploads_[name] = {.app_id = name.substr(0, name.find('@')),
                    .bytes = bytes + kOverheadBytes,
                    .leased_until = context_.clock.Now() + kUploadLease};
  if (IsSharedUpload(uploads_[name].app_id, bytes))
    shared_.emplace(GroupUploadName(name), name);
}

std::string FileStore::StoredName(const std::string& name) const {
  const auto shared = shared_.find(GroupUploadName(name));
  return uploads_.contains(name) || shared == shared_.end() ? name
                                                            : shared->second;
}

const std::string* FileStore::Find(const std::string& name) const {
  const auto found =
      store_.state().find(absl::StrCat(keys::kFiles, StoredName(name)));
  return found == store_.state().end() ? nullptr : &found->second;
}

void FileStore::Put(const std::string& name, std::string archive) {
  const bool is_new = !uploads_.contains(name);
  Index(name, archive.size());
  if (is_new)
    context_.journal.Put(absl::StrCat(keys::kFiles, name), std::move(archive));
}

void FileStore::Erase(const std::string& name) {
  context_.journal.Erase(absl::StrCat(keys::kFiles, name));
  std::erase_if(shared_, [&](const auto& each) { return each.second == name; });
  uploads_.erase(name);
}

std::vector<std::string> FileStore::Expendable() const {
  std::map<std::string, Version> uses = LastUsesOfUploads(*this);
  std::vector<std::string> names;
  for (const auto& [name, upload] : uploads_) {
    if (uses.contains(name) ? uses.at(name) != kInUse
                            : upload.leased_until <= context_.clock.Now())
      names.push_back(name);
  }
  std::ranges::stable_sort(
      names, {}, [&uses](const std::string& name) { return uses[name]; });
  return names;
}

void FileStore::Collect() {
  const std::map<std::string, Version> uses = LastUsesOfUploads(*this);
  for (const std::string& name : Expendable()) {
    if (!uses.contains(name)) Erase(name);
  }
  if (!uploads_.empty())
    collection_ = context_.clock.RunAfter(kUploadLease, [this] { Collect(); });
}

std::vector<MissingUpload> FindMissingUploads(const FileStore& files,
                                              const Change& change) {
  std::vector<MissingUpload> missing;
  for (const auto& [id, entry] : change.specs) {
    if (!entry.after) continue;
    for (const auto& [digest, path] : UploadsOf(*entry.after)) {
      if (!files.Has(UploadName(id, digest)) &&
          !(entry.before && UploadsOf(*entry.before).contains(digest))) {
        missing.push_back({id, digest, path});
      }
    }
  }
  return missing;
}

}  // namespace quorate::marathon
