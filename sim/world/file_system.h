// The disk of a simulated host. It tracks which contents of its files and
// directories are durable.
//
// The death of a process loses nothing. At a power loss, each write since the
// file's last sync is kept, lost, or torn at a sector boundary, and a prefix of
// each directory's unsynced changes is kept. AfterPowerLoss produces any chosen
// one of these outcomes.
//
// All other faults are off by default; see disk_faults.h.

#ifndef QUORATE_SIM_WORLD_FILE_SYSTEM_H_
#define QUORATE_SIM_WORLD_FILE_SYSTEM_H_

#include <climits>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/disk.h"
#include "io/random.h"
#include "sim/world/disk_faults.h"
#include "sim/world/world.h"

namespace quorate::sim {

class FileSystem {
 public:
  static constexpr size_t kSectorBytes = 512;
  // A count of failing calls that never runs out.
  static constexpr int kEver = INT_MAX;

  struct Node {
    io::FileInfo::Type type = io::FileInfo::Type::kFile;
    // Fields of a file.
    std::string content;
    std::string durable;
    struct Change {
      uint64_t offset = 0;  // of a write
      std::string bytes;
      bool truncate = false;  // to `offset`
    };
    std::vector<Change> unsynced;
    bool locked = false;
    // Media faults: the sectors that cannot be read, until they are rewritten
    // or forever, and each sector's contents before its last write.
    absl::btree_set<uint64_t> unreadable;
    absl::btree_map<uint64_t, std::string> stale;
    // The target of a symlink.
    std::string target;
    // Fields of a directory.
    using Children = std::map<std::string, std::shared_ptr<Node>, std::less<>>;
    Children children;
    // An atomic change that a power loss may undo, the latest first.
    struct Naming {
      std::string name;
      std::shared_ptr<Node> before;  // null: nothing had the name
      std::string from;              // of a file that was renamed to `name`
    };
    std::vector<Naming> unsynced_names;
    io::WallTime modified;
    // These two are durable at once, and restrict no call. Each is empty
    // unless it was set.
    std::optional<uint16_t> mode;
    std::shared_ptr<const std::pair<std::string, std::string>> user_and_group;
    // Whether the node is below DiskFaults::under, and so subject to faults.
    bool exposed = true;
    // The link count, which is 0 once the node is removed.
    int names = 0;
    // The file can grow to this size on a full disk.
    uint64_t reserved = 0;
  };
  using NodePtr = std::shared_ptr<Node>;

  // Creates a disk without a host. Its only fault is power loss.
  FileSystem();
  // Creates the disk of the host `owner`, which draws and counts faults.
  FileSystem(World& world, std::string owner);

  // Errors as in io/disk.h. Follows symlinks, in the last component only if
  // asked to.
  absl::StatusOr<NodePtr> Find(absl::string_view path, bool follow_last) const;
  // Locates the last component of a path. The path outlives the Place.
  struct Place {
    absl::string_view parent;  // The path before the last component.
    NodePtr directory;         // The directory that holds it, or would.
    std::string name;
    NodePtr node;  // null if nothing is there
  };
  // `near` is the previous result. A sibling of it needs no new search.
  absl::StatusOr<Place> Locate(absl::string_view path,
                               const Place& near = {}) const;
  absl::StatusOr<std::string> RealPath(absl::string_view path) const;
  // Also creates missing parents. Existing directories are kept.
  absl::Status MakeDirectories(absl::string_view path, io::WallTime now);

  // A null node removes the name.
  void Link(Node& directory, std::string name, NodePtr node);
  // Renames atomically within one directory.
  void Rename(Node& directory, const std::string& from, const std::string& to);
  // Unavailable when the disk fails, as for Write.
  absl::Status Read(Node& file, uint64_t offset, uint64_t size,
                    std::string* out);
  absl::Status Truncate(Node& file, uint64_t size);
  // Fails unless the file could grow to `size` now. Reserved space counts
  // towards used() only once it is written.
  absl::Status Reserve(Node& file, uint64_t size);
  // Writes as much as fits, and returns ResourceExhausted if the disk is full.
  absl::Status Write(Node& file, uint64_t offset, absl::string_view bytes);
  // Call before changing the names in `directory`.
  absl::Status BeginChange(const Node& directory);
  // Returns Unavailable for an injected failure. The medium has then stored a
  // part of the data (none on a disk without a host), and no later sync stores
  // the rest, because the page cache considers it clean.
  absl::Status Sync(Node& file);
  absl::Status SyncDirectory(Node& directory);

