// Flags from variables and files as operators really write them.

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/flags/flags.h"

namespace quorate::flags {
namespace {

using Strings = std::vector<std::string>;
using Variables = std::map<std::string, std::string>;

constexpr char kBom[] = "\xEF\xBB\xBF";

struct Daemon {
  std::string name;
  std::string command;
  std::string secret;
  std::string labels;
  std::string dir;
  std::string list;
  bool quiet = false;
  uint32_t quorum = 1;
  FlagSet flags{{.name = "daemon", .environment_prefix = "D_"}};
  std::map<std::string, std::string> files;
  Variables cluster;

  Daemon() {
    flags.Add(&name, "name", "").FallbackVariable("LIB_NAME").FileAlias("zk");
    flags.Add(&command, "command", "").Verbatim().CommandLineOnly();
    flags.Add(&secret, "secret", "").Secret();
    flags.Add(&labels, "labels", "").JoinsDirectory();
    flags.Add(&dir, "dir", "").Path();
    flags.Add(&list, "list", "").FileName();
    flags.Add(&quiet, "quiet", "");
    flags.AddConfigFlags();
    flags.AddUnsupported({.name = "quorum", .reason = "hidden by the flag"});
    flags.Add(&quorum, "quorum", "");
    flags.AddUnsupported({.name = "authenticate",
                          .reason = "no auth",
                          .is_boolean = true,
                          .harmless = {"false"}});
    flags.AddUnsupported({.name = "acls", .reason = "no ACLs"});
    flags.AddUnsupported({.name = "sorter",
                          .action = Unsupported::kWarn,
                          .reason = "fixed",
                          .harmless = {"drf"}});
    flags.AddUnsupported({.name = "theirs",
                          .action = Unsupported::kOtherProgram,
                          .reason = "not ours"});
    flags.AddUnsupportedVariable({.name = "LIB_SSL", .reason = "no TLS"});
    flags.AddUnsupportedVariable(
        {.name = "LIB_*", .action = Unsupported::kWarn, .reason = "no lib"});
  }

  absl::StatusOr<Strings> List(const std::string& path) const {
    if (files.contains(path)) return absl::FailedPreconditionError("a file");
    std::set<std::string> names;
    for (const auto& [file, content] : files) {
      absl::string_view rest = file;
      if (absl::ConsumePrefix(&rest, path + "/")) {
        names.emplace(rest.substr(0, rest.find('/')));
      }
    }
    if (names.empty()) return absl::NotFoundError("missing");
    return Strings(names.begin(), names.end());
  }

