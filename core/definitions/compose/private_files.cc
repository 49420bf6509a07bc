#include "core/definitions/compose/private_files.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

constexpr size_t kMaxStoredSecrets = 100;
constexpr size_t kMaxStoredSecretBytes = 512 << 10;
constexpr size_t kMaxSecretsInUpload = 32;

std::string StemOfSecret(const Context& context, const std::string& segment) {
  return absl::StrCat(context.group().substr(1), "/", segment, ".");
}

// Returns "" unless the translation has a secret with this stem.
std::string FindStoredSecret(const Context& context, const std::string& stem) {
  for (const auto& [name, value] : context.result.secrets) {
    if (name.substr(0, name.rfind('.') + 1) == stem) return name;
  }
  return "";
}

// Under a strict umask, a file's mode says nothing about its content.
bool HasStrictUmask(const Context& context) {
  const Project& project = context.project;
  return std::ranges::any_of(project.texts, [&](const auto& file) {
    const std::vector<Files::Access> own =
        context.files.AccessOf(AbsolutePath(project.directory, file.first));
    return !own.empty() && (own[0].mode & 004) == 0;
  });
}

enum class Privacy { kPublic, kPrivate, kKey };

// A program is no secret, since a host may not run it from its memory.
Privacy PrivacyOf(const Context& context, const Files::Access& file,
                  const std::string& path) {
  if (file.size == 0 || file.size > kMaxStoredSecretBytes)
    return Privacy::kPublic;
  const bool is_closed = (file.mode & 0104) == 0;
  // The upload reports a file that cannot be read.
  const std::string content = context.files.Read(path).value_or("");
  if (absl::StrContains(content, "PRIVATE KEY-----") &&
      content.starts_with("-----BEGIN"))
    return Privacy::kKey;
  return is_closed && (!HasStrictUmask(context) ||
                       absl::StrContains(content, "PRIVATE KEY-----"))
             ? Privacy::kPrivate
             : Privacy::kPublic;
}

}  // namespace

// The name changes with the value, so that a new value is an upgrade and a
// rollback finds the old one. The hash is slow, because others can see the
// name unless the masters replace it.
std::string StoreSecret(const Context& context, const Field& origin,
                        const std::string& key,
                        const std::function<std::string()>& read) {
  const std::string stem = StemOfSecret(context, UniqueSegment(key));
  if (std::string known = FindStoredSecret(context, stem); !known.empty())
    return known;
  auto& secrets = context.result.secrets;
  const std::string value = read();
  if (value.empty() || value.size() > kMaxStoredSecretBytes ||
      secrets.size() >= kMaxStoredSecrets) {
    origin.Refuse("a project may have 100 secrets, each of 1 byte to 512 KiB");
    return stem;
  }
  const auto& names = context.options.secret_names;
  const std::string name =
      names.contains(stem + value)
          ? names.at(stem + value)
          : stem + absl::BytesToHexString(
                       crypto::DeriveKeys(value, stem, /*iterations=*/65536)
                           .stored_key.substr(0, 4));
  return secrets.emplace(name, value).first->first;
}

std::vector<Mount> SecretsInUpload(const Context& context, const Field& mount,
                                   bool is_writable_file,
                                   const Mount::FileAccess& access) {
  const std::string source = mount["source"].Text();
  std::vector<Mount> secrets;
  for (const Files::Access& file : context.files.AccessOf(source)) {
    const std::string path = AbsolutePath(source, "./" + file.name);
    const Privacy privacy = PrivacyOf(context, file, path);
    if (privacy == Privacy::kPublic) continue;
    const std::string shown = RelativePath(context.project.directory, path);
    if (!context.options.cluster.stores_secrets ||
        (is_writable_file && privacy != Privacy::kKey)) {
      mount.Warn(absl::StrCat(
          shown, " is private, but is uploaded unencrypted; ",
          context.options.cluster.stores_secrets
              ? "add ':ro' to store it as a secret, or 'x-import: true'"
              : "secure the cluster, and give Marathon "
                "--enable_features=secrets"));
      break;
    }
    if (secrets.size() == kMaxSecretsInUpload) {
      mount.Refuse(
          "has more than 32 private files, each of which would be a secret; "
          "let everyone read the others, or add 'x-import: true'");
      break;
    }
    const std::string key = "file " + shown;
    StoreSecret(context, mount, key,
                [&] { return context.files.Read(path).value_or(""); });
    Mount::FileAccess own = access;
    own.mode =
        absl::StrCat("0", file.mode >> 6, file.mode >> 3 & 5, file.mode & 5);
    secrets.push_back({AbsolutePath(mount["target"].Text(), "./" + file.name),
                       /*read_only=*/true,
                       Mount::SecretFile{UniqueSegment(key), own}});
  }
  return secrets;
}

void UseSecretOf(const Context& context, const Mount& mount, App& app) {
  if (const auto* file = mount.As<Mount::SecretFile>())
    app.task.secrets[file->secret] =
        FindStoredSecret(context, StemOfSecret(context, file->secret));
}

}  // namespace quorate::cli::compose
