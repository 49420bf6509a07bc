#include "core/marathon/volumes/repository.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::marathon {
namespace {

using Ids = std::vector<std::string>;

// Backup 1 is from release 3.1, and 3 was interrupted while it was tagged.
constexpr char kSnapshots[] =
    "snapshot a live series=/s,backup=1,volume=x,complete\n"
    "snapshot b warm-up series=/s,backup=2,volume=x,volumes=1\n"
    "snapshot c stopped series=/s,backup=2,volume=x,volumes=1,complete\n"
    "snapshot d paused series=/s,backup=3,volume=x,volumes=2,complete\n"
    "snapshot e paused series=/s,backup=3,volume=y,volumes=2\n"
    "snapshot f paused series=/other,backup=4,volume=x,complete\n"
    "snapshot g laptop manual\n";

Repository Listing(absl::string_view lines, absl::string_view warning = "") {
  return Repository::Parse(
             absl::StrCat("listing\n", lines, "listed ", warning, "\n"))
      .value();
}

TEST(Repository, OnlyABackupWithAllItsVolumesCounts) {
  const Repository all = Listing(kSnapshots);
  EXPECT_EQ(all.Find("latest", "/s")->snapshots.at("x"), "c");
  EXPECT_TRUE(absl::IsNotFound(all.Find("3", "/s").status()));
  EXPECT_TRUE(all.Find("1", "/s")->torn);
  EXPECT_FALSE(all.Find("4", "/s")->torn);
  EXPECT_FALSE(Repository::Parse(kSnapshots).ok());
}

TEST(Repository, RetentionKeepsTheNewBackupAndOtherSeries) {
  const Repository all = Listing(kSnapshots);
  const auto forgotten = [&](const char* made, int keep) {
    return all.Retain(*all.Find(made, "/s"), keep).forgotten_snapshots;
  };
  EXPECT_EQ(forgotten("2", 0), (Ids{"b", "d", "e"}));
  EXPECT_EQ(forgotten("2", 1), (Ids{"a", "b", "d", "e"}));
  // Backup 1 is torn, so the whole backup 2 stays beside it.
  EXPECT_EQ(forgotten("1", 1), (Ids{"b", "d", "e"}));
}

TEST(Repository, ACopyDisownsWhatAnotherWritesAfterItHasBegun) {
  constexpr char kCopies[] =
      "snapshot a paused series=/s,backup=1,cluster=c,complete\n"
      "snapshot b paused series=/s,backup=2,cluster=c,copy=7,complete\n"
      "snapshot c paused series=/s,backup=3,cluster=c,complete\nlisted\n";
  records::BackupOwner owner;
  owner.set_cluster("c");
  const auto seen = [&] { return Repository::Parse(kCopies, owner).value(); };
  for (const char* copy : {"", "7"}) {
    owner.set_copy(copy);
    EXPECT_TRUE(seen().RivalsIn("/s").one_runs) << copy;
  }
  EXPECT_EQ(seen().Find("latest", "/s")->id, "2");
  // A leader of 3.4 has made the last one.
  owner.add_own("3");
  EXPECT_FALSE(seen().RivalsIn("/s").one_runs);
  EXPECT_EQ(seen().Find("latest", "/s")->id, "3");
  // A cluster that has just been restored may continue either.
  owner.set_copy("8");
  EXPECT_TRUE(absl::IsFailedPrecondition(seen().Find("latest", "/s").status()));
  EXPECT_TRUE(seen().Find("3", "/s")->is_own);
}

TEST(Repository, ABackupFromAWrongClockIsNotTheLatestForGood) {
  const Repository all = Listing(
      "snapshot a paused series=/s,backup=19700102T000000Z-1,complete\n"
      "snapshot b paused series=/s,backup=19700101T000000Z-2,complete,"
      "order=86401\n"
      "snapshot c paused series=/s,backup=19700101T000100Z-3,complete,"
      "order=86402,order=5\n");
  EXPECT_EQ(all.LastOrder("/s"), 86402);
  const StoredBackup latest = all.Find("latest", "/s").value();
  EXPECT_EQ(latest.id, "19700101T000100Z-3");
  EXPECT_EQ(all.Retain(latest, 2).forgotten_snapshots, Ids{"a"});
}

TEST(Repository, ABackupDisplacesOnlyItsOwnKind) {
  for (const char* kind : {"doubtful", "extra", "origin=3"}) {
    const Repository all = Listing(absl::StrCat(
        "snapshot a paused series=/s,backup=1,complete\n"
        "snapshot b paused series=/s,backup=2,complete\n"
        "snapshot c paused series=/s,backup=3,complete,",
        kind, "\nsnapshot d paused series=/s,backup=4,complete,", kind, "\n"));
    const auto selection = all.Retain(*all.Find("4", "/s"), 1);
    EXPECT_EQ(selection.forgotten_snapshots, Ids{"c"}) << kind;
    EXPECT_EQ(selection.kept_backups, (Ids{"1", "2", "4"})) << kind;
    EXPECT_EQ(all.Retain(*all.Find("2", "/s"), 1).forgotten_snapshots, Ids{"a"})
        << kind;
  }
}

TEST(Repository, AnUntimelyBackupTakesNoGoodOnesPlace) {
  const std::string earlier =
      "snapshot a paused series=/s,backup=1,complete\n"
      "snapshot b paused series=/s,backup=2,complete,untimely\n"
      "snapshot c paused series=/s,backup=3,complete,untimely\n";
  const auto forgotten = [&](const char* tags, int keep) {
    const Repository all = Listing(absl::StrCat(
        earlier, "snapshot d paused series=/s,backup=4,", tags, "\n"));
    return all.Retain(*all.Find("4", "/s"), keep).forgotten_snapshots;
  };
  EXPECT_EQ(forgotten("complete,untimely", 2), Ids{"b"});
  EXPECT_EQ(forgotten("complete", 2), Ids{});
  EXPECT_EQ(forgotten("complete", 1), (Ids{"a", "b", "c"}));
}

TEST(Repository, ATornBackupDisplacesAWholeOneOnlyOnRequest) {
  const Repository all = Listing(
      "snapshot a paused series=/s,backup=1,complete\n"
      "snapshot b live series=/s,backup=2,complete\n"
      "snapshot c live series=/s,backup=3,complete\n");
  StoredBackup made = all.Find("3", "/s").value();
  EXPECT_EQ(all.Retain(made, 1).forgotten_snapshots, Ids{"b"});
  made.live = true;
  EXPECT_EQ(all.Retain(made, 1).forgotten_snapshots, (Ids{"a", "b"}));
}

TEST(Repository, TheLatestIsDoubtfulOnlyIfAllAre) {
  const Repository all = Listing(
      "snapshot a paused series=/s,backup=1,complete\n"
      "snapshot b paused series=/s,backup=2,complete,doubtful\n"
      "snapshot c paused series=/t,backup=3,complete,doubtful\n"
      "snapshot d paused series=/t,backup=4,complete,doubtful\n");
  EXPECT_EQ(all.Find("latest", "/s")->id, "1");
  EXPECT_EQ(all.Find("latest", "/t")->id, "4");
  EXPECT_EQ(all.DoubtfulAfter({.series = "/s", .order = -1}), "2");
  EXPECT_EQ(all.DoubtfulAfter(*all.Find("latest", "/t")), "");
}

// The cluster "lost" has made 1 with an earlier release, and 2. It never
// finished b and d. The cluster "new" has made another 2, and 4.
Repository SharedListing(const records::BackupOwner& owner) {
  return Repository::Parse(
             "listing\n"
             "snapshot a paused series=/s,backup=1,complete,origin=1\n"
             "snapshot b paused series=/s,backup=0\n"
             "snapshot c paused "
             "series=/s,backup=2,cluster=lost,complete,origin=1\n"
             "snapshot d paused series=/s,backup=3,cluster=lost\n"
             "snapshot e paused "
             "series=/s,backup=2,cluster=new,complete,origin=1\n"
             "snapshot f paused "
             "series=/s,backup=4,cluster=new,complete,origin=1\n"
             "listed\n",
             owner)
      .value();
}

TEST(Repository, AClusterPrefersAndRemovesOnlyItsOwnBackups) {
  records::BackupOwner owner;
  const auto forgotten = [&] {
    const Repository all = SharedListing(owner);
    return all.Retain(*all.Find("latest", "/s"), 1).forgotten_snapshots;
  };
  owner.set_cluster("new");
  EXPECT_EQ(forgotten(), Ids{"e"});
  owner.set_origin("1");
  owner.add_foreign("1");
  EXPECT_EQ(forgotten(), Ids{"e"});

  owner.set_cluster("lost");
  owner.clear_foreign();
  EXPECT_EQ(SharedListing(owner).Find("latest", "/s")->snapshots.at(""), "c");
  EXPECT_EQ(SharedListing(owner).LatestOfOthers("/s").at(0).id, "4");
  EXPECT_EQ(forgotten(), (Ids{"a", "b", "d"}));
  owner.clear_origin();
  owner.add_own("1");
  EXPECT_EQ(forgotten(), (Ids{"a", "b", "d"}));

  owner.Clear();
  owner.set_cluster("third");
  EXPECT_EQ(SharedListing(owner).Find("latest", "/s")->id, "4");
}

TEST(Repository, TheLatestMayLackEarlierData) {
  const struct {
    const char *latest, *tags, *expected;
  } cases[] = {
      {"0103", "cluster=c,origin=1", "none"},
      {"0103", "cluster=c,origin=1,empty", "wanted"},
      {"0109", "cluster=c,origin=19700103T000000Z-2-emptied", "wanted"},
      {"0110", "cluster=c,origin=19700103T000000Z-2-emptied", "given up"},
      {"0103", "cluster=c,origin=19700103T000000Z-2", "given up"},
      {"0103", "cluster=new,origin=19700103T000000Z-2", "wanted"},
      {"0110", "cluster=new,origin=19700103T000000Z-2", "none"},
      {"0101", "cluster=new,origin=19700101T000000Z-2", "none"}};
  for (const auto& [day, tags, expected] : cases) {
    records::BackupOwner owner;
    owner.set_cluster(absl::StrContains(tags, "=new") ? "new" : "c");
    const auto all = Repository::Parse(
        absl::StrCat("snapshot a paused series=/s,complete,cluster=c,origin=1,"
                     "backup=19700102T000000Z-1\n"
                     "snapshot b paused series=/s,complete,backup=1970",
                     day, "T000000Z-2,", tags, "\nlisted\n"),
        owner);
    const auto earlier = all->DataBefore(all->Find("latest", "/s").value());
    EXPECT_STREQ(!earlier                 ? "none"
                 : earlier->may_be_wanted ? "wanted"
                                          : "given up",
                 expected)
        << day << " " << tags;
  }
}

TEST(Repository, AnUnreadableSnapshotMayBeAnyOne) {
  const Repository all = Listing(kSnapshots, "could not load snapshot h");
  EXPECT_TRUE(absl::IsDataLoss(all.Find("latest", "/s").status()));
  EXPECT_EQ(all.Retain(*all.Find("2", "/s"), 0).forgotten_snapshots,
            (Ids{"b", "e"}));
}

TEST(Repository, ALockStaysWhileItsHolderMayRun) {
  EXPECT_FALSE(Listing("lock 1 volume-task-S1\n").LiveLock({"S2"}));
  EXPECT_TRUE(Listing("lock 1 volume-task-S1\n").LiveLock({"S1"}));
  EXPECT_TRUE(Listing("lock 599 laptop\n").LiveLock({}));
  EXPECT_FALSE(Listing("lock 600 laptop\n").LiveLock({}));
}

TEST(Repository, ChecksTakeTurns) {
  EXPECT_EQ(CheckedPart(5, 1000), "1/1");
  EXPECT_EQ(CheckedPart(3, 600 << 20), "4/4");
  EXPECT_EQ(CheckedPart(4, 600 << 20), "1/4");
  EXPECT_EQ(CheckedPart(0, int64_t{1} << 50), "1/256");
}

TEST(Repository, AnIdHasItsTime) {
  EXPECT_EQ(TimeOfBackup("19700102T000003Z-7"), 86403);
  EXPECT_EQ(TimeOfBackup(""), std::nullopt);
}

TEST(Repository, ExitCodesNeedNoText) {
  EXPECT_TRUE(absl::IsNotFound(ResticError(10, "")));
  EXPECT_TRUE(absl::IsUnavailable(ResticError(11, "")));
  EXPECT_TRUE(absl::IsPermissionDenied(ResticError(12, "")));
}

TEST(Repository, ErrorsLoseTheirPasswords) {
  EXPECT_EQ(WithoutPasswords(R"(parse "http://bk:se/c@t@h/b": port ":se")", ""),
            R"(parse "http://bk:***@h/b": port ":***")");
  EXPECT_EQ(WithoutPasswords("at bk:a b@h", "s3:http://bk:a b@h/b"),
            "at bk:***@h");
  EXPECT_EQ(WithoutPasswords("http://h:80/b", ""), "http://h:80/b");
}

}  // namespace
}  // namespace quorate::marathon
