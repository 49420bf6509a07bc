#include "sim/world/file_system.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "sim/world/errors.h"

namespace quorate::sim {
namespace {

using Node = FileSystem::Node;

constexpr int kMaxLinks = 40;
// A file larger than this is a mistake of the simulated program.
constexpr uint64_t kMaxFileBytes = uint64_t{1} << 32;

void ApplyWrite(std::string& content, uint64_t offset,
                absl::string_view bytes) {
  if (content.size() < offset) content.resize(offset, '\0');
  content.replace(offset, bytes.size(), bytes.data(), bytes.size());
}

void ApplyChange(std::string& content, const Node::Change& change) {
  if (change.truncate) {
    content.resize(change.offset, '\0');
  } else {
    ApplyWrite(content, change.offset, change.bytes);
  }
}

void ApplyPrefix(std::string& content, const Node::Change& change,
                 uint64_t bytes) {
  if (bytes == 0) return;
  if (change.truncate) return ApplyChange(content, change);
  ApplyWrite(content, change.offset,
             absl::string_view(change.bytes).substr(0, bytes));
}

enum class Fate { kKept, kLost, kTorn };

// Kept, lost, or torn: of a torn write each sector is kept or lost by itself.
Fate ApplyAfterPowerLoss(std::string& content, const Node::Change& change,
                         io::Random& random) {
  const uint64_t fate = random.Below(3);
  if (fate == 0) return Fate::kLost;
  if (fate == 1 || change.truncate) {
    ApplyChange(content, change);
    return Fate::kKept;
  }
  uint64_t at = 0;
  uint64_t kept = 0;
  while (at < change.bytes.size()) {
    const uint64_t sector_end =
        ((change.offset + at) / FileSystem::kSectorBytes + 1) *
        FileSystem::kSectorBytes;
    const uint64_t size =
        std::min(sector_end - (change.offset + at), change.bytes.size() - at);
    if (random.Below(2) == 0) {
      ApplyWrite(content, change.offset + at,
                 absl::string_view(change.bytes).substr(at, size));
      kept += size;
    }
    at += size;
  }
  if (kept == 0) return Fate::kLost;
  return kept == change.bytes.size() ? Fate::kKept : Fate::kTorn;
}

// Gives the name to `node`, or to nothing; returns what had it.
FileSystem::NodePtr SetName(Node::Children& children, const std::string& name,
                            FileSystem::NodePtr node) {
  if (node != nullptr) return std::exchange(children[name], std::move(node));
  const auto child = children.find(name);
  if (child == children.end()) return nullptr;
  FileSystem::NodePtr before = std::move(child->second);
  children.erase(child);
  return before;
}

// Leaves the first `kept` changes of names.
void UndoNames(Node& directory, size_t kept) {
  while (directory.unsynced_names.size() > kept) {
    Node::Naming& last = directory.unsynced_names.back();
    if (!last.from.empty()) {
      SetName(directory.children, last.from, directory.children.at(last.name));
    }
    SetName(directory.children, last.name, std::move(last.before));
    directory.unsynced_names.pop_back();
  }
}

// Takes the first component off the path; empty at the end.
absl::string_view TakePart(absl::string_view* path) {
  while (absl::ConsumePrefix(path, "/")) {
  }
  const absl::string_view part = path->substr(0, path->find('/'));
  path->remove_prefix(part.size());
  return part;
}

// tidy-allow(pointer-order): asked for membership only, and never walked
using Visited = std::set<const Node*>;

// Visits the nodes that a loss of power may concern, each once, parents first.
void Visit(const std::string& path, Node& node, Visited* visited,
           const std::function<void(const std::string&, Node&)>& visit) {
  if (!visited->insert(&node).second) return;
  visit(path, node);
  for (const auto& [name, child] : node.children) {
    Visit(absl::StrCat(path, "/", name), *child, visited, visit);
  }
  for (const Node::Naming& change : node.unsynced_names) {
    if (change.before == nullptr) continue;
    Visit(absl::StrCat(path, "/", change.name), *change.before, visited, visit);
  }
}

// tidy-allow(pointer-order): asked for what is there, and never walked
using Copies = std::map<const Node*, FileSystem::NodePtr>;

FileSystem::NodePtr CopyOf(const FileSystem::NodePtr& node, Copies* copies) {
  if (node == nullptr) return nullptr;
  FileSystem::NodePtr& copy = (*copies)[node.get()];
  if (copy != nullptr) return copy;
  copy = std::make_shared<Node>(*node);
  FileSystem::NodePtr result = copy;
  result->locked = false;
  for (auto& [name, child] : result->children) child = CopyOf(child, copies);
  for (Node::Naming& change : result->unsynced_names) {
    change.before = CopyOf(change.before, copies);
  }
  return result;
}

// Nothing is at risk any more.
void Restart(Node& node) {
  node.unsynced.clear();
  node.unsynced_names.clear();
  node.content = node.durable;
  for (auto& [name, child] : node.children) Restart(*child);
}

}  // namespace

FileSystem::FileSystem() : root_(std::make_shared<Node>()) {
  root_->type = io::FileInfo::Type::kDirectory;
  root_->names = 1;
}

FileSystem::FileSystem(World& world, std::string owner)
    : world_(&world),
      owner_(std::move(owner)),
      random_(world.NewRandom(absl::StrCat("disk faults ", owner_))),
      root_(std::make_shared<Node>()) {
  root_->type = io::FileInfo::Type::kDirectory;
  root_->names = 1;
}

std::string FileSystem::Way::ToString() const {
  std::string path;
  for (const auto* step : steps) absl::StrAppend(&path, "/", step->first);
  return path.empty() ? "/" : path;
}

absl::Status FileSystem::Walk(absl::string_view path, bool follow_last,
                              Way* way) const {
  if (!absl::StartsWith(path, "/")) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", path, "' is not an absolute path"));
  }
  absl::string_view rest = path;
  std::string behind_link;  // what `rest` is a part of then
  int links = 0;
  for (absl::string_view part = TakePart(&rest); !part.empty();
       part = TakePart(&rest)) {
    if (part == ".") continue;
    if (part == "..") {
      if (!way->steps.empty()) way->steps.pop_back();
      continue;
    }
    const Node& at = *EndOf(*way);
    if (at.type != io::FileInfo::Type::kDirectory) {
      return absl::FailedPreconditionError(
          absl::StrCat(path, ": not a directory on the way"));
    }
    const auto child = at.children.find(part);
    if (child == at.children.end()) {
      way->missing = absl::StrCat(part, rest);
      return absl::OkStatus();
    }
    const Node& next = *child->second;
    if (next.type != io::FileInfo::Type::kSymlink ||
        (!follow_last && rest.find_first_not_of('/') == rest.npos)) {
      way->steps.push_back(&*child);
      continue;
    }
    if (++links > kMaxLinks) {
      return absl::FailedPreconditionError(
          absl::StrCat(path, ": too many symlinks"));
    }
    behind_link = absl::StrCat(next.target, "/", rest);
    rest = behind_link;
    if (absl::StartsWith(rest, "/")) way->steps.clear();
  }
  return absl::OkStatus();
}

