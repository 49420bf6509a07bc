#ifndef QUORATE_CORE_CHRONOS_MESOS_OFFER_POOL_H_
#define QUORATE_CORE_CHRONOS_MESOS_OFFER_POOL_H_

#include <cstdint>
#include <vector>

#include "core/chronos/job/job.pb.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::chronos {

// The resources of one offer that no task has taken yet.
class OfferPool {
 public:
  // `offer` outlives the pool. Persistent volumes, whole disks and revocable
  // resources are left out.
  explicit OfferPool(const mesos::v1::Offer& offer);

  bool HasRoomFor(const JobDefinition& job) const;
  // Whether the job fits an offer. An agent with free GPUs is kept for the jobs
  // that need some.
  bool Fits(const JobDefinition& job) const {
    return HasRoomFor(job) && (job.gpus() > 0 || !OffersGpus());
  }
  bool OffersGpus() const { return !gpus_.parts.empty(); }
  // False if there is not enough left for even the smallest job.
  bool HasCpusAndMemory() const;

  // Moves the job's resources, which must fit, to `task`; reserved ones first.
  // Returns the host port of each of the job's port mappings, in their order.
  std::vector<uint32_t> Take(const JobDefinition& job,
                             mesos::v1::TaskInfo& task);

 private:
  // Amounts are in thousandths, as the master counts them.
  struct Scalar {
    struct Part {
      const mesos::v1::Resource* offered;
      int64_t left;
    };
    std::vector<Part> parts;
    int64_t total = 0;

    void Take(double amount, mesos::v1::TaskInfo& task);
  };
  struct Port {
    const mesos::v1::Resource* offered;
    uint32_t number;
  };

  // Has fewer elements than the job has mappings if the ports do not suffice.
  std::vector<Port> ChoosePorts(const JobDefinition& job) const;

  Scalar cpus_;
  Scalar mem_;
  Scalar disk_;
  Scalar gpus_;
  std::vector<const mesos::v1::Resource*> port_ranges_;
  std::vector<uint32_t> taken_ports_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_OFFER_POOL_H_
