// The events of a what-if. A flag and an item of an events file have the same
// form:
//
//   --lose=rack:3 --wait=10mins        - lose: rack:3
//                                      - wait: 10mins

#ifndef QUORATE_SIM_SIMULATE_EVENTS_H_
#define QUORATE_SIM_SIMULATE_EVENTS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cli/deploy/definitions.h"
#include "io/clock.h"

namespace quorate::whatif {

inline constexpr size_t kMaxEventsFileBytes = 1 << 20;
inline constexpr size_t kMaxEvents = 1000;
// The limit on the agents that one event adds.
inline constexpr int kMaxAddedAgents = 10'000;
inline constexpr io::Duration kMaxWait = std::chrono::hours(31 * 24);

// "rack:3", "@zone:eu-1" or "node7".
struct Selector {
  // As in a constraint. If it is empty, `value` is a host name or an agent id.
  std::string field;
  std::string value;

  std::string ToText() const;
};

class ComposeProject;

struct Event {
  struct Lose {
    std::vector<Selector> agents;
  };
  struct Drain {
    std::vector<Selector> agents;
  };
  struct LoseMasters {
    int count = 0;
  };
  struct Add {
    Selector like;
    int count = 0;
    // Changes of attributes, the zone or the region.
    std::vector<Selector> changes;
  };
  struct Deploy {
    cli::DeployPlan plan;
    std::vector<std::string> ignored;            // As in cli::Definition.
    std::map<std::string, std::string> uploads;  // As in cli::PackFiles.
    // For Compose files, it takes the place of `plan` and `uploads`.
    std::shared_ptr<const ComposeProject> project = nullptr;
  };
  struct Scale {
    std::string id;
    int instances = 0;
  };
  struct Quota {
    std::string role;
    std::map<std::string, double> limits;
  };
  struct Wait {
    io::Duration time{};
  };
  using Action =
      std::variant<Lose, Drain, LoseMasters, Add, Deploy, Scale, Quota, Wait>;

  std::string text;  // "lose rack:3"
  Action action;
};

// Where the waits at the end of `events` begin.
std::vector<Event>::const_iterator LastWaits(const std::vector<Event>& events);

// The errors are InvalidArgument or those of `read_file`, with the cause.
class EventReader {
 public:
  using ReadFile =
      std::function<absl::StatusOr<std::string>(const std::string& path)>;

  // `variables` apply to the definitions that are deployed.
  EventReader(ReadFile read_file, cli::TemplateVariables variables)
      : read_file_(std::move(read_file)), variables_(std::move(variables)) {}

  // Compose files take their variables from `environment`, and their paths
  // begin at the absolute `working_directory`. For a directory, `read_file`
  // must return FailedPrecondition.
  void SetShell(std::string working_directory,
                std::map<std::string, std::string> environment) {
    working_directory_ = std::move(working_directory);
    environment_ = std::move(environment);
  }

  // The names of the events: "lose", "drain" and so on.
  static const std::vector<std::string>& Names();

  absl::Status Add(const std::string& name, absl::string_view value);
  // Reads a list in YAML or JSON. A path in it is relative to its directory.
  absl::Status AddFile(const std::string& path);

  const std::vector<Event>& events() const { return events_; }

 private:
  absl::StatusOr<Event::Action> Parse(const std::string& name,
                                      absl::string_view value);
  absl::StatusOr<Event::Action> ParseDeploy(absl::string_view files);
  absl::Status AddItems(absl::string_view bytes);

  const ReadFile read_file_;
  cli::TemplateVariables variables_;
  std::string directory_;  // Empty, or with a final slash.
  std::vector<Event> events_;
  std::string working_directory_ = "/";
  std::map<std::string, std::string> environment_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_EVENTS_H_
