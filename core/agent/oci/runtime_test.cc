#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "core/agent/oci/container_plan.h"
#include "core/agent/oci/seccomp.h"
#include "core/agent/oci/users.h"
#include "core/base/json/value.h"

namespace quorate::agent {
namespace {

using mesos::v1::ContainerInfo;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr uint64_t kNetAdmin = uint64_t{1} << 12;
constexpr uint64_t kSysAdmin = uint64_t{1} << 21;

class ContainerPlanTest : public ::testing::Test {
 protected:
  ContainerPlanTest() {
    launch_.config.sandbox = "/sandbox";
    launch_.config.container.set_type(ContainerInfo::DOCKER);
    launch_.config.command.set_shell(false);
    image_.add_entrypoint("entry");
    image_.add_cmd("cmd");
    image_.set_user("app");
  }

  void AddParameter(const std::string& key, const std::string& value) {
    auto& parameter =
        *launch_.config.container.mutable_docker()->add_parameters();
    parameter.set_key(key);
    parameter.set_value(value);
  }
  absl::StatusOr<ContainerPlan> Plan() {
    auto plan = PlanContainer(launch_, {}, {"amd64", ~kSysAdmin, "/init"});
    if (!plan.ok()) return plan;
    const absl::Status applied = ApplyImage(image_, {}, &*plan);
    return applied.ok() ? plan : applied;
  }
  std::string Error() { return std::string(Plan().status().message()); }
  std::string User() { return ChooseUser(Plan().value(), image_).name; }

