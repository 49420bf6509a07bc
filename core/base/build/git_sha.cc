#include "core/base/build/git_sha.h"

namespace quorate {
namespace {

// Volatile, because the content changes after linking.
// prod/packaging/deb/programs.py must know the name and the size.
[[gnu::section(".quorate_git_sha")]] volatile char git_sha[80] = {};

}  // namespace

std::string GitSha() {
  std::string text;
  for (const volatile char& stored : git_sha) {
    const char character = stored;
    if (character == '\0') break;
    text += character;
  }
  return text;
}

}  // namespace quorate
