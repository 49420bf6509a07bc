#include "core/cli/commands/checkout_checks.h"

#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/definitions/compose/build_sources.h"
#include "core/definitions/compose/long_syntax.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/spec/id.h"

namespace quorate::cli::commands {
namespace {

// The local paths that the service mounts, also as configs and secrets.
std::set<std::string> MountedPathsOf(const compose::Project& project,
                                     const std::string& name) {
  const compose::Node& service = project.root["services"][name];
  std::set<std::string> paths;
  for (const compose::Node& mount : service["volumes"].items) {
    const std::string& path = mount["source"].text;
    if (mount[compose::kRelativeMark].is_text() ||
        marathon::IsWithin(path, project.directory))
      paths.insert(path);
  }
  for (const char* section : {"configs", "secrets"}) {
    for (const compose::Node& use : service[section].items)
      paths.insert(project.root[section][use["source"].text]["file"].text);
  }
  paths.erase("");
  return paths;
}

}  // namespace

void RequireFetchedInputs(Session& session, const compose::Project& project,
                          const compose::Translation& translation) {
  const auto unfetched = session.Check(session.shell().UnfetchedPaths());
  if (unfetched.empty()) return;
  const UserFiles& files = session.shell().files();
  const auto fail = [&](const std::string& user, const std::string& path,
                        const char* remedy) {
    session.Fail(Printable(absl::StrCat(
        user, " would get ", compose::RelativePath(project.directory, path),
        ", which is ", unfetched.at(path), "; ", remedy)));
  };
  for (const std::string& name : project.selected) {
    for (const std::string& given : MountedPathsOf(project, name)) {
      const std::string real = files.RealPrefix(given);
      const std::string mounted(real.empty() ? given
                                             : absl::StripSuffix(real, "/"));
      for (const auto& [path, kind] : unfetched) {
        if (marathon::IsWithin(path, mounted) ||
            marathon::IsWithin(mounted, path))
          fail("the service " + name, path,
               "commit its content, or do not mount it");
      }
    }
  }
  const auto sources = session.shell().NewBuildSources();
  if (sources == nullptr) return;
  for (const auto& [repository, build] : translation.builds) {
    for (const std::string& path : InputsOf(build, files, *sources)) {
      if (unfetched.contains(path))
        fail("the build of " + compose::BaseName(repository), path,
             "commit its content, or list it in .dockerignore");
    }
  }
}

void RequireCommitOnBranch(Session& session) {
  const absl::StatusOr<bool> is_wanted = session.shell().IsCommitOnBranch();
  if (!is_wanted.ok())
    session.Fail(Printable(absl::StrCat(
        "nothing was changed, because the Git server does not confirm that the "
        "commit is still on its branch: ",
        is_wanted.status().message())));
  if (!*is_wanted)
    session.Fail("nothing was changed, because the commit has left its branch");
}

}  // namespace quorate::cli::commands
