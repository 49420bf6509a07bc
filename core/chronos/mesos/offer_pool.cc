#include "core/chronos/mesos/offer_pool.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <optional>
#include <set>
#include <utility>

namespace quorate::chronos {
namespace {

using mesos::v1::Resource;

constexpr uint64_t kMaxPort = 65535;

int64_t Thousandths(double amount) { return std::llround(amount * 1000); }

std::vector<uint32_t> WantedPorts(const JobDefinition& job) {
  std::vector<uint32_t> wanted;
  for (const auto& network : job.container().network_infos()) {
    for (const auto& mapping : network.port_mappings()) {
      wanted.push_back(mapping.host_port());
    }
  }
  return wanted;
}

// `wanted` if the range has it, or for 0 its lowest port that is not `used`.
std::optional<uint32_t> FindPort(const mesos::v1::Value::Range& range,
                                 uint32_t wanted,
                                 const std::set<uint32_t>& used) {
  const uint64_t end = std::min(range.end(), wanted ? wanted : kMaxPort);
  for (uint64_t port = std::max<uint64_t>({range.begin(), wanted, 1});
       port <= end; ++port) {
    if (wanted != 0 || !used.contains(port)) return port;
  }
  return std::nullopt;
}

}  // namespace

OfferPool::OfferPool(const mesos::v1::Offer& offer) {
  for (const Resource& resource : offer.resources()) {
    if (resource.has_disk() || resource.has_revocable()) continue;
    if (resource.name() == "ports") port_ranges_.push_back(&resource);
    Scalar* const scalar = resource.name() == "cpus"   ? &cpus_
                           : resource.name() == "mem"  ? &mem_
                           : resource.name() == "disk" ? &disk_
                           : resource.name() == "gpus" ? &gpus_
                                                       : nullptr;
    if (scalar == nullptr) continue;
    const int64_t amount = Thousandths(resource.scalar().value());
    scalar->parts.insert(resource.reservations().empty()
                             ? scalar->parts.end()
                             : scalar->parts.begin(),
                         {&resource, amount});
    scalar->total += amount;
  }
}

bool OfferPool::HasCpusAndMemory() const {
  return cpus_.total > 0 && mem_.total > 0;
}

bool OfferPool::HasRoomFor(const JobDefinition& job) const {
  return Thousandths(job.cpus()) <= cpus_.total &&
         Thousandths(job.mem()) <= mem_.total &&
         Thousandths(job.disk()) <= disk_.total &&
         Thousandths(job.gpus()) <= gpus_.total &&
         ChoosePorts(job).size() == WantedPorts(job).size();
}

std::vector<OfferPool::Port> OfferPool::ChoosePorts(
    const JobDefinition& job) const {
  const std::vector<uint32_t> wanted = WantedPorts(job);
  std::vector<Port> chosen;
  if (wanted.empty()) return chosen;
  std::set<uint32_t> used(taken_ports_.begin(), taken_ports_.end());
  for (const uint32_t port : wanted) {
    if (used.contains(port)) return chosen;
  }
  used.insert(wanted.begin(), wanted.end());
  // The longest range comes first, so that a lone port such as 80 stays free.
  std::vector<std::pair<const Resource*, const mesos::v1::Value::Range*>>
      ranges;
  for (const Resource* resource : port_ranges_) {
    for (const auto& range : resource->ranges().range()) {
      ranges.emplace_back(resource, &range);
    }
  }
  std::ranges::stable_sort(ranges, std::greater<>(), [](const auto& each) {
    return each.second->end() - each.second->begin();
  });
  for (const uint32_t port : wanted) {
    for (const auto& [resource, range] : ranges) {
      if (const auto found = FindPort(*range, port, used)) {
        chosen.push_back({resource, *found});
        used.insert(*found);
        break;
      }
    }
  }
  return chosen;
}

void OfferPool::Scalar::Take(double amount, mesos::v1::TaskInfo& task) {
  int64_t needed = Thousandths(amount);
  total -= needed;
  for (Part& part : parts) {
    const int64_t taken = std::min(needed, part.left);
    if (taken == 0) continue;
    Resource& resource = *task.add_resources() = *part.offered;
    resource.mutable_scalar()->set_value(static_cast<double>(taken) / 1000);
    part.left -= taken;
    needed -= taken;
  }
}

std::vector<uint32_t> OfferPool::Take(const JobDefinition& job,
                                      mesos::v1::TaskInfo& task) {
  cpus_.Take(job.cpus(), task);
  mem_.Take(job.mem(), task);
  disk_.Take(job.disk(), task);
  gpus_.Take(job.gpus(), task);
  std::vector<uint32_t> numbers;
  for (const Port& port : ChoosePorts(job)) {
    // A TCP and a UDP mapping may share a port.
    if (std::count(numbers.begin(), numbers.end(), port.number) == 0) {
      Resource& resource = *task.add_resources() = *port.offered;
      resource.clear_ranges();
      mesos::v1::Value::Range& range = *resource.mutable_ranges()->add_range();
      range.set_begin(port.number);
      range.set_end(port.number);
      taken_ports_.push_back(port.number);
    }
    numbers.push_back(port.number);
  }
  return numbers;
}

}  // namespace quorate::chronos