absl::StatusOr<FileSystem::NodePtr> FileSystem::Find(absl::string_view path,
                                                     bool follow_last) const {
  Way way;
  RETURN_IF_ERROR(Walk(path, follow_last, &way));
  if (!way.missing.empty()) return NoSuchPathError(path);
  return EndOf(way);
}

absl::StatusOr<FileSystem::Place> FileSystem::Locate(absl::string_view path,
                                                     const Place& near) const {
  const size_t slash = path.rfind('/');
  const absl::string_view name = path.substr(slash + 1);  // npos + 1 is 0
  if (slash == path.npos || name.empty() || name == "." || name == "..") {
    return absl::InvalidArgumentError(
        absl::StrCat("'", path, "' is not the path of a file"));
  }
  Place place;
  place.parent = path.substr(0, std::max<size_t>(slash, 1));
  ASSIGN_OR_RETURN(auto directory, place.parent == near.parent
                                       ? near.directory
                                       : Find(place.parent, true));
  if (directory->type != io::FileInfo::Type::kDirectory) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, ": not a directory on the way"));
  }
  place.directory = std::move(directory);
  place.name = std::string(name);
  const auto child = place.directory->children.find(name);
  if (child != place.directory->children.end()) place.node = child->second;
  return place;
}

absl::StatusOr<std::string> FileSystem::RealPath(absl::string_view path) const {
  Way way;
  RETURN_IF_ERROR(Walk(path, true, &way));
  if (!way.missing.empty()) return NoSuchPathError(path);
  return way.ToString();
}

absl::Status FileSystem::MakeDirectories(absl::string_view path,
                                         io::WallTime now) {
  Way way;
  RETURN_IF_ERROR(Walk(path, true, &way));
  NodePtr at = EndOf(way);
  if (at->type != io::FileInfo::Type::kDirectory) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is not a directory"));
  }
  std::string real = way.steps.empty() ? "" : way.ToString();
  absl::string_view missing = way.missing;
  for (absl::string_view name = TakePart(&missing); !name.empty();
       name = TakePart(&missing)) {
    if (name == "." || name == "..") return NoSuchPathError(path);
    RETURN_IF_ERROR(BeginChange(*at));
    auto directory = std::make_shared<Node>();
    directory->type = io::FileInfo::Type::kDirectory;
    directory->modified = now;
    absl::StrAppend(&real, "/", name);
    Expose(real, *directory);
    Link(*at, std::string(name), directory);
    at = std::move(directory);
  }
  return absl::OkStatus();
}

