#include "prod/cmd/mesos/follow/checkout.h"

#include <filesystem>

#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

namespace fs = std::filesystem;

namespace {

bool IsLfsPointer(const fs::path& file) {
  std::error_code error;
  return fs::file_size(file, error) < 1024 &&
         ReadSmallFile(file).value_or("").starts_with(
             "version https://git-lfs.github.com/spec/");
}

}  // namespace

// Git has no other empty directories.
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

absl::StatusOr<std::map<std::string, std::string>> UnfetchedPaths(
    const std::string& tree) {
  std::map<std::string, std::string> paths;
  ASSIGN_OR_RETURN(const auto submodules, EmptySubmodules(tree));
  for (const std::string& path : submodules)
    paths[tree + "/" + path] =
        "an empty submodule, because access is denied, or .gitmodules omits it "
        "or says 'update = none'";
  std::error_code error;
  for (fs::recursive_directory_iterator each(tree, error), end;
       !error && each != end; each.increment(error)) {
    if (fs::is_regular_file(each->symlink_status(error)) &&
        IsLfsPointer(each->path()))
      paths[each->path()] = "only a pointer, because Git LFS is not fetched";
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
  for (fs::recursive_directory_iterator each(tree, error), end;
       !error && each != end; each.increment(error)) {
    const fs::path& file = each->path();
    const std::string name = file.lexically_relative(tree);
    if (file.filename() == ".git") {
      each.disable_recursion_pending();
      fs::remove(file, error);
    } else if (file == checkout.env_file) {
      checkout.notes =
          "note: the variables of 'mesos follow --env-file' replace the "
          "committed " +
          name + ", which only builds see\n";
    }
    if (error) break;
  }
  if (error) return ErrnoStatus(error.value(), "cannot read the checkout");
  return checkout;
}

}  // namespace quorate::prod
