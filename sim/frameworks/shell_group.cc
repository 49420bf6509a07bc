#include "sim/frameworks/shell_group.h"

#include <glog/logging.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

shell::ShellOptions ShellOptionsFor(const Cluster& cluster,
                                    const ShellGroupOptions& group) {
  const std::string program = absl::AsciiStrToLower(group.name);
  shell::ShellOptions options;
  options.name = group.name;
  options.bind.port = group.port;
  options.master = cluster.master_location();
  store::StoreOptions& store = options.store;
  store.max_record_bytes = group.max_record_bytes;
  store.snapshot_slack_bytes = group.snapshot_slack_bytes;
  store.log_segment_bytes = 128 << 10;
  store.log_reserve_bytes = 32 << 10;
  if (group.store == StoreKind::kZooKeeper) {
    store.zookeeper = cluster.zookeeper_url();
    store.zookeeper->path = absl::StrCat("/", program);
  } else {
    store.work_dir = absl::StrCat("/var/lib/", program);
    for (int i = 0; group.instances > 1 && i < group.instances; ++i) {
      store.peers.push_back({cluster.UpcomingIp(i), group.port});
    }
  }
  if (group.configure) group.configure(options);
  return options;
}

}  // namespace

StoreKind AnyStore(World& world) {
  return world.seed() % 2 == 0 ? StoreKind::kLog : StoreKind::kZooKeeper;
}

ShellGroup::ShellGroup(World& world, Cluster& cluster,
                       const ShellGroupOptions& options,
                       const shell::FrameworkFactory& factory)
    : world_(world), name_(options.name) {
  const shell::ShellOptions flags = ShellOptionsFor(cluster, options);
  for (int i = 0; i < options.instances; ++i) {
    instances_.push_back(&cluster.Add<ShellNode>(
        absl::StrCat(absl::AsciiStrToLower(name_), i), flags, factory));
  }
}

ShellGroup::~ShellGroup() {
  for (ShellNode* instance : instances_) {
    instance->on_check = nullptr;
    instance->unsettled = nullptr;
    instance->may_exit = nullptr;
  }
}

ShellNode* ShellGroup::Leader() const {
  ShellNode* leader = nullptr;
  for (ShellNode* instance : instances_) {
    if (instance->epoch() > (leader == nullptr ? 0 : leader->epoch())) {
      leader = instance;
    }
  }
  return leader;
}

ShellNode& ShellGroup::Other(const ShellNode& node) const {
  CHECK_GT(instances_.size(), 1u);
  return *instances_[instances_.front() == &node ? 1 : 0];
}

ShellNode& ShellGroup::AwaitLeader(io::Duration at_most) {
  return Await(nullptr, at_most);
}

ShellNode& ShellGroup::AwaitLeaderOtherThan(const ShellNode& old,
                                            io::Duration at_most) {
  return Await(&old, at_most);
}

ShellNode& ShellGroup::Await(const ShellNode* old, io::Duration at_most) {
  const auto elected = [&] { return Leader() != nullptr && Leader() != old; };
  if (world_.RunUntil(elected, at_most)) return *Leader();
  world_.FailStuck(absl::StrCat(
      "not within ", at_most / std::chrono::seconds(1), " s: an instance of ",
      name_, old == nullptr ? "" : " other than " + old->name(), " leads"));
  return *instances_.front();
}

}  // namespace quorate::sim
