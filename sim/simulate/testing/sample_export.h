// Writes the export of an invented cluster, for tests and benchmarks.
//
//   SampleExport sample;
//   sample.AddAgent("node1", "a");
//   sample.AddApp("/web", {"node1"}, R"("mem":64)");

#ifndef QUORATE_SIM_SIMULATE_TESTING_SAMPLE_EXPORT_H_
#define QUORATE_SIM_SIMULATE_TESTING_SAMPLE_EXPORT_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::whatif {

// The export begins at 2026-03-01T00:00:00Z. The masters have a quorum of 2,
// and Marathon has the role "shop".
class SampleExport {
 public:
  // It has 1 GB of memory for each CPU, and its name is also its id.
  void AddAgent(const std::string& name, const std::string& rack, int cpus = 4);

  // Adds an instance of 1 CPU and one port on each of `agents`. It took 3 s to
  // start, and 4 s more to be healthy. `members` are more of the definition.
  void AddApp(const std::string& id, const std::vector<std::string>& agents,
              const std::string& members = "");
  // One instance with the volume "data", in the forms of Marathon 1.4.
  void AddResidentApp(const std::string& id, const std::string& agent);
  // One instance, whose two containers have half a CPU each.
  void AddPod(const std::string& id, const std::string& agent);
  // `framework` is also its id.
  void AddTask(const std::string& framework, const std::string& id,
               const std::string& agent, double cpus);
  void AddRecord(absl::string_view kind, absl::string_view json);

  std::string Bytes() const;

 private:
  struct Agent {
    std::string rack;
    int cpus = 0;
    int next_port = 31000;
    std::vector<std::string> reserved = {};
  };

  std::string NewUuid();

  std::map<std::string, Agent> agents_;
  std::string records_;
  int uuids_ = 0;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_TESTING_SAMPLE_EXPORT_H_
