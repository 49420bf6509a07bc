#include "core/coordination/store/backup_file.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"

namespace quorate::store {
namespace {

State Example() {
  return {{"", "empty key"},
          {"apps/a", ""},
          {std::string("\0\xff\n", 3), std::string(300, '\n')}};
}

TEST(BackupFile, KeepsEveryByte) {
  for (const State& state : {State(), Example()}) {
    EXPECT_EQ(DecodeBackup("Cron", EncodeBackup("Cron", state)).value(), state);
  }
}

TEST(BackupFile, RejectsEveryTruncationAndEveryFlippedBit) {
  const std::string good = EncodeBackup("Cron", Example());
  for (size_t i = 0; i < good.size(); ++i) {
    EXPECT_FALSE(DecodeBackup("Cron", good.substr(0, i)).ok()) << i;
    for (int bit = 0; bit < 8; ++bit) {
      std::string bad = good;
      bad[i] = static_cast<char>(bad[i] ^ (1 << bit));
      EXPECT_FALSE(DecodeBackup("Cron", bad).ok()) << i << " " << bit;
    }
  }
}

TEST(BackupFile, SaysWhatElseAFileIs) {
  const std::string good = EncodeBackup("Cron", Example());
  EXPECT_EQ(DecodeBackup("Marathon", good).status().message(),
            "this is a backup of Cron, not of Marathon");
  EXPECT_TRUE(absl::IsInvalidArgument(DecodeBackup("Cron", "{}").status()));
  const std::string newer =
      absl::StrReplaceAll(good, {{"backup 1\n", "backup 2\n"}});
  EXPECT_TRUE(absl::StrContains(DecodeBackup("Cron", newer).status().message(),
                                "format version 2"));
}

}  // namespace
}  // namespace quorate::store
