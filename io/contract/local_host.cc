#include "io/contract/local_host.h"

#include <algorithm>
#include <optional>

namespace quorate::io::contract {
namespace {

#define EXPECT_OK(status) EXPECT_EQ((status), absl::OkStatus())

FileInfo InfoOf(LocalHost& host, const std::string& path) {
  return host.disk().Stat(path).value_or(FileInfo());
}

TEST_P(LocalHostContract, VariablesAreSetAndRemoved) {
  GetParam()([](const HostUnderTest& on) {
    on.host.SetVariable("CONTRACT", "");
    EXPECT_EQ(on.host.Variable("CONTRACT"), "");
    on.host.SetVariable("CONTRACT", "a=b");
    EXPECT_EQ(on.host.Variables()["CONTRACT"], "a=b");
    on.host.SetVariable("CONTRACT", std::nullopt);
    EXPECT_EQ(on.host.Variable("CONTRACT"), std::nullopt);
  });
}

TEST_P(LocalHostContract, APathBecomesAbsolute) {
  GetParam()([](const HostUnderTest& on) {
    const auto absolute = [&on](const std::string& path) {
      return on.host.AbsolutePath(path).value_or("error");
    };
    EXPECT_EQ(absolute("/a//b/./../c/"), "/a/c");
    EXPECT_EQ(absolute("/../.."), "/");
    EXPECT_EQ(absolute("a/.."), on.host.WorkingDirectory().value());
  });
}

TEST_P(LocalHostContract, ALinkExistsOnlyWithItsTarget) {
  GetParam()([](const HostUnderTest& on) {
    const std::string file = on.directory + "/file";
    const std::string link = on.directory + "/link";
    EXPECT_OK(on.host.disk().Symlink(file, link));
    EXPECT_FALSE(on.host.Exists(link));
    EXPECT_TRUE(absl::IsNotFound(on.host.ReadFile(link).status()));
    EXPECT_FALSE(on.host.AreOnOneDisk(on.directory, file));
    EXPECT_OK(on.host.WriteFile(file, "text", 0600));
    EXPECT_TRUE(on.host.Exists(link));
    EXPECT_EQ(on.host.ReadFile(link).value_or("error"), "text");
    EXPECT_TRUE(on.host.AreOnOneDisk(on.directory, file));
  });
}

TEST_P(LocalHostContract, TheMaskAppliesOnlyWhereNoModeIsGiven) {
  GetParam()([](const HostUnderTest& on) {
    const uint32_t former = on.host.SetFileMask(077);
    EXPECT_OK(on.host.WriteFile(on.directory + "/given", "", 0644));
    EXPECT_OK(on.host.disk().WriteFileDurably(on.directory + "/masked", ""));
    EXPECT_EQ(on.host.SetFileMask(former), 077U);
    EXPECT_EQ(InfoOf(on.host, on.directory + "/given").mode, 0644U);
    EXPECT_EQ(InfoOf(on.host, on.directory + "/masked").mode, 0600U);
  });
}

TEST_P(LocalHostContract, AWriteSetsTheModeAndAReplacementKeepsIt) {
  GetParam()([](const HostUnderTest& on) {
    const std::string path = on.directory + "/file";
    EXPECT_OK(on.host.ReplaceFile(path, "the first", 0640));
    EXPECT_OK(on.host.ReplaceFile(path, "second", 0644));
    EXPECT_EQ(on.host.ReadFile(path).value_or("error"), "second");
    EXPECT_EQ(InfoOf(on.host, path).mode, 0640U);
    EXPECT_OK(on.host.WriteFile(path, "third", 0600));
    EXPECT_EQ(on.host.ReadFile(path).value_or("error"), "third");
    EXPECT_EQ(InfoOf(on.host, path).mode, 0600U);
    EXPECT_EQ(on.host.disk().List(on.directory).value().size(), 1U);
  });
}

TEST_P(LocalHostContract, CreatingAFileReplacesNone) {
  GetParam()([](const HostUnderTest& on) {
    const std::string path = on.directory + "/file";
    EXPECT_OK(on.host.CreateFile(path, "first", 0640));
    EXPECT_TRUE(absl::IsAlreadyExists(on.host.CreateFile(path, "new", 0600)));
    EXPECT_EQ(on.host.ReadFile(path).value_or("error"), "first");
    EXPECT_EQ(InfoOf(on.host, path).mode, 0640U);
    EXPECT_EQ(on.host.disk().List(on.directory).value().size(), 1U);
  });
}

TEST_P(LocalHostContract, OwnersAndModesAreSet) {
  GetParam()([](const HostUnderTest& on) {
    const FileInfo own = InfoOf(on.host, on.directory);
    EXPECT_OK(on.host.SetOwnerOfTree(on.directory, own.user, own.group));
    EXPECT_OK(on.host.SetGroup(on.directory, own.group));
    EXPECT_OK(on.host.SetMode(on.directory, 02750));
    EXPECT_EQ(InfoOf(on.host, on.directory).mode, 02750U);
    EXPECT_EQ(InfoOf(on.host, on.directory).user, own.user);
    EXPECT_TRUE(absl::IsNotFound(on.host.SetGroup(on.directory, "no-group")));
    EXPECT_TRUE(absl::IsNotFound(on.host.SetMode(on.directory + "/no", 0600)));
    EXPECT_OK(on.host.DetachMounts(on.directory));
  });
}

TEST_P(LocalHostContract, APortIsHeldUntilItIsLetGo) {
  GetParam()([](const HostUnderTest& on) {
    EXPECT_EQ(on.host.SourceAddress({"127.0.0.1", 1}).value_or(""),
              "127.0.0.1");
    const auto addresses = on.host.Addresses().value();
    EXPECT_EQ(std::ranges::count(addresses, "127.0.0.1", &InterfaceAddress::ip),
              1);
    // Other tests may have some of these ports.
    Endpoint at = {"127.0.0.1", 20000};
    auto held = on.host.HoldPort(at, /*is_tcp=*/true);
    while (!held.ok() && ++at.port < 21000) held = on.host.HoldPort(at, true);
    ASSERT_TRUE(held.ok());
    EXPECT_FALSE(on.host.HoldPort(at, true).ok());
    held->reset();
    EXPECT_OK(on.host.HoldPort(at, true).status());
  });
}

TEST_P(LocalHostContract, ProgramsGetTheirWordsAndReportTheirEnd) {
  GetParam()([](const HostUnderTest& on) {
    Programs& programs = on.host.programs();
    const std::string echo = programs.Find("echo").value_or("");
    EXPECT_TRUE(echo.starts_with('/'));
    const Programs::Result said = programs.Run({{echo, "a  b", "$HOME;"}});
    EXPECT_OK(said.status);
    EXPECT_EQ(said.output, "a  b $HOME;\n");
    EXPECT_FALSE(programs.Run({{"false"}}).status.ok());
    EXPECT_TRUE(absl::IsNotFound(programs.Find("no-program").status()));
    EXPECT_TRUE(absl::IsNotFound(programs.Run({{"no-program"}}).status));
  });
}

bool Runs(const HostUnderTest& on) {
  return on.host.units().States({on.unit}).value().at(0).is_running;
}

TEST_P(UnitsContract, EachNameHasAState) {
  GetParam()([](const HostUnderTest& on) {
    Units& units = on.host.units();
    ASSERT_TRUE(units.IsAvailable());
    const auto states = units.States({"no-unit", on.unit}).value();
    ASSERT_EQ(states.size(), 2U);
    EXPECT_FALSE(states[0].is_installed || states[0].is_running);
    EXPECT_TRUE(states[1].is_installed && !states[1].is_running);
    EXPECT_FALSE(units.Start({"no-unit"}).ok());
    EXPECT_FALSE(units.Enable({"no-unit"}).ok());
    EXPECT_OK(units.Journal(on.unit).status());
  });
}

TEST_P(UnitsContract, EachChangeMayBeRepeated) {
  GetParam()([](const HostUnderTest& on) {
    for (const auto change :
         {&Units::Enable, &Units::Start, &Units::Disable, &Units::Stop}) {
      for (int i = 0; i < 2; ++i) {
        EXPECT_OK((on.host.units().*change)({on.unit}));
        EXPECT_EQ(Runs(on),
                  change == &Units::Start || change == &Units::Disable);
      }
    }
  });
}

TEST_P(UnitsContract, OnlyAnEnabledUnitIsWantedAtBoot) {
  GetParam()([](const HostUnderTest& on) {
    const auto is_wanted = [&on] {
      return on.host.disk()
          .Stat("/etc/systemd/system/multi-user.target.wants/" + on.unit +
                ".service")
          .ok();
    };
    EXPECT_OK(on.host.units().Start({on.unit}));
    EXPECT_FALSE(is_wanted());
    EXPECT_OK(on.host.units().Enable({on.unit}));
    EXPECT_OK(on.host.units().Stop({on.unit}));
    EXPECT_TRUE(is_wanted());
    EXPECT_OK(on.host.units().Disable({on.unit}));
    EXPECT_FALSE(is_wanted());
  });
}

}  // namespace
}  // namespace quorate::io::contract
