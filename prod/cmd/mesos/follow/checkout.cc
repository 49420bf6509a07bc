#include "prod/cmd/mesos/follow/checkout.h"

#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "prod/runtime/posix.h"

namespace quorate::prod {

namespace fs = std::filesystem;

namespace {

bool IsLfsPointer(const fs::path& file) {
  std::error_code error;
  return fs::file_size(file, error) < 1024 &&
         ReadSmallFile(file).value_or("").starts_with(
             "version https://git-lfs.github.com/spec/");
}

std::string WarningAbout(const char* subject,
                         const std::set<std::string>& paths) {
  constexpr size_t kMaxNamed = 20;
  if (paths.empty()) return "";
  std::string line = absl::StrCat("warning: ", subject);
  size_t named = 0;
  for (const std::string& path : paths) {
    if (named == kMaxNamed)
      return absl::StrCat(line, " and ", paths.size() - named, " more\n");
    absl::StrAppend(&line, named++ == 0 ? ": " : ", ", path);
  }
  return line + "\n";
}

}  // namespace

absl::StatusOr<std::vector<std::string>> EmptySubmodules(
    const std::string& tree) {
  std::vector<std::string> paths;
  std::error_code error;
  for (fs::recursive_directory_iterator each(tree, error), end;
       !error && each != end; each.increment(error)) {
    if (fs::is_directory(each->symlink_status(error)) &&
        fs::is_empty(each->path(), error))
      paths.push_back(each->path().lexically_relative(tree).string());
    if (error) break;
  }
  if (error) return ErrnoStatus(error.value(), "cannot read the checkout");
  return paths;
}

absl::StatusOr<Checkout> FinishCheckout(const std::string& tree,
                                        const std::string& path) {
  std::error_code error;
  const fs::path real = fs::canonical(tree + "/" + path, error);
  if (error || !(real.string() + "/").starts_with(tree + "/"))
    return absl::NotFoundError("the repository has no '" + path +
                               "'; correct the path");
  Checkout checkout = {
      .path = real,
      .env_file =
          (fs::is_directory(real, error) ? real : real.parent_path()) / ".env"};
  std::set<std::string> pointers;
  std::set<std::string> submodules;
  for (fs::recursive_directory_iterator each(tree, error), end;
       !error && each != end; each.increment(error)) {
    const fs::path& file = each->path();
    const std::string name = file.lexically_relative(tree);
    const fs::file_status status = each->symlink_status(error);
    if (file.filename() == ".git") {
      each.disable_recursion_pending();
      fs::remove(file, error);
    } else if (fs::is_directory(status)) {
      // Git has no other empty directories.
      if (fs::is_empty(file, error)) submodules.insert(name);
    } else if (file == checkout.env_file) {
      checkout.notes =
          "note: the variables of 'mesos follow --env-file' replace the "
          "committed " +
          name + ", which only builds see\n";
    } else if (fs::is_regular_file(status) && IsLfsPointer(file)) {
      pointers.insert(name);
    }
    if (error) break;
  }
  if (error) return ErrnoStatus(error.value(), "cannot read the checkout");
  absl::StrAppend(
      &checkout.notes,
      WarningAbout("Git LFS is not fetched, so these files are only pointers",
                   pointers),
      WarningAbout("these submodules are empty, because fetching failed, or "
                   ".gitmodules omits them or says 'update = none'",
                   submodules));
  return checkout;
}

}  // namespace quorate::prod
