#include "prod/cmd/mesos/volume_command.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/table.h"
#include "core/client/cluster.h"
#include "core/client/volumes.h"
#include "core/marathon/spec/id.h"
#include "prod/cmd/mesos/deployments.h"
#include "prod/cmd/mesos/transfer_commands.h"

namespace quorate::prod {
namespace {

constexpr char kVolumeUsage[] =
    R"(usage: mesos volume list|show|restore|delete [flags] [APP]

The volumes of a deleted app or pod are kept, by default for a week.

  list [GROUP]      lists the volumes, with their hosts and states
  show APP          shows each volume of an app or a pod, and how full it is
  restore APP       creates a deleted app or pod again, with its data
  delete APP        destroys the kept volumes of a deleted app or pod for good
  move, backup, restore --backup, transfers, backups, cancel, unschedule
                    see 'mesos volume move --help'

Of these flags, delete takes the first two, and restore all but the first.

  --instance=ID     destroys the volumes of one instance that has no task; if
                    its app still exists, a new one starts with empty volumes
)";

std::string VolumesPath(const std::string& id) {
  return absl::StrCat("/v2/quorate/volumes",
                      id == marathon::kRootId ? "" : client::IdPath(id));
}

std::string VolumeState(const client::VolumeRecord& volume) {
  return cli::Printable(
      absl::StrCat(volume.state, volume.expires_at.empty() ? "" : " until ",
                   volume.expires_at,
                   volume.agent_gone ? " (its agent is marked as gone)" : ""));
}

client::Answer<client::VolumeList> AskForVolumes(Session& session,
                                                 const std::string& id) {
  const auto answer =
      session.AskMarathon<client::VolumeList>({.target = VolumesPath(id)});
  if (absl::IsNotFound(answer.status())) {
    session.Fail("this Marathon does not list volumes; upgrade it");
  }
  return session.Check(answer);
}

void ListVolumes(Session& session, const std::string& id) {
  const auto answer = AskForVolumes(session, id);
  if (answer.volumes.empty())
    return session.Show(answer.source, {"There are no volumes."});
  cli::Table table({{"APP"},
                    {"VOLUME"},
                    {"HOST"},
                    {"MIB", cli::Table::Align::kRight},
                    {"STATE"}});
  for (const client::VolumeRecord& volume : answer.volumes) {
    table.Add({cli::Printable(volume.app_id), cli::Printable(volume.name),
               cli::Printable(volume.host), absl::StrCat(volume.size_mib),
               VolumeState(volume)});
  }
  session.Show(answer.source, table.Lines());
}

using AgentStatistics =
    absl::StatusOr<client::Answer<client::VolumeStatistics>>;

AgentStatistics AskForStatistics(Session& session,
                                 const std::string& agent_id) {
  if (!session.HasMaster())
    return absl::NotFoundError("name the masters with --master");
  return session.AskMaster<client::VolumeStatistics>(
      {.target =
           "/ui/agent/containers?agent_id=" + http::PercentEncode(agent_id)});
}

std::string DescribeUse(const client::VolumeRecord& volume,
                        const AgentStatistics& statistics) {
  if (!statistics.ok())
    return absl::StrCat("unknown: ", statistics.status().message());
  for (const client::ContainerVolumes& container : statistics->containers) {
    for (const client::VolumeUse& use : container.volumes) {
      if (use.persistence_id != volume.persistence_id || !use.used_bytes)
        continue;
      return cli::TextOf(static_cast<double>(*use.used_bytes) / (1 << 20)) +
             " MiB";
    }
  }
  return "not measured yet; the agent needs the isolator disk/du";
}

// Destroying the data is named only after an operator has given up its agent.
std::string VolumeAdvice(const client::VolumeRecord& volume) {
  if (volume.state == "kept") {
    return absl::StrCat("'mesos volume restore ", volume.app_id,
                        "' brings the app back");
  }
  if (volume.agent_gone) {
    return absl::StrCat(
        "start an agent with the old work directory; only if that is lost for "
        "good, 'mesos volume delete ",
        volume.app_id, " --instance=", volume.instance_id,
        "' starts with empty volumes");
  }
  if (volume.state == "in-use") return "";
  if (volume.state == "idle") return "scaling the app up uses it again";
  return absl::StrCat("'mesos why ", volume.app_id,
                      "' says what its instance waits for");
}

void ShowVolumes(Session& session, const std::string& id) {
  const auto answer = AskForVolumes(session, id);
  if (answer.volumes.empty()) {
    session.Fail(cli::Printable(id) +
                 " has no volumes; see 'mesos volume list'");
  }
  if (session.json()) return session.Show(answer.source, {});
  std::map<std::string, AgentStatistics> by_agent;
  const auto print = [&](const auto&... parts) {
    session.Print(cli::Printable(absl::StrCat(parts...)));
  };
  for (const client::VolumeRecord& volume : answer.volumes) {
    print(volume.app_id, ": volume ", volume.name);
    print("  state     ", VolumeState(volume));
    print("  instance  ", volume.instance_id);
    print("  agent     ", volume.host, " ", volume.agent_id);
    print("  id        ", volume.persistence_id, " in the role ", volume.role);
    print("  size      ", volume.size_mib, " MiB on a ", volume.disk_type,
          " disk");
    if (volume.state == "in-use") {
      const auto [known, added] = by_agent.try_emplace(volume.agent_id);
      if (added) known->second = AskForStatistics(session, volume.agent_id);
      print("  used      ", DescribeUse(volume, known->second));
    }
    if (const std::string advice = VolumeAdvice(volume); !advice.empty())
      print("  ", advice);
  }
}

void PurgeVolumes(Session& session, const std::string& id,
                  const std::optional<std::string>& instance, bool dry_run) {
  const auto answer = session.Check(session.AskMarathon<client::VolumeList>(
      {.method = "DELETE",
       .target = absl::StrCat(
           VolumesPath(id), "?dryRun=", dry_run ? "true" : "false",
           instance ? "&instance=" + http::PercentEncode(*instance) : "")}));
  std::vector<std::string> lines;
  lines.reserve(answer.volumes.size());
  for (const client::VolumeRecord& volume : answer.volumes) {
    lines.push_back(cli::Printable(
        absl::StrCat(dry_run ? "would destroy " : "destroying ",
                     volume.persistence_id, " on ", volume.host)));
  }
  session.Show(answer.source, lines);
}

}  // namespace

