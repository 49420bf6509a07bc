// --whitelist: a file with the host names of the agents whose resources may be
// offered. It is read again every few seconds, so an operator can take a
// machine out of service without a restart. Tasks that already run are not
// affected.

#ifndef QUORATE_CORE_MASTER_OFFERS_WHITELIST_H_
#define QUORATE_CORE_MASTER_OFFERS_WHITELIST_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/environment.h"

namespace quorate::master {

// The host names in a whitelist file, in lower case. They are separated by line
// ends, blanks or commas; '#' begins a comment. InvalidArgument for text that
// is not UTF-8 or is larger than 16 MiB.
absl::StatusOr<std::set<std::string>> ParseWhitelist(absl::string_view text);

// Blocks. The errors are those of the disk and of ParseWhitelist.
absl::StatusOr<std::set<std::string>> ReadWhitelist(io::Disk& disk,
                                                    const std::string& path);

class Whitelist {
 public:
  // `environment` outlives the object. Begins to read the file; `on_change`
  // runs whenever its host names have changed.
  Whitelist(io::Environment& environment, std::string path,
            std::function<void()> on_change);

  // False for every host until the file has been read once. If it becomes
  // unreadable later, its last content stays in force.
  bool Allows(absl::string_view hostname) const;

 private:
  void Read();
  void OnRead(absl::StatusOr<std::set<std::string>> hosts);

  io::Environment& environment_;
  const std::string path_;
  const std::function<void()> on_change_;
  std::optional<std::set<std::string>> hosts_;
  absl::Status last_error_;
  io::Timer timer_;
  // Last, so that it waits for a read before the other members are destroyed.
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_WHITELIST_H_