  Launch launch_;
  StoredImage image_;
};

TEST_F(ContainerPlanTest, DockerPassesTheCommandToTheEntrypoint) {
  EXPECT_THAT(Plan()->oci.arguments, ElementsAre("entry", "cmd"));
  EXPECT_FALSE(Plan()->init);
  launch_.config.command.set_value("value");
  launch_.config.command.add_arguments("argument");
  EXPECT_THAT(Plan()->oci.arguments, ElementsAre("entry", "value", "argument"));
  AddParameter("entrypoint", "");
  EXPECT_THAT(Plan()->oci.arguments, ElementsAre("value", "argument"));
}

TEST_F(ContainerPlanTest, AContainerThatReachesIntoTheHostHasNoProfile) {
  const auto profile = [this] {
    io::RuntimeHost host{"amd64", ~uint64_t{0}, "/init"};
    host.apparmor_profile = "ours";
    return PlanContainer(launch_, {}, host).value().oci.apparmor_profile;
  };
  EXPECT_EQ(profile(), "ours");
  launch_.config.container.mutable_docker()->set_privileged(true);
  EXPECT_EQ(profile(), "");
  launch_.config.container.mutable_docker()->set_privileged(false);
  AddParameter("pid", "host");
  EXPECT_EQ(profile(), "");
}

TEST_F(ContainerPlanTest, AppArmorOrElseSeccompGuardsSocketcall) {
  const auto plan = [this](const char* profile) {
    io::RuntimeHost host{"amd64", ~uint64_t{0}, "/init"};
    host.apparmor_profile = profile;
    return PlanContainer(launch_, {}, host).value();
  };
  EXPECT_FALSE(plan("").deny_socketcall);
  launch_.config.command.mutable_environment()->add_variables()->set_name(
      "QUORATE_CONFINED");
  EXPECT_TRUE(plan("").deny_socketcall);
  EXPECT_FALSE(plan("ours").deny_socketcall);
  AddParameter("security-opt", "seccomp=unconfined");
  EXPECT_FALSE(plan("").deny_socketcall);
  EXPECT_EQ(plan("ours").oci.apparmor_profile, "ours-open");
}

TEST_F(ContainerPlanTest, APidsLimitOfZeroIsNoLimit) {
  for (const auto& [given, limit] :
       {std::pair("0", -1), std::pair("-2", -1), std::pair("1", 1)}) {
    launch_.config.container.clear_docker();
    AddParameter("pids-limit", given);
    EXPECT_EQ(Plan()->oci.pids_limit, limit) << given;
  }
}

TEST_F(ContainerPlanTest, DockerAllowsAsMuchSwapAsMemory) {
  const auto total = [this](bool counts_swap) {
    return PlanContainer(launch_, {}, {.counts_swap = counts_swap})
        .value()
        .oci.memory_swap_bytes;
  };
  launch_.config.kind = ContainerConfig::Kind::kTask;
  launch_.config.executor_cpus = 0.1;
  EXPECT_EQ(total(true), std::nullopt);
  launch_.isolation.limits.memory_bytes = (64 + 32) << 20;
  EXPECT_EQ(total(true), (64 + 32 + 64) << 20);
  EXPECT_EQ(total(false), std::nullopt);
  AddParameter("memory-swap", "-1");
  EXPECT_EQ(total(true), std::nullopt);
  launch_.config.container.clear_docker();
  launch_.config.container.set_type(ContainerInfo::MESOS);
  EXPECT_EQ(total(true), std::nullopt);
}

TEST_F(ContainerPlanTest, AnEntrypointParameterDropsTheImagesCmd) {
  AddParameter("entrypoint", "own");
  EXPECT_THAT(Plan()->oci.arguments, ElementsAre("own"));
}

TEST_F(ContainerPlanTest, AnImageCannotRaiseTheUserOfAMesosContainer) {
  launch_.config.user = "alice";
  EXPECT_EQ(User(), "app");
  launch_.config.container.set_type(ContainerInfo::MESOS);
  EXPECT_EQ(User(), "alice");
  launch_.config.user = "root";
  EXPECT_EQ(User(), "app");
  launch_.config.command.set_user("root");
  EXPECT_EQ(User(), "root");
}

TEST_F(ContainerPlanTest, TheTasksUserDoesNotApplyToADockerContainer) {
  launch_.config.user = "root";
  launch_.config.command.set_user("root");
  EXPECT_EQ(User(), "app");
  AddParameter("user", "7");
  EXPECT_EQ(User(), "7");
}

TEST_F(ContainerPlanTest, AnEnvFileStaysInTheSandboxUnlessItIsAbsolute) {
  AddParameter("env-file", "/mnt/mesos/sandbox/a");
  AddParameter("env-file", "/etc/b");
  const std::vector<io::SandboxPath> files = Plan().value().env_files;
  EXPECT_EQ(files.at(0).root + "|" + files.at(0).relative, "/sandbox|a");
  EXPECT_EQ(files.at(1).root, "/etc/b");
  AddParameter("env-file", "../c");
  EXPECT_THAT(Error(), HasSubstr("'..'"));
}

TEST_F(ContainerPlanTest, ParametersCannotExceedTheAgentsCapabilities) {
  AddParameter("cap-add", "SYS_ADMIN");
  EXPECT_THAT(Error(), HasSubstr("CAP_SYS_ADMIN"));
  launch_.config.container.clear_docker();
  launch_.isolation.capabilities = {.effective = 1, .bounding = 1 | kNetAdmin};
  AddParameter("cap-add", "ALL");
  EXPECT_EQ(Plan()->oci.capabilities.effective, 1 | kNetAdmin);
  AddParameter("privileged", "true");
  EXPECT_THAT(Error(), HasSubstr("cannot be privileged"));
}

TEST_F(ContainerPlanTest, AConfinedContainerHasMknodOnlyIfItAddsIt) {
  const auto has_mknod = [this] {
    const io::Capabilities sets = Plan().value().oci.capabilities;
    return ((sets.effective | sets.bounding) >> 27 & 1) != 0;
  };
  EXPECT_TRUE(has_mknod());
  launch_.config.command.mutable_environment()->add_variables()->set_name(
      "QUORATE_CONFINED");
  EXPECT_FALSE(has_mknod());
  AddParameter("cap-add", "MKNOD");
  EXPECT_TRUE(has_mknod());
}

TEST_F(ContainerPlanTest, APrivateParentIsNotConfusedWithTheHost) {
  Launch executor;
  launch_.parent = &executor;
  launch_.config.container.mutable_linux_info()->set_ipc_mode(
      mesos::v1::LinuxInfo::SHARE_PARENT);
  EXPECT_EQ(Plan().value().oci.shared_shm, "/dev/shm");
  executor.isolation.ipc = io::Isolation::Namespace::kPrivate;
  EXPECT_THAT(Error(), HasSubstr("SHARE_PARENT"));
}

TEST_F(ContainerPlanTest, MalformedParametersAreNamed) {
  for (const auto& [key, value] :
       std::vector<std::pair<std::string, std::string>>{
           {"env", "A"},
           {"ulimit", "nofile=2:1"},
           {"ulimit", "files=1"},
           {"shm-size", "lots"},
           {"volume", "named:/a"},
           {"volume", "/a:/b:rshared"},
           {"dns", "1.2.3.4\noptions x"},
           {"add-host", "a b:1.2.3.4"},
           {"cap-add", "FLY"},
           {"device", "/dev/a:x"},
           {"pid", "container:a"},
           {"security-opt", "seccomp=/file"},
           {"rm", "false"},
           {"memory", "1g"},
           {"", ""}}) {
    launch_.config.container.clear_docker();
    AddParameter(key, value);
    EXPECT_THAT(Error(), HasSubstr("parameter '" + key + "'")) << value;
  }
}

TEST_F(ContainerPlanTest, MountsComeAfterTheMountsAboveThem) {
  launch_.isolation.mounts = {{"/a", "/sandbox/in"}, {"/b", "/mnt"}};
  AddParameter("shm-size", "1.5g");
  const std::string config = OciConfig(Plan()->oci);
  EXPECT_LT(config.find(R"("/mnt")"),
            config.find(R"("/mnt/mesos/sandbox","type")"));
  EXPECT_LT(config.find(R"("/mnt/mesos/sandbox","type")"),
            config.find("/mnt/mesos/sandbox/in"));
  EXPECT_THAT(config, HasSubstr("size=1610612736"));
}

TEST(ImageUser, ResolvesNamesAndNumbers) {
  const AccountFiles files{"broken\napp:x:10:11::/home/app:/bin/sh\r\n",
                           "ops:x:20:other,app\n"};
  const io::UserIds app = ResolveImageUser("app", files).value();
  EXPECT_EQ(std::pair(app.uid, app.gid), std::pair(10u, 11u));
  EXPECT_THAT(app.groups, ElementsAre(20));
  EXPECT_EQ(ResolveImageUser("10", files)->home, "/home/app");
  EXPECT_EQ(ResolveImageUser("77:ops", files)->gid, 20u);
  EXPECT_EQ(ResolveImageUser("", {})->uid, 0u);
  for (const char* user : {"nemo", "app:nemo", "-1", "4294967296"}) {
    EXPECT_FALSE(ResolveImageUser(user, files).ok()) << user;
  }
}

TEST(Seccomp, TheDefaultProfileOmitsAnAbiThatTheKernelLacks) {
  const char* profile = R"({"defaultAction": "SCMP_ACT_ERRNO", "archMap": [
      {"architecture": "SCMP_ARCH_X86_64",
       "subArchitectures": ["SCMP_ARCH_X86", "SCMP_ARCH_X32"]}]})";
  const auto convert = [&](bool lacks_x32, bool is_default) {
    return ConvertSeccompProfileFor(
               profile, {.architecture = "amd64", .lacks_x32 = lacks_x32}, 0,
               is_default)
        .value();
  };
  EXPECT_THAT(convert(true, true), HasSubstr(R"(_X86_64","SCMP_ARCH_X86"])"));
  EXPECT_THAT(convert(false, true), HasSubstr("X32"));
  EXPECT_THAT(convert(true, false), HasSubstr("X32"));
}

