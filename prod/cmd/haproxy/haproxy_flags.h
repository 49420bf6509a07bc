// The flags of marathon-haproxy.

#ifndef QUORATE_PROD_CMD_HAPROXY_HAPROXY_FLAGS_H_
#define QUORATE_PROD_CMD_HAPROXY_HAPROXY_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/auth/config.h"
#include "core/flags/flags.h"
#include "core/haproxy/settings.h"

namespace quorate::prod {

struct MarathonUrl {
  bool https = false;
  std::string host;
  uint16_t port = 0;
};

// The accessors require that the flags have been loaded.
class HaproxyFlags {
 public:
  void AddTo(flags::FlagSet* flags);

  std::vector<MarathonUrl> marathons() const;
  // Its `credential` is --marathon_credentials.
  absl::StatusOr<auth::Config> security() const;
  // The Authorization header for that credential as it is now, or empty.
  [[deprecated]] std::string authorization() const;
  std::string name() const;
  std::string ca_file() const { return ca_file_.value_or(""); }
  haproxy::Settings settings() const;
  const std::string& program() const { return program_; }
  const std::string& work_dir() const { return work_dir_; }

 private:
  void AddMarathonFlags(flags::FlagSet* flags);
  void AddListenerFlags(flags::FlagSet* flags);
  void AddReportingFlags(flags::FlagSet* flags);

  std::string marathons_ = "http://127.0.0.1:8080";
  std::optional<std::string> credentials_;
  std::optional<std::string> ca_file_;
  std::optional<std::string> name_;
  std::string groups_ = "external";
  std::optional<std::string> certificates_;
  std::string program_ = "haproxy";
  std::string work_dir_;
  haproxy::Settings settings_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_HAPROXY_FLAGS_H_
