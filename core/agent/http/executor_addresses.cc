#include "core/agent/http/executor_addresses.h"

#include <glog/logging.h>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

constexpr char kAddressFormat[] = "1";

std::optional<Sender> ParseAddressFile(absl::string_view text) {
  const std::vector<std::string> words = absl::StrSplit(text, ' ');
  if (words.size() != 3 || words[0] != kAddressFormat) return std::nullopt;
  const absl::StatusOr<Upid> upid = ParseUpid(words[1]);
  if (!upid.ok()) return std::nullopt;
  return Sender{*upid, words[2]};
}

absl::Status ReadAddresses(io::Disk& disk, const std::string& directory,
                           ExecutorAddresses::ByContainer* senders) {
  const auto names = disk.List(directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(directory, "/", name);
    ASSIGN_OR_RETURN(const std::string text, disk.ReadFile(path));
    if (const std::optional<Sender> sender = ParseAddressFile(text)) {
      senders->emplace(name, *sender);
    } else {
      LOG(WARNING) << "removing " << path << ", which holds no valid address";
      RETURN_IF_ERROR(disk.Remove(path));
    }
  }
  return absl::OkStatus();
}

}  // namespace

ExecutorAddresses::ExecutorAddresses(io::Disk& disk, agent::Store& store)
    : disk_(disk),
      store_(store),
      directory_(store.paths().Meta() + "/v0_executors") {}

void ExecutorAddresses::Load(std::function<void(const ByContainer&)> done) {
  const auto senders = std::make_shared<ByContainer>();
  store_.Write(
      [&disk = disk_, directory = directory_, senders](agent::Checkpoints&) {
        return ReadAddresses(disk, directory, senders.get());
      },
      [senders, done = std::move(done)] { done(*senders); });
}

void ExecutorAddresses::Save(const std::string& container_id,
                             const Sender& sender, std::function<void()> done) {
  store_.Write(
      [&disk = disk_, directory = directory_, container_id,
       text = absl::StrCat(kAddressFormat, " ", sender.upid.ToString(), " ",
                           sender.peer_ip)](agent::Checkpoints&) {
        RETURN_IF_ERROR(disk.MakeDirectories(directory));
        return disk.WriteFileDurably(directory + "/" + container_id, text);
      },
      std::move(done));
}

void ExecutorAddresses::Remove(const std::string& container_id) {
  store_.Try([&disk = disk_, path = directory_ + "/" + container_id](
                 agent::Checkpoints&) { return disk.Remove(path); },
             // After a failure, the next start removes the file.
             [](const absl::Status&) {});
}

}  // namespace quorate::v0
