#include "core/definitions/compose/replicas.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"

namespace quorate::cli::compose {
namespace {

// No value if `given` has an unknown placeholder.
std::optional<std::string> PathWithSlot(const std::string& project,
                                        const std::string& service,
                                        const std::string& given) {
  // ClusterPath keeps only letters and digits as they are.
  constexpr char kSlotWord[] = "0slot0";
  const std::string name = absl::StrReplaceAll(
      absl::StrReplaceAll(given, {{" ", ""}}),
      {{marathon::kSlotTemplate, kSlotWord},
       {"{{.Service.Name}}", absl::StrCat(project, "_", service)},
       {R"({{index.Service.Labels"com.docker.stack.namespace"}})", project}});
  if (absl::StrContains(name, "{{")) return std::nullopt;
  // In "pg_1", the first word is not the name of a project.
  const bool is_bare =
      !name.starts_with('/') && Cut(name, "_").second == kSlotWord;
  return absl::StrReplaceAll(
      is_bare ? "/" + UniqueSegment(name) : ClusterPath(project, name),
      {{kSlotWord, marathon::kSlotTemplate}});
}

}  // namespace

bool NamesSlot(const std::string& text) {
  return absl::StrContains(absl::StrReplaceAll(text, {{" ", ""}}),
                           marathon::kSlotTemplate);
}

std::string PathOfVolume(const Context& context, const Field& entry,
                         const App& app) {
  const std::string given = GivenName(entry);
  if (!absl::StrContains(given, "{{")) return PathOfEntry(context, entry);
  const auto path =
      PathWithSlot(context.project.name, app.compose.service, given);
  if (!path) {
    entry["name"].Refuse(
        "has a placeholder that would not lead to the same volume again; use "
        "{{.Service.Name}} and {{.Task.Slot}}");
  } else if (NamesSlot(*path) != NamesSlot(given)) {
    entry["name"].Refuse("may have 44 bytes before {{.Task.Slot}}; shorten it");
  }
  return path.value_or("");
}

bool IsPathOfVolume(const Project& project, const std::string& given,
                    const std::string& path) {
  if (!absl::StrContains(given, "{{"))
    return path == ClusterPath(project.name, given);
  for (const auto& [name, service] : project.root["services"].members) {
    const auto pattern = PathWithSlot(project.name, name, given);
    for (int slot = 1; pattern && slot <= marathon::kMaxReplicas; ++slot) {
      if (path == absl::StrReplaceAll(*pattern, {{marathon::kSlotTemplate,
                                                  absl::StrCat(slot)}}))
        return true;
    }
  }
  return false;
}

bool HasVolumePerReplica(const Context& context, const Field& service) {
  return std::ranges::any_of(
      service.node()["volumes"].items, [&](const Node& mount) {
        const Node& entry =
            context.project.root["volumes"][mount["source"].text];
        return NamesSlot(entry["name"].text) ||
               NamesSlot(entry["external"]["name"].text);
      });
}

void TranslatePrimaryCheck(const Field& field, App& app) {
  using Protocol = marathon::HealthCheckSpec::Protocol;
  if (!field.present()) return;
  app.task.indexed = app.task.check_selects_primary = true;
  marathon::HealthCheckSpec& check = app.task.check.emplace();
  check.delay_seconds = 0;
  check.interval_seconds = static_cast<int>(field["interval"].Seconds(1));
  check.timeout_seconds = static_cast<int>(field["timeout"].Seconds(5));
  check.path = field["path"].Text();
  const Field command = field["command"];
  const Field port = field["port"];
  check.protocol = port.present() ? Protocol::kMesosHttp : Protocol::kCommand;
  if (command.present() == port.present() ||
      port.present() == check.path.empty()) {
    field.Refuse("needs either a command, or a port and a path");
  } else if (port.present()) {
    check.port = static_cast<int>(port.Count(0, UINT16_MAX));
  } else if (command.node().is_text()) {
    check.command = command.Text();
  } else {
    check.argv = command.Words();
  }
}

}  // namespace quorate::cli::compose