// A directory's files have their names by it.
void FileSystem::CountNames(Node& node, int by) {
  const bool had = node.names > 0;
  node.names += by;
  const bool has = node.names > 0;
  if (had == has) return;
  used_ = has ? used_ + node.content.size() : used_ - node.content.size();
  for (auto& [name, child] : node.children) CountNames(*child, by);
}

void FileSystem::Recount() {
  used_ = 0;
  Visited visited;
  Visit("", *root_, &visited,
        [](const std::string&, Node& node) { node.names = 0; });
  CountNames(*root_, 1);
}

void FileSystem::Link(Node& directory, std::string name, NodePtr node) {
  if (node != nullptr && directory.names > 0) CountNames(*node, 1);
  NodePtr before = SetName(directory.children, name, std::move(node));
  if (before != nullptr && directory.names > 0) CountNames(*before, -1);
  directory.unsynced_names.push_back({std::move(name), std::move(before), ""});
  ++changes_;
}

void FileSystem::Rename(Node& directory, const std::string& from,
                        const std::string& to) {
  if (from == to) return;
  NodePtr node = SetName(directory.children, from, nullptr);
  NodePtr before = SetName(directory.children, to, std::move(node));
  if (before != nullptr && directory.names > 0) CountNames(*before, -1);
  directory.unsynced_names.push_back({to, std::move(before), from});
  ++changes_;
}

void FileSystem::Replace(NodePtr root) {
  root_ = std::move(root);
  ExposeAll();
  Recount();
}

// How many of the bytes there is space for.
uint64_t FileSystem::Fitting(const Node& file, uint64_t offset, uint64_t size) {
  const uint64_t old_size = file.content.size();
  const uint64_t grown = offset + size;
  if (grown <= std::max(old_size, file.reserved)) return size;
  uint64_t largest = kMaxFileBytes;
  if (full_ || (file.exposed && Draw(faults_.no_space))) {
    largest = old_size;
  } else if (capacity > 0) {
    largest = old_size + (capacity > used_ ? capacity - used_ : 0);
  }
  if (grown <= largest) return size;
  return largest > offset ? largest - offset : 0;
}

absl::Status FileSystem::Reserve(Node& file, uint64_t size) {
  if (Fitting(file, 0, size) < size) {
    return absl::ResourceExhaustedError("no space left on device");
  }
  file.reserved = std::max(file.reserved, size);
  return absl::OkStatus();
}

absl::Status FileSystem::Write(Node& file, uint64_t offset,
                               absl::string_view bytes) {
  if (bytes.empty()) return absl::OkStatus();
  absl::Status result;
  const uint64_t fitting = Fitting(file, offset, bytes.size());
  if (fitting < bytes.size()) {
    Took(Fault::kDiskFull);
    if (world_ != nullptr) last_full_ = world_->elapsed();
    result = absl::ResourceExhaustedError("no space left on device");
    bytes = bytes.substr(0, fitting);
  }
  if (Fails(file.exposed, faults_.write_fails, &failing_writes,
            Fault::kWriteFailed)) {
    result = absl::UnavailableError("input/output error");
    bytes = bytes.substr(
        0, random_ == nullptr ? 0 : random_->Below(bytes.size() + 1));
  }
  if (bytes.empty()) return result;
  const uint64_t end = (offset + bytes.size() - 1) / kSectorBytes;
  for (uint64_t sector = offset / kSectorBytes; sector <= end; ++sector) {
    file.unreadable.erase(sector);
    if (!remembers) continue;
    const uint64_t at = sector * kSectorBytes;
    std::string& stale = file.stale[sector];
    stale = at < file.content.size() ? file.content.substr(at, kSectorBytes)
                                     : std::string();
    stale.resize(kSectorBytes, '\0');
  }
  const uint64_t old_size = file.content.size();
  ApplyWrite(file.content, offset, bytes);
  if (file.names > 0) used_ += file.content.size() - old_size;
  file.unsynced.push_back({offset, std::string(bytes), false});
  ++changes_;
  return result;
}

absl::Status FileSystem::Truncate(Node& file, uint64_t size) {
  RETURN_IF_ERROR(BeginChange(file));
  Node::Change change{size, "", true};
  file.reserved = 0;
  if (file.names > 0) used_ = used_ + size - file.content.size();
  ApplyChange(file.content, change);
  file.unsynced.push_back(std::move(change));
  ++changes_;
  return absl::OkStatus();
}