  // Enables `faults` from now on. The disk must have a host.
  void SetFaults(DiskFaults faults);
  // Ends all faults. Existing damage remains.
  void EndFaults();
  // Damages a sector under DiskFaults::under with kBitFlipped, kSectorZeroed,
  // kSectorStale (its previous contents, if the disk `remembers`) or
  // kReadFailed (unreadable until rewritten). Returns false if nothing changed.
  bool Damage(Fault kind);
  // Updates Node::exposed for a node that is at `path`.
  void Expose(const std::string& path, Node& node) const;
  // Draws the stall of the next call.
  io::Duration DrawStall();

  // This many of the next calls fail.
  int failing_reads = 0;
  int failing_writes = 0;
  int failing_syncs = 0;
  // While the disk is full, no file can grow.
  void SetFull(bool full);
  bool full() const { return full_; }
  // When a write last found no space; by World::elapsed().
  std::optional<io::Duration> last_full() const { return last_full_; }
  // The limit on the total size of all files, in bytes. Zero means no limit.
  uint64_t capacity = 0;
  // The total size of all files.
  uint64_t used() const { return used_; }

  // If true, a rename from one directory to another commits the changes of
  // both, as a journal does. Otherwise a power loss may keep either half.
  bool commits_moves = false;

  // Whether to keep each sector's previous contents in Node::stale.
  bool remembers = false;

  // Decides with `random` what becomes of each unsynced change.
  void LosePower(io::Random& random);

  // Something that is not durable: a write or truncation of a file, or a change
  // of a directory.
  struct AtRisk {
    std::string path;
    uint64_t bytes = 0;  // of a write; otherwise 1
  };
  std::vector<AtRisk> ListAtRisk() const;
  // Returns a copy of the disk after a power loss that keeps the first kept[i]
  // bytes of item i of ListAtRisk(). An item that is not a write is kept whole
  // or not at all. A directory change is kept only if all earlier ones are.
  std::unique_ptr<FileSystem> AfterPowerLoss(
      const std::vector<uint64_t>& kept) const;
  // Returns a complete copy.
  std::unique_ptr<FileSystem> Copy() const;
  // Unavailable if one of these bytes cannot be read.
  static absl::Status CheckReadable(const Node& file, uint64_t offset,
                                    uint64_t size);
  // Counts the changes to the state that a power loss would leave.
  uint64_t changes() const { return changes_; }
  void CountChange() { ++changes_; }

  const NodePtr& root() const { return root_; }

  // Copy makes a deep copy for a backup or a clone. Replace installs such a
  // copy, and requires that no file is open.
  static NodePtr Copy(const Node& node);
  void Replace(NodePtr root);

 private:
  // A write that the medium did not take though its sync succeeds.
  struct Astray {
    uint64_t offset = 0;  // of a sector
    std::string before;   // The sectors' previous contents.
    bool elsewhere = false;
  };

  void Took(Fault fault);
  void ExposeAll();
  bool Draw(double chance);
  bool Fails(bool exposed, double chance, int* next, Fault kind);
  std::vector<Astray> DrawAstray(const Node& file);
  void GoAstray(Node& file, const Astray& astray);
  // Exposed files that have sectors, by path.
  std::vector<NodePtr> ExposedFiles() const;
  void Put(Node& file, uint64_t offset, absl::string_view bytes, bool at_once);
  uint64_t Fitting(const Node& file, uint64_t offset, uint64_t size);

  void CountNames(Node& node, int by);
  void Recount();
  void LosePowerBelow(Node& node, io::Random& random);
  // A resolved path.
  struct Way {
    std::string ToString() const;

    // The components from the root to the last one that exists.
    absl::InlinedVector<const Node::Children::value_type*, 16> steps;
    std::string missing;  // The rest of the path.
  };
  absl::Status Walk(absl::string_view path, bool follow_last, Way* way) const;
  const NodePtr& EndOf(const Way& way) const {
    return way.steps.empty() ? root_ : way.steps.back()->second;
  }

  World* const world_ = nullptr;
  const std::string owner_;
  std::unique_ptr<io::Random> random_;  // of faults
  DiskFaults faults_;
  NodePtr root_;
  bool full_ = false;
  uint64_t used_ = 0;
  std::optional<io::Duration> last_full_;
  uint64_t changes_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_FILE_SYSTEM_H_
