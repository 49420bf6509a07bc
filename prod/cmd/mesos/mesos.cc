// mesos: inspects and operates a cluster, for people and scripts.

#include <algorithm>

#include "core/cli/table/command_table.h"
#include "prod/cmd/mesos/session/session.h"

int main(int argc, char** argv) {
  quorate::prod::ProcessShell shell;
  quorate::cli::commands::RunCommandLine(
      shell, {argv + std::min(argc, 1), argv + argc});
}