TEST(Seccomp, KeepsTheRulesThatApply) {
  const char* profile = R"({"defaultAction": "SCMP_ACT_ERRNO", "syscalls": [
      {"name": "always", "args": [{"value": 18446744073709551615}]},
      {"names": ["arm"], "includes": {"arches": ["arm64"]}},
      {"names": ["admin"], "includes": {"caps": ["CAP_SYS_ADMIN"]}},
      {"names": ["plain"], "excludes": {"caps": ["CAP_SYS_ADMIN"]}}]})";
  const auto names = [&](const char* architecture, uint64_t capabilities) {
    const json::Value converted =
        json::Parse(
            ConvertSeccompProfile(profile, architecture, capabilities).value())
            .value();
    std::vector<std::string> result;
    for (const json::Value& rule : converted["syscalls"].items()) {
      result.emplace_back(rule["names"].items().at(0).AsString());
    }
    return result;
  };
  EXPECT_THAT(names("amd64", 0), ElementsAre("always", "plain"));
  EXPECT_THAT(names("arm64", kSysAdmin), ElementsAre("always", "arm", "admin"));
  EXPECT_THAT(*ConvertSeccompProfile(profile, "amd64", 0),
              HasSubstr("18446744073709551615"));
  EXPECT_FALSE(ConvertSeccompProfile("{}", "amd64", 0).ok());
}

}  // namespace
}  // namespace quorate::agent