  // The error, or else the warnings.
  std::string Load(Strings arguments, Variables environment = {}) {
    const absl::Status status = flags.Load(
        {.arguments = std::move(arguments),
         .environment = std::move(environment),
         .read_file =
             [&](const std::string& path) -> absl::StatusOr<std::string> {
           if (files.contains(path)) return files[path];
           return absl::NotFoundError("missing");
         },
         .list_directory = [&](const std::string& path) { return List(path); },
         .working_directory = "/cwd",
         .cluster = cluster,
         .presets = {"quorum=3"}});
    return status.ok() ? absl::StrJoin(flags.warnings(), "\n")
                       : "error: " + std::string(status.message());
  }
};

std::string LoadDirectory(std::map<std::string, std::string> files) {
  Daemon daemon;
  daemon.files = std::move(files);
  return daemon.Load({"--config_dir=/e"});
}

TEST(FlagSourcesTest, TheClusterYieldsToAllButAPreset) {
  Daemon d;
  d.cluster = {{"name", "c"}, {"labels", "c"}, {"quorum", "5"}, {"later", "c"}};
  d.files = {{"/e/name", "file"}, {"/e/quorum", "3"}};
  EXPECT_FALSE(d.Load({"--config_dir=/e"}, {{"D_LABELS", "variable"}})
                   .starts_with("error"));
  EXPECT_EQ(d.name, "file");
  EXPECT_EQ(d.labels, "variable");
  EXPECT_EQ(d.quorum, 5);
  EXPECT_EQ(d.flags.OriginOf("quorum"), kClusterOrigin);
  Daemon checked;
  checked.cluster = d.cluster;
  EXPECT_TRUE(checked.Load({"--check_config"}).starts_with("error"));
}

TEST(FlagSourcesTest, NamesAreNotCaseSensitive) {
  Daemon d;
  EXPECT_EQ(d.Load({"--Name=x", "--NO-Quiet"},
                   {{"D_quorum", "2"}, {"D_Quorum", "2"}, {"d_dir", "/no"}}),
            "");
  EXPECT_EQ(d.name, "x");
  EXPECT_EQ(d.quorum, 2);
  EXPECT_EQ(d.dir, "");
  EXPECT_EQ(Daemon().Load({}, {{"D_quorum", "2"}, {"D_QUORUM", "3"}}),
            "error: D_QUORUM and D_quorum are the same flag: set only one");
}

TEST(FlagSourcesTest, EverySourceGivesTheCleanValue) {
  for (const std::string& text :
       Strings{"v ", " v\r\n", "\nv\n \n", kBom + std::string("v\r"),
               "v\xC2\xA0", "\xE2\x80\x8Bv\t"}) {
    for (const Strings& arguments :
         {Strings{"--name=" + text}, Strings{"--name=file:///e/name "},
          Strings{"--config_dir=/e"}, Strings{}}) {
      Daemon d;
      d.files["/e/name"] = text;
      EXPECT_EQ(d.Load(arguments, {{"D_NAME", text}}), "");
      EXPECT_EQ(d.name, "v") << Printable(text);
    }
  }
}

TEST(FlagSourcesTest, InvisibleCharactersAreSpelledOut) {
  EXPECT_EQ(Daemon().Load({"--name=a\xE2\x80\x8Bz"}),
            "error: --name: the value contains the invisible character "
            "<U+200B> at byte 2; remove it");
  EXPECT_TRUE(absl::StrContains(Daemon().Load({"--name=a\x1Bz"}), "\\x1b"));
  EXPECT_TRUE(absl::StrContains(Daemon().Load({"--quorum=1\r\n2"}), "'1\\n2'"));
  EXPECT_EQ(LoadDirectory({{"/e/name", std::string("a\0b\0", 4)}}),
            "error: /e/name: the text is UTF-16 or contains NUL bytes; save it "
            "as UTF-8");
}

TEST(FlagSourcesTest, HarmlessFormsAreAccepted) {
  Daemon d;
  EXPECT_EQ(
      d.Load({"", "--command= a\x1B ", " --quorum=3"},
             {{"D_QUIET", ""}, {"D_VERSION", "1.11"}, {"D_COMMAND", "b"}}),
      "");
  EXPECT_TRUE(d.quiet);
  EXPECT_EQ(d.command, " a\x1B ");
  EXPECT_EQ(Daemon().Load({"--quiet=False"}), "");
}

TEST(FlagSourcesTest, PathsBecomeAbsolute) {
  Daemon d;
  EXPECT_EQ(d.Load({"--dir=./data", "--list=file:///etc/list"}), "");
  EXPECT_EQ(d.dir, "/cwd/data");
  EXPECT_EQ(d.list, "/etc/list");
  for (const char* flag : {"--dir=~/a", "--dir=\"/a\"", "--dir=/a\n/b"}) {
    EXPECT_TRUE(absl::StartsWith(Daemon().Load({flag}), "error: --dir: "));
  }
}

TEST(FlagSourcesTest, UnsupportedFlagsAreNeverDroppedSilently) {
  const std::string missing = " asks for something that is not in this release";
  EXPECT_EQ(Daemon().Load({"--authenticate"}),
            "error: --authenticate" + missing + ": no auth");
  EXPECT_EQ(Daemon().Load({}, {{"D_authenticate", ""}}),
            "error: D_authenticate" + missing + ": no auth");
  EXPECT_EQ(LoadDirectory({{"/e/acls", "{}"}}),
            "error: /e/acls" + missing + ": no ACLs");
  EXPECT_EQ(Daemon().Load({}, {{"LIB_SSL", "1"}}),
            "error: LIB_SSL" + missing + ": no TLS");
  EXPECT_EQ(Daemon().Load({"--no-authenticate", "--sorter=drf", "--acls="}),
            "");
  EXPECT_EQ(Daemon().Load({"--sorter=random"}), "--sorter is ignored: fixed");
  EXPECT_EQ(Daemon().Load({}, {{"LIB_X", "1"}, {"LIB_NAME", "n"}}),
            "LIB_X is ignored: no lib");
  EXPECT_EQ(Daemon().Load({}, {{"D_THEIRS", "1"}}),
            "D_THEIRS is ignored: not ours");
  EXPECT_EQ(Daemon().Load({"--theirs=1"}), "error: --theirs: not ours");
  EXPECT_FALSE(absl::StrContains(Daemon().flags.HelpText(), "acls"));
}

TEST(FlagSourcesTest, MisspeltNamesGetASuggestion) {
  EXPECT_EQ(Daemon().Load({}, {{"D_QOURUM", "2"}, {"D_HOME", "/"}}),
            "D_QOURUM is ignored: there is no such flag; did you mean "
            "D_QUORUM?");
  EXPECT_EQ(Daemon().Load({"--autenticate"}),
            "error: unknown flag --autenticate; did you mean --authenticate?");
}

TEST(FlagSourcesTest, PrecedenceAndOrigins) {
  Daemon d;
  d.files = {{"/a/quorum", "2"}, {"/b/quorum", "3"},  {"/a/dir", "/file"},
             {"/a/?quiet", ""},  {"/a/quorum~", "9"}, {"/s", "hunter2"}};
  EXPECT_EQ(d.Load({"--dir=/argument", "--check_config"},
                   {{"D_CONFIG_DIR", "/a:-/none:/b/"},
                    {"D_QUORUM", "4"},
                    {"D_SECRET", "file:///s"},
                    {"LIB_NAME", "n"}}),
            "/a/quorum is ignored: /b/quorum takes precedence\n"
            "D_QUORUM is ignored: /b/quorum takes precedence");
  EXPECT_TRUE(d.flags.check_requested());
  EXPECT_EQ(d.flags.Report(),
            "--command=  (default)\n"
            "--config_dir=/a:-/none:/b/  (D_CONFIG_DIR)\n"
            "--dir=/argument  (command line)\n"
            "--labels=  (default)\n"
            "--list=  (default)\n"
            "--name=n  (LIB_NAME)\n"
            "--quiet=true  (/a/?quiet)\n"
            "--quorum=3  (/b/quorum)\n"
            "--secret=****  (D_SECRET, file:///s)\n"
            "skipped /a/quorum~\n");
}

TEST(FlagSourcesTest, JoinsTheFilesOfASubdirectory) {
  Daemon d;
  d.files = {{"/zk", "url\n"},
             {"/e/labels/b", "2\r\n"},
             {"/e/labels/a", " 1\n"},
             {"/e/labels/.a.swp", "x"},
             {"/e/labels/c", "\n"}};
  EXPECT_EQ(d.Load({"--config_dir=/zk:/e"}),
            "/e/labels/c is ignored: it is empty");
  EXPECT_EQ(d.labels, "a:1;b:2");
  EXPECT_EQ(d.name, "url");
}

TEST(FlagSourcesTest, RefusesAmbiguousDirectories) {
  EXPECT_EQ(LoadDirectory({{"/e/?quiet", ""}, {"/e/quiet", "false"}}),
            "error: /e/?quiet and /e/quiet are the same flag: keep only one");
  EXPECT_EQ(LoadDirectory({{"/e/?quiet", "false\n"}}),
            "error: /e/?quiet contains 'false', but its name sets --quiet to "
            "true; empty or rename the file");
  EXPECT_EQ(LoadDirectory({{"/e/labels/a", "1;b:2"}}),
            "error: /e/labels/a must hold one value, on one line, without ';'");
  EXPECT_EQ(LoadDirectory({{"/e/config_dir", "/f"}}),
            "error: /e/config_dir: --config_dir cannot be set in a file");
  EXPECT_TRUE(absl::StrContains(LoadDirectory({{"/e/?quorum", ""}}),
                                "'?' is for boolean flags"));
  EXPECT_EQ(LoadDirectory({}), "error: --config_dir: cannot read /e: missing");
}

}  // namespace
}  // namespace quorate::flags