void RunVolumeCommand(Session& session) {
  if (IsTransferCommand(session.arguments()))
    return RunTransferCommand(session);
  ChangeFlags flags(session);
  std::optional<std::string> instance;
  session.AddFlag(&instance, "instance");
  const std::vector<std::string> words =
      session.Parse({ChangeFlags::Usage(kVolumeUsage).c_str(), 1, 2});
  const cli::DeployOptions& options = flags.options();
  const std::string& verb = words.front();
  const bool restores = verb == "restore";
  const bool deletes = verb == "delete";
  if (!restores && !deletes && verb != "list" && verb != "show") {
    session.FailUsage("expected list, show, restore or delete");
  }
  const bool tunes =
      options.force || !options.verify || options.detach || options.wait;
  if ((instance && !deletes) || (tunes && !restores) ||
      (options.dry_run && !restores && !deletes)) {
    session.FailUsage(
        absl::StrCat("one of the flags does not apply to ", verb));
  }
  const std::string id = marathon::ResolveId(words.size() > 1 ? words[1] : "");
  if (verb == "list") return ListVolumes(session, id);
  if (id == marathon::kRootId) session.FailUsage("APP is missing");
  if (deletes) return PurgeVolumes(session, id, instance, options.dry_run);
  if (!restores) return ShowVolumes(session, id);
  ExitWith(
      session,
      RunDeployment(session, {VolumesPath(id) + "::restore?", "", {id}, "POST"},
                    options));
}

}  // namespace quorate::prod
