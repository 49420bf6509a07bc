#include "prod/cmd/agent/gpu_flags.h"

#include <memory>

#include "core/agent/oci/gpu_step.h"
#include "core/base/yaml/yaml_reader.h"
#include "core/flags/text.h"
#include "core/resources/resources.h"
#include "io/status_macros.h"
#include "prod/platform/disk/disk.h"

namespace quorate::options {
namespace {

absl::StatusOr<json::Value> ParseCdiYaml(absl::string_view text) {
  ASSIGN_OR_RETURN(const auto documents, cli::ReadYaml(text));
  if (documents.size() != 1)
    return absl::InvalidArgumentError("expected one YAML document");
  return documents.front().literal;
}

}  // namespace

void GpuFlags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&directories_, "cdi_spec_dirs",
            "Directories with the CDI files of the GPUs in --resources, "
            "separated by colons. "
            "With 'none', gpus is only a counter, and no device is assigned or "
            "hidden.")
      .ValueName("PATHS")
      .Check([](const std::string& text) {
        const std::vector<std::string> paths = flags::SplitList(text, ":");
        bool are_absolute = !paths.empty();
        for (const std::string& path : paths)
          are_absolute &= path.starts_with('/');
        return are_absolute || text == "none"
                   ? absl::OkStatus()
                   : absl::InvalidArgumentError(
                         "expected 'none', or absolute paths separated by "
                         "colons");
      });
}

void GpuFlags::AddStep(agent::AgentOptions* agent,
                       std::vector<std::string>* warnings) const {
  const agent::GpuStep::Options options{
      .files = {flags::SplitList(directories_, ":"), ParseCdiYaml},
      .offered = static_cast<size_t>(
          Resources::ParseText(agent->resources).value().Scalar("gpus")),
      .state_dir = agent->runtime_dir + "/gpus"};
  if (options.offered == 0 || directories_ == "none") return;
  prod::PosixDisk disk;
  const auto gpus = agent::ReadGpus(disk, options.files);
  const absl::Status usable =
      gpus.ok() ? agent::CheckGpuCount(gpus->size(), options) : gpus.status();
  if (!usable.ok()) warnings->emplace_back(usable.message());
  agent->launch_steps.push_back([options](io::Environment& environment) {
    return std::make_unique<agent::GpuStep>(environment, options);
  });
}

}  // namespace quorate::options
