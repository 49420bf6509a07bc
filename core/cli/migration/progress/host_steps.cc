#include "core/cli/migration/progress/host_steps.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"

namespace quorate::migration {
namespace {

constexpr char kHasQuorate[] = "test -x /usr/libexec/quorate/mesos-agent";
constexpr char kHasSavedHost[] = "test -e /var/lib/quorate-move/mesos.tar";
// Without these options, apt waits for answers in the middle of an outage.
constexpr char kAptInstall[] =
    "apt-get install -y -o Dpkg::Options::=--force-confold";
// Quorate's package recommends docker-registry, and keeps its unit from
// starting only as long as it is installed.
constexpr char kFindSettings[] =
    R"(find /etc{,/default,/systemd/system{,/*.wants}} -maxdepth 1 )"
    R"(\( -name 'mesos*' -o -name docker-registry.service \))";

std::string ShellIf(absl::string_view condition,
                    const std::vector<std::string>& commands) {
  return absl::StrCat("if ", condition, "; then ",
                      absl::StrJoin(commands, " && "), "; fi");
}

// The archive exists only when it is whole. It may hold credentials.
std::string SaveSettings(absl::string_view name) {
  const std::string file = absl::StrCat("/var/lib/quorate-move/", name, ".tar");
  return absl::StrCat("install -d -m 700 /var/lib/quorate-move && ",
                      kFindSettings, " -print0 | tar -cPf ", file,
                      ".new --null -T - && sync ", file, ".new && mv ", file,
                      "{.new,}");
}

// For a host on which Quorate was installed without these commands.
std::string DeriveSavedHost() {
  return ShellIf(absl::StrCat(kHasQuorate, " && ! ", kHasSavedHost),
                 {"rm -f /etc/mesos-agent/master",
                  "find /etc/default -name mesos-agent -exec sed -i "
                  "/^MESOS_ISOLATION=auto$/d {} +",
                  "ln -sf /lib/systemd/system/mesos-slave.service "
                  "/etc/systemd/system/multi-user.target.wants",
                  SaveSettings("mesos")});
}

}  // namespace

// The package is only unpacked, because it replaces the programs of Mesos.
std::vector<std::string> CheckQuoratePackage(const std::string& master,
                                             const std::string& precheck) {
  constexpr char kPrograms[] = R"("$PWD"/quorate.check/usr/libexec/quorate/)";
  // The variables of mesos-agent.service, but for its default work directory,
  // in which the agent would not find the volumes.
  constexpr char kAsTheUnit[] =
      "systemd-run --quiet --pipe --wait -E MESOS_CONTAINERIZERS=docker,mesos "
      "--property=EnvironmentFile=-{/etc/default/mesos{,-slave},"
      R"({"$PWD"/quorate.check,}/etc/default/mesos-agent} )";
  return {
      "apt-get install -y --download-only ./quorate_*.deb",
      "dpkg-deb -x ./quorate_*.deb quorate.check",
      absl::StrCat(kAsTheUnit, "/usr/bin/env -0 | ", kPrograms,
                   "mesos migrate check-settings "
                   "$(systemctl show -p MainPID --value mesos-slave)"),
      absl::StrCat(
          kAsTheUnit, kPrograms, "mesos-agent --check_config ",
          "--config_dir=-/etc/mesos/zk:-/etc/mesos-slave:-/etc/mesos-agent ",
          "--master=", master),
      kPrograms + precheck};
}

std::vector<std::string> CheckMesosPackage(const std::string& precheck) {
  return {"apt-get install -y --download-only --reinstall mesos",
          "dpkg --dry-run --purge quorate", precheck};
}

std::vector<std::string> InstallQuorate(const std::string& master,
                                        const std::string& adopt) {
  return {
      ShellIf(absl::StrCat("! ", kHasQuorate, " && ! ", kHasSavedHost),
              {SaveSettings("mesos"),
               ShellIf("systemctl is-active --quiet mesos-master",
                       {"touch /var/lib/quorate-move/has-master"})}),
      "systemctl disable --now mesos-slave",
      absl::StrCat(kAptInstall, " ./quorate_*.deb"),
      absl::StrCat("echo ", master,
                   " | install -D -m 644 /dev/stdin /etc/mesos-agent/master"),
      adopt,
      "systemctl enable --now mesos-agent"};
}

std::string StopQuorateAgent() {
  return ShellIf(
      kHasQuorate,
      {"systemctl disable mesos-agent",
       "pid=$(systemctl show -p MainPID --value mesos-agent)",
       // The agent leaves its cluster; systemd would restart it a second later.
       ShellIf("test $pid != 0",
               {"kill -s USR1 $pid", "tail -f -s 0.1 --pid=$pid /dev/null"}),
       "systemctl stop mesos-agent",
       // These are the tasks of an agent that cannot start.
       ShellIf("systemctl is-active --quiet mesos-containers",
               {"systemctl kill --signal=KILL mesos-containers"})});
}

std::vector<std::string> ReinstallMesos(const std::string& give_back) {
  return {
      StopQuorateAgent(),
      ShellIf(kHasQuorate, {give_back}),
      DeriveSavedHost(),
      ShellIf(absl::StrCat(kHasQuorate,
                           " && ! test -e /var/lib/quorate-move/quorate.tar"),
              {SaveSettings("quorate")}),
      ShellIf(kHasSavedHost, {"dpkg --purge quorate",
                              absl::StrCat(kAptInstall, " --reinstall mesos")}),
      ShellIf(kHasSavedHost,
              {absl::StrCat(kFindSettings, " -exec rm -r {} +"),
               "tar -xPf /var/lib/quorate-move/mesos.tar",
               "systemctl daemon-reload",
               // A pattern matches only the units that systemd has loaded.
               "systemctl stop 'mesos-containers.*' 'mesos-shutdown.*'",
               // Removing Quorate's package stops any unit of that name.
               ShellIf("test -e /var/lib/quorate-move/has-master",
                       {"systemctl start mesos-master"}),
               "sync",
               "mv -T --backup=numbered /var/lib/quorate-move{,.returned}"})};
}

}  // namespace quorate::migration
