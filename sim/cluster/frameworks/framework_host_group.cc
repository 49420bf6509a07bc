#include "sim/cluster/frameworks/framework_host_group.h"

#include <glog/logging.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

framework_host::FrameworkHostOptions FrameworkHostOptionsFor(
    const Cluster& cluster, const FrameworkHostGroupOptions& group) {
  const std::string program = absl::AsciiStrToLower(group.name);
  framework_host::FrameworkHostOptions options;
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

FrameworkHostGroup::FrameworkHostGroup(
    World& world, Cluster& cluster, const FrameworkHostGroupOptions& options,
    const framework_host::FrameworkFactory& factory)
    : world_(world), name_(options.name) {
  const framework_host::FrameworkHostOptions flags =
      FrameworkHostOptionsFor(cluster, options);
  for (int i = 0; i < options.instances; ++i) {
    instances_.push_back(&cluster.Add<FrameworkHostNode>(
        absl::StrCat(absl::AsciiStrToLower(name_), i), flags, factory));
  }
}

FrameworkHostGroup::~FrameworkHostGroup() {
  for (FrameworkHostNode* instance : instances_) {
    instance->on_check = nullptr;
    instance->unsettled = nullptr;
    instance->may_exit = nullptr;
  }
}

FrameworkHostNode* FrameworkHostGroup::Leader() const {
  FrameworkHostNode* leader = nullptr;
  for (FrameworkHostNode* instance : instances_) {
    if (instance->epoch() > (leader == nullptr ? 0 : leader->epoch())) {
      leader = instance;
    }
  }
  return leader;
}

FrameworkHostNode& FrameworkHostGroup::Other(
    const FrameworkHostNode& node) const {
  CHECK_GT(instances_.size(), 1u);
  return *instances_[instances_.front() == &node ? 1 : 0];
}

FrameworkHostNode& FrameworkHostGroup::AwaitLeader(io::Duration at_most) {
  return Await(nullptr, at_most);
}

FrameworkHostNode& FrameworkHostGroup::AwaitLeaderOtherThan(
    const FrameworkHostNode& old, io::Duration at_most) {
  return Await(&old, at_most);
}

FrameworkHostNode& FrameworkHostGroup::Await(const FrameworkHostNode* old,
                                             io::Duration at_most) {
  const auto elected = [&] { return Leader() != nullptr && Leader() != old; };
  if (world_.RunUntil(elected, at_most)) return *Leader();
  world_.FailStuck(absl::StrCat(
      "not within ", at_most / std::chrono::seconds(1), " s: an instance of ",
      name_, old == nullptr ? "" : " other than " + old->name(), " leads"));
  return *instances_.front();
}

}  // namespace quorate::sim
