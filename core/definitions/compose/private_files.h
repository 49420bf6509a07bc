// Stores the values of secrets, and finds the mounted files that are secrets
// although the project does not declare them. An upload is not encrypted, and
// any user with the right to read its service can fetch it.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_PRIVATE_FILES_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_PRIVATE_FILES_H_

#include <functional>
#include <string>
#include <vector>

#include "core/definitions/compose/app.h"

namespace quorate::cli::compose {

// Returns the name under which the command will store the project's secret
// `key`. `read` is called only for the first use of that key.
std::string StoreSecret(const Context& context, const Field& origin,
                        const std::string& key,
                        const std::function<std::string()>& read);

// The mounts of secrets that stand for the private files of the upload `mount`:
// private keys, and other data that not everyone may read. One with the target
// of `mount` replaces the upload, and the others cover a file in it.
std::vector<Mount> SecretsInUpload(const Context& context, const Field& mount,
                                   bool is_writable_file,
                                   const Mount::FileAccess& access);

// Lets `app` use the secret of a mount that SecretsInUpload has returned.
void UseSecretOf(const Context& context, const Mount& mount, App& app);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_PRIVATE_FILES_H_
