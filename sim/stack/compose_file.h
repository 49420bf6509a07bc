// The Compose file of the project "blog", and its author's edits. It begins as
// one service with only `image` and `ports`.

#ifndef QUORATE_SIM_STACK_COMPOSE_FILE_H_
#define QUORATE_SIM_STACK_COMPOSE_FILE_H_

#include <map>
#include <set>
#include <string>

#include "io/random.h"
#include "sim/provisioning/remote.h"

namespace quorate::sim::stack {

inline constexpr char kMigrationService[] = "migrate";

// An empty or zero member stands for a key that the file omits.
struct ComposeService {
  bool operator==(const ComposeService&) const = default;
  // Whether Docker would create the same container for both.
  bool HasContainerOf(const ComposeService& other) const;
  int count() const { return replicas == 0 ? 1 : replicas; }

  int release = 0;                       // No two images have the same.
  std::string script = "sleep 1000000";  // The image's CMD.
  int port = 0;
  bool has_health_check = false;
  bool has_volume = false;

  int replicas = 0;
  std::string restart = {};
  std::string order = {};
  int parallelism = 0;
  std::set<std::string> depends_on = {};
};
using ComposeFile = std::map<std::string, ComposeService>;  // By name.

std::string ToYaml(const ComposeFile& file);
void PushImages(const ComposeFile& file, Remote& registry);

class ComposeAuthor {
 public:
  ComposeFile FirstFile();
  // Makes one change, after which the file is still correct.
  void Edit(ComposeFile& file, io::Random& random);
  // Returns a service other than the migration, with a new image and perhaps
  // new policies.
  ComposeService& Release(ComposeFile& file, io::Random& random);
  // Returns a new migration, and gives web a new image that needs it.
  ComposeService& ReleaseMigration(ComposeFile& file);
  // Returns the file's text with one mistake.
  static std::string Mistype(const ComposeFile& file, io::Random& random);

 private:
  void AddOrRemove(ComposeFile& file, io::Random& random);

  int last_release_ = 0;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_COMPOSE_FILE_H_
