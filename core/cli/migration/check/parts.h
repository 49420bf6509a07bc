// The parts of CheckExport. Internal to this package.

#ifndef QUORATE_CORE_CLI_MIGRATION_CHECK_PARTS_H_
#define QUORATE_CORE_CLI_MIGRATION_CHECK_PARTS_H_

#include "core/base/version.h"
#include "core/cli/migration/check/findings.h"
#include "core/cli/migration/file/export_file.h"
#include "core/cli/migration/rehearsal.h"
#include "core/definitions/catalog/catalog.h"
#include "core/protocol/client/cluster.h"

namespace quorate::migration {

inline bool IsFromQuorate(const Export& file) {
  return client::As<client::MasterState>(file.cluster).build_user == kBuildUser;
}

// Leaves the accepted definitions in `rehearsal`.
void CheckDefinitions(const Export& file, Rehearsal& rehearsal, Findings& out);
void CheckVolumes(const Export& file, const marathon::Catalog& accepted,
                  Findings& out);
void CheckFlags(const Export& file, const FlagJudge& judge, Findings& out);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_CHECK_PARTS_H_