absl::Status FileSystem::Sync(Node& file) {
  ++changes_;
  if (Fails(file.exposed, faults_.sync_fails, &failing_syncs,
            Fault::kSyncFailed)) {
    for (const Node::Change& change : file.unsynced) {
      if (random_ == nullptr) break;
      ApplyAfterPowerLoss(file.durable, change, *random_);
    }
    file.unsynced.clear();
    return absl::UnavailableError("input/output error");
  }
  const std::vector<Astray> astray = DrawAstray(file);
  for (const Node::Change& change : file.unsynced) {
    ApplyChange(file.durable, change);
  }
  file.unsynced.clear();
  for (const Astray& one : astray) GoAstray(file, one);
  return absl::OkStatus();
}

absl::Status FileSystem::SyncDirectory(Node& directory) {
  ++changes_;
  if (Fails(directory.exposed, faults_.sync_fails, &failing_syncs,
            Fault::kSyncFailed)) {
    return absl::UnavailableError("input/output error");
  }
  directory.unsynced_names.clear();
  return absl::OkStatus();
}

FileSystem::NodePtr FileSystem::Copy(const Node& node) {
  auto copy = std::make_shared<Node>();
  copy->type = node.type;
  copy->content = node.content;
  copy->durable = node.content;
  copy->target = node.target;
  copy->modified = node.modified;
  copy->mode = node.mode;
  copy->user_and_group = node.user_and_group;
  for (const auto& [name, child] : node.children) {
    copy->children[name] = Copy(*child);
  }
  return copy;
}

std::vector<FileSystem::AtRisk> FileSystem::ListAtRisk() const {
  std::vector<AtRisk> list;
  Visited visited;
  Visit("", *root_, &visited, [&list](const std::string& path, Node& node) {
    for (const Node::Change& change : node.unsynced) {
      list.push_back({path, change.truncate ? 1 : change.bytes.size()});
    }
    list.insert(list.end(), node.unsynced_names.size(), {path, 1});
  });
  return list;
}

std::unique_ptr<FileSystem> FileSystem::Copy() const {
  auto copy = std::make_unique<FileSystem>();
  Copies copies;
  copy->root_ = CopyOf(root_, &copies);
  copy->remembers = remembers;
  copy->Recount();
  return copy;
}

std::unique_ptr<FileSystem> FileSystem::AfterPowerLoss(
    const std::vector<uint64_t>& kept) const {
  auto copy = std::make_unique<FileSystem>();
  Copies copies;  // keeps removed files until the end
  copy->root_ = CopyOf(root_, &copies);
  copy->remembers = remembers;
  std::vector<Node*> nodes;
  Visited visited;
  Visit("", *copy->root_, &visited,
        [&](const std::string&, Node& node) { nodes.push_back(&node); });
  auto next = kept.begin();
  for (Node* node : nodes) {
    for (const Node::Change& change : node->unsynced) {
      ApplyPrefix(node->durable, change, *next++);
    }
    const auto names = next;
    next += node->unsynced_names.size();
    UndoNames(*node, std::find(names, next, uint64_t{0}) - names);
  }
  Restart(*copy->root_);
  copy->Recount();
  return copy;
}

absl::Status FileSystem::CheckReadable(const Node& file, uint64_t offset,
                                       uint64_t size) {
  auto bad = file.unreadable.lower_bound(offset / kSectorBytes);
  if (bad == file.unreadable.end() || *bad * kSectorBytes >= offset + size) {
    return absl::OkStatus();
  }
  return absl::UnavailableError("input/output error");
}

void FileSystem::LosePower(io::Random& random) {
  ++changes_;
  LosePowerBelow(*root_, random);
  Recount();
}

void FileSystem::LosePowerBelow(Node& node, io::Random& random) {
  node.locked = false;
  if (node.type == io::FileInfo::Type::kFile) {
    bool lost = false;
    bool reordered = false;
    for (const Node::Change& change : node.unsynced) {
      const Fate fate = ApplyAfterPowerLoss(node.durable, change, random);
      if (fate == Fate::kLost) Took(Fault::kUnsyncedWriteLost);
      if (fate == Fate::kTorn) Took(Fault::kUnsyncedWriteTorn);
      reordered |= lost && fate != Fate::kLost;
      lost |= fate == Fate::kLost;
    }
    if (reordered) Took(Fault::kUnsyncedWriteReordered);
    node.unsynced.clear();
    node.content = node.durable;
    return;
  }
  if (node.type != io::FileInfo::Type::kDirectory) return;
  const uint64_t kept = random.Below(node.unsynced_names.size() + 1);
  if (kept < node.unsynced_names.size()) Took(Fault::kNameLost);
  UndoNames(node, kept);
  node.unsynced_names.clear();
  for (auto& [name, child] : node.children) LosePowerBelow(*child, random);
}

}  // namespace quorate::sim
