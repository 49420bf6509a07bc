#include "core/cli/commands/hosts/keys_command.h"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr char kKeysUsage[] = R"(usage: mesos keys [rotate] ...
example: mesos keys

Shows when the cluster's keys were replaced, and which hosts have them.

usage: mesos keys rotate [--yes] [--wait=TIME]
example: sudo mesos keys rotate

Replaces the keys that a master's host has. These are the authority, the secrets
of the three logs, the keys of stored secrets and certificates, and the
generated passwords of admin, Prometheus and the daemons. It revokes all join
tokens. Nothing restarts, and hosts that are down follow when they return.

Run it as root on a master host, after 'mesos leave' has removed the master that
must lose its access. The masters go on if the command is interrupted.

  --yes        do not ask
  --wait=TIME  exit with 3 if it takes longer; it goes on (10mins)
)";

constexpr char kNotReplaced[] =
    R"(These were NOT replaced, and a removed master's disk reveals them:
  * the values of secrets, among them the passwords of backup repositories;
  * registry logins, and the URLs of webhooks;
  * the keys of public certificates, and of the ACME account;
  * passwords and authorities that you added to credentials.json or a ca.pem;
  * the environment of apps and jobs, and the hashes of all other passwords.
Users' tokens stay valid; see 'mesos security token list'.)";

constexpr char kKeysPath[] = "/ui/keys";

struct KeyStatus {
  static constexpr char kSubject[] = "the state of the keys";
  struct Host {
    std::string name;
    bool master = false;
    bool up = false;
    bool current = false;

    void Read(const client::Field& field) {
      field.Required("name", name);
      field.Required("master", master);
      field.Required("up", up);
      field.Required("current", current);
    }
  };
  bool running = false;
  std::string step;
  std::string started;
  std::string ca_hash;
  std::vector<std::string> waiting;
  std::vector<std::string> removed_holders;
  std::vector<Host> hosts;

  void Read(const client::Field& field) {
    field.Required("running", running);
    field.Optional("step", step);
    field.Optional("started", started);
    field.Required("ca_hash", ca_hash);
    field.Required("waiting", waiting);
    field.Required("removed_holders", removed_holders);
    field.Required("hosts", hosts);
  }
};

std::vector<std::string> KeyLines(const KeyStatus& keys) {
  std::vector<std::string> lines = {
      keys.running ? "The keys are being replaced: " + keys.step
      : keys.started.empty()
          ? "The keys are those of 'mesos init'."
          : "The keys were replaced at " + keys.started + "."};
  for (const std::string& line : keys.waiting)
    lines.push_back("  " + Printable(line));
  for (const KeyStatus::Host& host : keys.hosts) {
    if (host.current || (keys.running && host.up)) continue;
    lines.push_back(host.name +
                    (host.up ? " has not confirmed them; see mesos-renew there."
                             : " is down, and gets them when it returns."));
  }
  if (!keys.removed_holders.empty() && !keys.running) {
    lines.push_back(absl::StrCat("Removed masters knew them (",
                                 absl::StrJoin(keys.removed_holders, ", "),
                                 "); 'mesos keys rotate' replaces them."));
  }
  return lines;
}

// Each request reads root's login anew, since it is among the keys.
absl::StatusOr<client::Answer<KeyStatus>> AskAboutKeys(Session& session,
                                                       const char* method) {
  const std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  if (!session.host().IsRoot() || !member ||
      member->role != hosts::Role::kMaster) {
    session.Fail(
        "run this as root on a master host of 'mesos init' or 'mesos join', "
        "which gets the new passwords");
  }
  return client::DecodeText<KeyStatus>(
      OwnCluster(session, member->masters)
          .Ask({.method = method, .target = kKeysPath}));
}

client::Answer<KeyStatus> AwaitKeys(Session& session, io::Duration wait) {
  constexpr io::Duration kUsualStep = std::chrono::seconds(20);
  const io::Instant deadline = session.clock().Now() + wait;
  io::Instant step_start = session.clock().Now();
  std::set<std::string> shown;
  const auto show = [&](const std::string& line) {
    const bool is_new = shown.insert(line).second;
    if (is_new) session.Progress(Printable(line));
    return is_new;
  };
  while (session.clock().Now() < deadline) {
    const auto keys = AskAboutKeys(session, "GET");
    if (keys.ok() && !keys->running) return *keys;
    if (keys.ok() && show(keys->step)) step_start = session.clock().Now();
    if (session.clock().Now() - step_start > kUsualStep) {
      show(keys.ok()
               ? absl::StrCat(keys->step, keys->waiting.empty() ? "" : ": ",
                              absl::StrJoin(keys->waiting, "; "))
               : std::string(keys.status().message()));
    }
    session.Sleep(std::chrono::seconds(1));
  }
  session.Fail("the replacement goes on; 'mesos keys' shows what it waits for",
               Session::kFailed);
}

void RotateKeys(Session& session, bool yes, io::Duration wait) {
  const auto before = session.Check(AskAboutKeys(session, "GET"));
  for (const KeyStatus::Host& host : before.hosts) {
    if (!host.master || host.up) continue;
    session.Note(absl::StrCat(
        "the master ", host.name,
        " is down, but can still get the new keys; to "
        "prevent that, first run ",
        problems::Advice(problems::Remedy::kRemoveDeadHost, host.name)));
  }
  if (!before.running) {
    if (!yes) {
      RequireConsent(
          session,
          "All join tokens will stop working, and so will the passwords in "
          "admin/credential.json and prometheus/password, even if you chose "
          "them.");
    }
    session.Check(AskAboutKeys(session, "POST"));
  }
  const auto keys = AwaitKeys(session, wait);
  std::vector<std::string> lines = KeyLines(keys);
  lines.insert(
      lines.end(),
      {"Now",
       "  * take a new 'mesos backup', since older ones restore the old keys;",
       "  * give Prometheus the new files in " + KeyPath("prometheus") + ";",
       "  * repeat 'mesos login' elsewhere, with --ca_hash=" + keys.ca_hash +
           ".",
       "The passwords of admin, prometheus, marathon, chronos, "
       "marathon-haproxy "
       "and marathon-dns are new, unless 'mesos user' has set them. That of "
       "admin is in " +
           KeyPath(kAdminLoginFile) + ".",
       kNotReplaced});
  session.Show(keys.source, lines);
}

}  // namespace

void ManageKeys(Session& session) {
  bool yes = false;
  std::optional<flags::Duration> wait;
  session.AddFlag(&yes, "yes");
  session.AddFlag(&wait, "wait");
  const std::vector<std::string> words = session.Parse({kKeysUsage, 0, 1});
  if (words == std::vector<std::string>{"rotate"})
    return RotateKeys(session, yes, wait.value_or(std::chrono::minutes(10)));
  if (!words.empty() || yes || wait)
    session.FailUsage("expected 'mesos keys' or 'mesos keys rotate'");
  const auto keys =
      session.Check(session.AskMaster<KeyStatus>({.target = kKeysPath}));
  session.Show(keys.source, KeyLines(keys));
}

}  // namespace quorate::cli::commands
