// The definition of an app or a pod, as a user writes it. JSON in this
// directory has single quotes in place of double ones.

#ifndef QUORATE_SCENARIOS_MARATHON_ENGINE_APP_H_
#define QUORATE_SCENARIOS_MARATHON_ENGINE_APP_H_

#include <map>
#include <string>
#include <vector>

namespace quorate::scenarios::engine {

inline constexpr char kGroup[] = "/shop";
inline constexpr char kForever[] = "sleep 1000000";
// The registry has the tags 1 and 2 of this image.
inline constexpr char kImage[] = "registry.test/app:";
inline constexpr int kCheckIntervalSeconds = 2;

enum class Check { kNone, kCommand, kHttp };

struct App {
  // `name` is relative to kGroup.
  explicit App(const std::string& name, int count = 1);

  App& Set(const std::string& field, const std::string& json);
  App& Label(const std::string& name, const std::string& value);
  App& Label(const std::string& name, int value);
  App& Strategy(double minimum_health, double over_capacity);
  App& HealthCheck(Check kind, int max_failures = 3);
  App& ReadinessCheck();
  App& DependOn(const App& other);
  App& PinTo(const std::string& host);
  // Makes it a Compose service with an image.
  App& Service();
  App& PersistentVolume(int megabytes = 8);
  App& NamedVolume(const std::string& name, const std::string& path = "data");

  // Its place in the API.
  std::string Path() const;
  std::string ToJson() const;

  std::string id;
  int instances;
  int release = 1;  // Its tasks have this in the variable REVISION.
  std::string script = kForever;
  // A pod has a second container. It uses only the labels, the memory, the
  // strategy, the constraints on the host and a persistent volume.
  bool is_pod = false;
  // Whether a new task passes its health checks.
  bool starts_healthy = true;
  std::string image;
  std::string docker_fields;  // Each begins with a comma.
  std::vector<std::string> volumes;
  std::map<std::string, std::string> fields = {{"cpus", "0.1"}, {"mem", "16"}};
  std::map<std::string, std::string> labels;

 private:
  std::string Command() const;
  std::string Variables() const;
  std::string PodJson() const;

  std::string host_;
  int megabytes_ = 0;
};

// The definitions, with commas between them.
std::string JsonOf(const std::vector<App>& apps);

}  // namespace quorate::scenarios::engine

#endif  // QUORATE_SCENARIOS_MARATHON_ENGINE_APP_H_
