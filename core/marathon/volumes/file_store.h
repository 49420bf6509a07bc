// The uploaded files of apps. Their content is only in the store, so a backup
// has it. An upload is kept for as long as a kept definition names it.
//
// A task carries only the upload's digest, and its agent asks Marathon for the
// content. Neither the master nor a checkpoint thus holds a copy for each task.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_FILE_STORE_H_
#define QUORATE_CORE_MARATHON_VOLUMES_FILE_STORE_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/coordination/store/store.h"
#include "core/marathon/engine/context/context.h"
#include "io/clock.h"

namespace quorate::marathon {

class FileStore {
 public:
  // How long an upload waits for the definition that will name it.
  static constexpr io::Duration kUploadLease = std::chrono::minutes(10);
  // What an upload counts beyond its text.
  static constexpr size_t kOverheadBytes = 1024;

  struct Upload {
    std::string app_id;
    size_t bytes = 0;
    io::Instant leased_until;
  };

  // Both arguments outlive this object.
  FileStore(Context& context, const store::Store& store);

  // `list` names the definitions that are kept outside the State. The uploads
  // of one that is not `in_use` may give way to new ones.
  using AddUser = std::function<void(const RunSpecPtr&, bool in_use)>;
  using ListUsers = std::function<void(const AddUser&)>;
  void set_other_users(ListUsers list) { other_users_ = std::move(list); }

  // Lists every definition that runs, or that a rollback can reach. One may be
  // null, or be listed several times.
  void ForEachKeptDefinition(const AddUser& add) const;
  // Lists only those of set_other_users.
  void ForEachOtherUser(const AddUser& add) const {
    if (other_users_) other_users_(add);
  }

  // By UploadName.
  const std::map<std::string, Upload>& uploads() const { return uploads_; }
  // The name under which the content is stored, which is that of another app if
  // IsSharedUpload. Returns `name` if there is no such content.
  std::string StoredName(const std::string& name) const;
  bool Has(const std::string& name) const {
    return uploads_.contains(StoredName(name));
  }
  // Null unless it is durable. Valid until control returns to the event loop.
  const std::string* Find(const std::string& name) const;

  // Renews the lease of an upload that exists.
  void Put(const std::string& name, std::string archive);
  void Erase(const std::string& name);

  // The uploads that may give way to a new one, the least recently used first:
  // those that no instance, deployment or immediate rollback needs.
  std::vector<std::string> Expendable() const;

 private:
  void Index(const std::string& name, size_t bytes);
  void Collect();

  Context& context_;
  const store::Store& store_;
  std::map<std::string, Upload> uploads_;
  ListUsers other_users_;
  // The names of the shared uploads, by the UploadName of their group.
  std::map<std::string, std::string> shared_;
  io::Timer collection_;
};

struct MissingUpload {
  std::string app_id;
  std::string digest;
  std::string path;
};

// The files that a client must upload between its dry run and its deployment.
std::vector<MissingUpload> FindMissingUploads(const FileStore& files,
                                              const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_FILE_STORE_H_
