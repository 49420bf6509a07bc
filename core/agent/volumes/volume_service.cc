#include "core/agent/volumes/volume_service.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/protocol/volumes/channel.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {
namespace {

using mesos::v1::Resource;
using volumes::Copy;

std::vector<Resource> PersistentVolumesIn(const Resources& total) {
  Resources::Protos all;
  total.ToProto(&all);
  std::vector<Resource> found;
  AppendVolumes(all, &found);
  return found;
}

std::string LabelOf(const Resource& volume, const std::string& key) {
  for (const auto& reservation : volume.reservations()) {
    for (const auto& label : reservation.labels().labels()) {
      if (label.key() == key) return label.value();
    }
  }
  return "";
}

// A copy that is read late must follow its order at once, or a task could get
// it in place of its successor. A failed write waits for the next request.
bool HasMissed(const CopyTable& table, const Copy& order) {
  if (!table.entries().contains(order.id())) return false;
  const CopyTable::Entry& entry = table.entries().at(order.id());
  return !entry.writing && entry.copy.error().empty() &&
         entry.copy.revision() < order.revision();
}

}  // namespace

VolumeService::VolumeService(Context context)
    : context_(std::move(context)),
      table_(context_.environment, context_.work_dir) {
  table_.Observe([this] { Serve(); });
}

bool VolumeService::OnMessage(const wire::FrameworkMessage& message) {
  volumes::Request request;
  if (message.executor_id().value() != volumes::kChannel ||
      !message.has_sender() || !request.ParseFromString(message.data())) {
    return false;
  }
  Asker& asker = askers_[message.framework_id().value()];
  asker.identity.set_framework_id(message.framework_id().value());
  asker.identity.set_sender(message.sender());
  asker.asked_at = context_.environment.clock().Now();
  asker.last_report.clear();
  asker.measure |= request.measure();
  if (!request.copies().empty()) {
    asker.orders.clear();
    asker.applied = false;
  }
  for (const Copy& order : request.copies()) {
    (asker.orders[order.id()] = order).MergeFrom(asker.identity);
  }
  if (table_.Load()) Serve();
  return true;
}

void VolumeService::Serve() {
  const io::Instant now = context_.environment.clock().Now();
  std::erase_if(askers_, [now](const auto& each) {
    return now - each.second.asked_at > kInterest;
  });
  for (auto& [framework_id, asker] : askers_) {
    const bool is_new = !std::exchange(asker.applied, true);
    for (const auto& [id, order] : asker.orders) {
      if (is_new || HasMissed(table_, order)) table_.Apply(order);
    }
    if (std::exchange(asker.measure, false)) Measure();
  }
  if (std::ranges::any_of(table_.entries(), [](const auto& each) {
        return each.second.writing;
      })) {
    return;
  }
  for (auto& [framework_id, asker] : askers_) {
    const std::string report = ReportFor(asker).SerializeAsString();
    if (std::exchange(asker.last_report, report) == report) continue;
    wire::AgentMessage message;
    wire::FrameworkMessage& answer = *message.mutable_executor_message();
    answer.mutable_framework_id()->set_value(framework_id);
    answer.mutable_executor_id()->set_value(volumes::kChannel);
    answer.set_data(report);
    context_.send(message);
  }
}

volumes::Report VolumeService::ReportFor(const Asker& asker) const {
  volumes::Report report;
  volumes::Report::Agent& self = *report.add_agents();
  self.set_hostname(context_.info.hostname());
  self.set_ip(context_.self.ip);
  self.set_port(context_.self.port);
  report.set_measuring(measuring_ > 0);
  context_.describe_disk(report);
  const auto add_usage = [&](const std::string& id, const std::string& path) {
    if (!usage_.contains(path)) return;
    volumes::Report::Usage& usage = *report.add_usage();
    usage.set_id(id);
    usage.set_bytes(usage_.at(path));
  };
  for (const auto& [id, entry] : table_.entries()) {
    Copy& copy = *report.add_copies() = entry.copy;
    copy.set_owned(IsOwner(asker.identity, copy));
    if (!copy.owned() && copy.state() == Copy::OPEN && table_.IsReserved(entry))
      copy.set_state(Copy::HELD);
    copy.set_users(table_.CountUsers(copy.name()));
    copy.clear_framework_id();
    copy.clear_sender();
    if (!entry.exists) copy.clear_revision();
    if (copy.owned())
      add_usage(id, volumes::DataDirectory(context_.work_dir, id));
  }
  for (const auto& [id, order] : asker.orders) {
    if (table_.entries().contains(id)) continue;
    Copy& absent = *report.add_copies();
    absent.set_id(id);
    absent.set_owned(true);
    const std::string path =
        absl::StrCat(volumes::CopiesDirectory(context_.work_dir), "/", id);
    // An unread copy gets no state. After DESTROYED its owner would forget it,
    // and adopt it again once it is read.
    if (table_.IsUnread(id)) {
      absent.set_error(
          path +
          " cannot be read; check the disk, while the agent keeps trying");
      continue;
    }
    absent.set_state(order.state());
    absent.set_error(
        path + " is missing or damaged; put it back, and restart the agent");
  }
  for (const Resource& volume : PersistentVolumesIn(context_.total())) {
    // Adopted volumes have the label of another framework.
    add_usage(volume.disk().persistence().id(),
              VolumeDirectory(context_.work_dir, volume));
    if (LabelOf(volume, "marathon_framework_id") ==
        asker.identity.framework_id())
      report.add_residents(LabelOf(volume, "marathon_task_id"));
  }
  return report;
}

void VolumeService::Measure() {
  const io::Instant start = context_.environment.clock().Now();
  if (measuring_ > 0 || start < next_measurement_) return;
  std::set<std::string> paths;
  for (const auto& [id, entry] : table_.entries())
    paths.insert(volumes::DataDirectory(context_.work_dir, id));
  for (const Resource& volume : PersistentVolumesIn(context_.total()))
    paths.insert(VolumeDirectory(context_.work_dir, volume));
  std::erase_if(usage_,
                [&](const auto& each) { return !paths.contains(each.first); });
  measuring_ = paths.size();
  for (const std::string& path : paths) {
    context_.environment.containers().MeasureDirectory(
        path, [this, path, start](const absl::StatusOr<uint64_t>& bytes) {
          if (bytes.ok()) {
            usage_[path] = *bytes;
          } else {
            LOG(WARNING) << "cannot measure a volume: "
                         << bytes.status().message();
            usage_.erase(path);
          }
          if (--measuring_ > 0) return;
          const io::Instant now = context_.environment.clock().Now();
          next_measurement_ = now + kPauseFactor * (now - start);
          Serve();
        });
  }
}

std::optional<std::string> VolumeService::Refusal(
    const mesos::v1::TaskInfo& task) const {
  // Before the disk has been read, the launch step decides.
  if (table_.entries().empty()) return std::nullopt;
  const auto& container =
      task.has_executor() ? task.executor().container() : task.container();
  for (const mesos::v1::Volume& volume : container.volumes()) {
    const std::optional<volumes::Mount> mount = volumes::MountOf(volume);
    if (mount && !mount->wait && table_.Resolve(*mount).empty())
      return absl::StrCat("The volume '", mount->name,
                          "' is not open on this agent");
  }
  return std::nullopt;
}

}  // namespace quorate::agent
