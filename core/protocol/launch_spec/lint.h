// Finds the parts of a task's definition that no agent can honour, so that a
// framework can report them when the definition is posted. It runs the agent's
// own parsers.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_LINT_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_LINT_H_

#include <string>
#include <utility>
#include <vector>

namespace quorate::launch_spec {

// Each result is one sentence, without a final period, that names a problem and
// its remedy. It may quote the user's text, including control characters. No
// result means that a suitably configured agent accepts the input.

// `parameters` are the keys and values of a container of type DOCKER.
std::vector<std::string> LintDockerParameters(
    const std::vector<std::pair<std::string, std::string>>& parameters);

// `output_file` is that of CommandInfo.URI, which Marathon calls destPath.
std::vector<std::string> LintUri(const std::string& uri,
                                 const std::string& output_file = "");

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_LINT_H_
