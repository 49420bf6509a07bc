// mesos-unpack: unpacks one image layer for the agent.

#include <cstdlib>
#include <iostream>

#include "prod/containers/images/unpack.h"
#include "prod/runtime/helper_version.h"

int main(int argc, char** argv) {
  if (quorate::prod::PrintVersionIfAsked("mesos-unpack", argc, argv)) return 0;
  if (argc != 3) {
    std::cerr << "usage: mesos-unpack LAYER NEW_DIRECTORY\n"
                 "It is started by mesos-agent.\n";
    return 1;
  }
  const absl::Status status = quorate::prod::UnpackLayer(argv[1], argv[2]);
  if (!status.ok()) std::cerr << status.message() << '\n';
  // Exit handlers, such as LeakSanitizer's, would run inside the layer's root.
  std::_Exit(status.ok() ? 0 : 1);
}
