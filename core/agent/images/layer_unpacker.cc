#include "core/agent/images/layer_unpacker.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/launch_spec/annotate.h"

namespace quorate::agent {

void LayerUnpacker::Ensure(const std::string& hex, Done done) {
  const auto [it, is_new] = layers_.try_emplace(hex);
  it->second.waiters.push_back(std::move(done));
  if (!is_new) return;
  queue_.Run([path = files_.Layer(hex)](
                 io::Disk& disk) { return disk.Stat(path).status(); },
             [this, hex](const absl::Status& found) {
               if (!absl::IsNotFound(found)) return Finish(hex, found);
               Unpack(hex);
             });
}

void LayerUnpacker::Unpack(const std::string& hex) {
  const std::string staged = files_.Staging(random_.Uuid());
  layers_.at(hex).job =
      backend_.Unpack(files_.Blob(hex), staged,
                      [this, hex, staged](const absl::Status& status) {
                        OnUnpacked(hex, staged, status);
                      });
}

void LayerUnpacker::OnUnpacked(const std::string& hex,
                               const std::string& staged,
                               const absl::Status& status) {
  queue_.Run(
      [&files = files_, hex, staged, status](io::Disk& disk) {
        if (status.ok()) return files.AddLayer(disk, staged, hex);
        // The blob may be damaged, so the next pull downloads it again. If a
        // removal fails, the collector repeats it.
        disk.Remove(files.Blob(hex)).IgnoreError();
        disk.RemoveTree(staged).IgnoreError();
        return status;
      },
      [this, hex](const absl::Status& added) { Finish(hex, added); });
}

void LayerUnpacker::Finish(const std::string& hex, const absl::Status& status) {
  const auto node = layers_.extract(hex);
  const absl::Status result = launch_spec::Annotate(
      absl::StrCat("cannot unpack layer ", hex.substr(0, 12)), status);
  for (const Done& done : node.mapped().waiters) done(result);
}

}  // namespace quorate::agent
