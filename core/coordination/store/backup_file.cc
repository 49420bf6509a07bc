#include "core/coordination/store/backup_file.h"

#include <glog/logging.h>

#include <climits>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crc32c.h"
#include "core/coordination/store/journal.pb.h"
#include "core/coordination/store/replay.h"
#include "io/status_macros.h"

namespace quorate::store {
namespace {

constexpr absl::string_view kMagic = "quorate-framework-backup ";
constexpr size_t kChecksumDigits = 8;

std::string Checksum(absl::string_view bytes) {
  return absl::StrCat(absl::Hex(Crc32c(bytes), absl::kZeroPad8));
}

absl::Status Damaged() {
  return absl::DataLossError(
      "the backup is damaged or incomplete; use another copy");
}

}  // namespace

std::string EncodeBackup(absl::string_view framework, const State& state) {
  Batch batch;
  batch.set_framework(std::string(framework));
  uint64_t digest = 0;
  for (const auto& [key, value] : state) {
    Batch::Change* change = batch.add_changes();
    change->set_key(key);
    change->set_value(value);
    digest += EntryDigest(key, value);
  }
  batch.set_digest(digest);
  std::string bytes = absl::StrCat(kMagic, kFormat, "\n");
  CHECK(batch.AppendToString(&bytes)) << "a state of 2 GiB or more";
  bytes += Checksum(bytes);
  return bytes;
}

absl::StatusOr<State> DecodeBackup(absl::string_view framework,
                                   absl::string_view bytes) {
  absl::string_view rest = bytes;
  if (!absl::ConsumePrefix(&rest, kMagic)) {
    return absl::InvalidArgumentError(
        "this is not a file that the `backup` subcommand wrote");
  }
  const size_t newline = rest.find('\n');
  uint32_t format = 0;
  if (newline == absl::string_view::npos ||
      !absl::SimpleAtoi(rest.substr(0, newline), &format)) {
    return Damaged();
  }
  RETURN_IF_ERROR(CheckFormat(format));
  rest.remove_prefix(newline + 1);
  if (rest.size() < kChecksumDigits || rest.size() > INT_MAX) return Damaged();
  rest.remove_suffix(kChecksumDigits);
  const absl::string_view covered =
      bytes.substr(0, bytes.size() - kChecksumDigits);
  Batch batch;
  if (!absl::EndsWith(bytes, Checksum(covered)) ||
      !batch.ParseFromArray(rest.data(), static_cast<int>(rest.size()))) {
    return Damaged();
  }
  if (batch.framework() != framework) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this is a backup of ", batch.framework(), ", not of ", framework));
  }
  State state;
  for (Batch::Change& change : *batch.mutable_changes()) {
    state.emplace(std::move(*change.mutable_key()),
                  std::move(*change.mutable_value()));
  }
  return state;
}

}  // namespace quorate::store
