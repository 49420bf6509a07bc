// Reads a cluster of Mesos or Quorate into an Export. It sends only GET.
//
// The parts are read one after the other, so the result is not of one instant.

#ifndef QUORATE_CORE_CLI_MIGRATION_READING_EXPORTER_H_
#define QUORATE_CORE_CLI_MIGRATION_READING_EXPORTER_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/cli/migration/file/export_file.h"
#include "core/cli/migration/reading/service_client.h"

namespace quorate::migration {

struct ClusterAddress {
  Service masters;  // Not necessarily all, but at least one.
  // One that has no origins is looked for among the masters' frameworks.
  Service marathon = {};
  Service chronos = {};
};

// Called as work proceeds. `total` may grow.
using OnProgress = std::function<void(size_t done, size_t total)>;

class Exporter {
 public:
  struct Options {
    Transport transport;
    ClusterAddress cluster;
    // Also reads what core/cli/migration/file/facts.h describes.
    bool master_flags = true;
    bool agent_flags = true;
    OnProgress on_progress = [](size_t, size_t) {};
  };
  // Fails only if no master gives its state. Any other part that cannot be read
  // is among the export's omissions.
  using Done = std::function<void(absl::StatusOr<Export>)>;

  // Starts at once. `done` runs in a later turn, and may destroy the exporter.
  Exporter(Options options, Done done);

 private:
  using Handler = std::function<absl::Status(absl::string_view body)>;
  struct Read {
    std::string object;  // For an omission.
    std::string target;
    Handler handler;
    // Runs for a 404, which is then no omission.
    std::function<void()> if_missing = nullptr;
    // No failure is an omission, because the file's readers notice the lack.
    bool optional = false;
  };
  // The reads of one service, which are sent in order.
  struct Queue {
    Service service;
    std::deque<Read> reads = {};
    std::unique_ptr<ServiceClient> client = nullptr;
    std::string flags_of = {};  // For its omissions.
  };

  void OnState(const absl::StatusOr<std::string>& body);
  void ReadMasters(const Origin& leader);
  void ReadMasterPlaces();
  void ReadHostNames(Queue& queue);
  // Stores the answer as `key` in `record`, unless the server lacks the route.
  void ReadFacts(
      Queue& queue, const std::string& target, json::Value& record,
      const char* key, const std::function<void()>& then = [] {});
  void ReadMarathon();
  void ReadInstances(Queue& queue);
  void ReadUploads(Queue& queue, const json::Value& app);
  void ReadChronos();
  void ReadAgentFlags();
  void ReadServer(const Origin& origin, json::Value record,
                  bool may_relay = true);
  const json::Value* FindFramework(absl::string_view name, Service& service);

  Queue& NewQueue(Service service);
  void Push(Queue& queue, Read read);
  // A handler that passes the body and the export to `add`.
  Handler Adding(absl::Status (*add)(absl::string_view, Export&));
  void StartQueues();
  void SendNext(std::list<Queue>::iterator queue);
  void OnAnswer(Queue& queue, const absl::StatusOr<std::string>& body);
  void Omit(absl::string_view object, absl::string_view error,
            absl::string_view flags_of = "");

  Options options_;
  const Done done_;
  Export export_;
  ServiceClient first_client_;
  std::list<Queue> waiting_;
  std::list<Queue> active_;
  size_t reads_done_ = 0;
  size_t reads_total_ = 0;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_READING_EXPORTER_H_
