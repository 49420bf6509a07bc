// The commit from which a packaged program was built.
//
// Bazel leaves an empty ELF section, `.quorate_git_sha`, in each program, and
// `./dev package` fills it in. A new commit therefore neither compiles nor
// links anything, and cached test results stay valid.

#ifndef QUORATE_CORE_BASE_BUILD_GIT_SHA_H_
#define QUORATE_CORE_BASE_BUILD_GIT_SHA_H_

#include <string>

namespace quorate {

// The full hash, followed by "-dirty" if the tree had uncommitted changes.
// Empty in a program that is not from a package; omit the field then.
std::string GitSha();

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_BUILD_GIT_SHA_H_
