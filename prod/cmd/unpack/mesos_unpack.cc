// mesos-unpack: unpacks one image layer for the agent, or is one end of
// `mesos cp`.

#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "io/status_macros.h"
#include "prod/containers/images/unpack/unpack.h"
#include "prod/containers/tools/copy_files.h"
#include "prod/platform/runtime/helper_version.h"

namespace quorate::prod {
namespace {

absl::Status RunUnpack(const std::vector<std::string>& words) {
  if (words.size() == 2) return UnpackLayer(words[0], words[1]);
  if (words.size() > 2 && words[0] == "--copy")
    return CopyFiles({words.begin() + 1, words.end()});
  if (words.size() > 2 && words[0] == "--copy-inside") {
    RETURN_IF_ERROR(EnterContainerFiles(words[1]));
    return CopyFiles({words.begin() + 2, words.end()});
  }
  return absl::InvalidArgumentError(
      "usage: mesos-unpack LAYER NEW_DIRECTORY\n"
      "       mesos-unpack --copy|--copy-inside ROOTFS pack|unpack PATH...\n"
      "It is started by mesos-agent and by 'mesos cp'.");
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) {
  if (quorate::prod::PrintVersionIfAsked("mesos-unpack", argc, argv)) return 0;
  const absl::Status status = quorate::prod::RunUnpack({argv + 1, argv + argc});
  if (!status.ok()) std::cerr << status.message() << '\n';
  // Exit handlers, such as LeakSanitizer's, would run inside the layer's root.
  std::_Exit(status.ok() ? 0 : 1);
}
