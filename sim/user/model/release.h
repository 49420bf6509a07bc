// One definition of a service. Every edit makes a new release, whose number is
// unique in the run, and draws all of its attributes anew.

#ifndef QUORATE_SIM_USER_MODEL_RELEASE_H_
#define QUORATE_SIM_USER_MODEL_RELEASE_H_

#include <string>

#include "io/clock.h"

namespace quorate::sim::stack::model {

inline constexpr int kMainPort = 80;
inline constexpr int kMetricsPort = 9100;

enum class Storage {
  kNone,
  kOneVolume,
  kTwoVolumes,
  kVolumePerReplica,
  kImageVolume,  // Only the image's VOLUME asks for it.
  kPersistent,   // Only a group has this kind.
  kSharedPath,   // Every host has it. A service never gains or loses this kind.
};

// The ways in which a program fails, and which the product claims to detect.
enum class Defect {
  kNone,
  kCrashes,
  kQuits,  // With the exit status 0.
  kOutOfMemory,
  kUnhealthy,
  kCheckHangs,
  kHookFails,
  kNeverListens,  // Or only on its loopback address, which looks the same.
  kWrongPort,
  kUnreachable,  // It listens, but no connection arrives.
};
constexpr bool EndsProcess(Defect defect) {
  return defect >= Defect::kCrashes && defect <= Defect::kOutOfMemory;
}
constexpr bool FailsCheck(Defect defect) {
  return defect == Defect::kUnhealthy || defect == Defect::kCheckHangs;
}
constexpr bool IsOfPort(Defect defect) {
  return defect >= Defect::kNeverListens;
}

struct Release {
  bool is_published() const { return port != 0 || !host_name.empty(); }
  bool needs_own_host() const {
    return storage == Storage::kVolumePerReplica || host_port != 0;
  }
  // Whether it is not replaced on the mere suspicion of its host.
  bool MayAwaitLostHost(int replicas) const {
    return awaits_lost_host || storage == Storage::kSharedPath ||
           (replicas == 1 && !is_app && !is_published() &&
            order != "start-first");
  }
  // Whether it is of no use without its main port. Otherwise a main port that
  // has never answered only gets a warning.
  bool needs_main_port() const {
    return is_published() && !is_app && !has_udp && !publishes_metrics;
  }
  // Whether the definition lets a program have this defect, and show it.
  bool Reveals(Defect kind) const {
    if (FailsCheck(kind)) return has_health_check;
    if (IsOfPort(kind)) return has_callers || needs_main_port();
    if (kind == Defect::kQuits) return restart == "always" || is_app;
    if (kind == Defect::kOutOfMemory) return memory_mb != 0;
    return kind != Defect::kHookFails || has_hooks;
  }

  // The release whose container it has. A process knows only this number.
  int container = 0;
  io::Instant written_at;
  bool is_app = false;  // It is one of Marathon's own apps and pods.
  Defect defect = Defect::kNone;
  bool is_incurable = false;  // Otherwise the defect ends at a checkpoint.
  bool may_have_worked = true;

  // A change of these replaces the containers.
  Storage storage = Storage::kNone;
  bool has_primary = false;  // Its replicas elect one.
  bool has_health_check = false;
  bool stays_unhealthy = false;  // A failed check does not restart it.
  bool is_probed = false;        // Marathon sends it requests as a check.
  bool has_secret = false;
  bool has_file_secret = false;  // The masters store and collect its values.
  bool has_upload = false;
  bool upload_is_writable = false;
  int upload = 0;  // The number in that file.
  // It converts its volume to this format, and crashes on a later one.
  int format = 0;
  bool reads_db =
      false;  // A job with long runs, which mounts the volume of db.
  bool is_built = false;   // The masters store its image.
  bool moves_tag = false;  // Only a digest leads back to its image.
  bool has_hooks = false;
  bool has_udp = false;
  bool has_own_addresses = false;  // Its endpoint mode is dnsrr.
  bool is_slow = false;   // It listens late, and its requests take time.
  int start_seconds = 7;  // That is longer than the default minimum uptime.
  bool has_callers = false;
  bool has_metrics = false;  // It opens kMetricsPort at once.
  bool publishes_metrics = false;
  bool ignores_stop = false;  // It works until it is killed, and then needs db.
  int host_port = 0;
  int memory_mb = 0;
  std::string avoided_host;
  std::string needs_db;  // The condition of that dependency.
  int migration = 0;     // It needs this release of kMigration, or a later one.

  // A change of these applies to the running containers of a Compose service.
  int port = 0;
  std::string host_name;
  // Its host name, or else `port`, leads to a port that it lacks.
  bool is_misrouted = false;
  bool awaits_lost_host = false;  // It must not run twice.
  bool is_bound = false;          // `port` is open on one address only.
  std::string restart;
  std::string order;
  int parallelism = 1;
  bool pauses_on_failure = false;
  bool has_canary = false;
  int promote_seconds = 0;  // Zero leaves a setting at its default.
  int uptime_seconds = 0;
  int deadline_seconds = 0;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_RELEASE_H_
