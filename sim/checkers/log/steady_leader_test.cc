#include "sim/checkers/log/steady_leader.h"

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/log.pb.h"
#include "gtest/gtest.h"
#include "sim/world/coordination.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

// "m0" leads three members in round 1, and has been backed by both others for
// half a minute.
class ScriptedTerm {
 public:
  ScriptedTerm() {
    for (int i = 0; i < 3; ++i) {
      hosts_.emplace_back(world, network, Id(i),
                          absl::StrCat("10.0.0.", i + 1));
      Start(i);
    }
    checker.Configured(1, {Id(0), Id(1), Id(2)});
    Stand(0, 1);
    Beat(30s, {1, 2});
  }

  Host& host(int i) { return hosts_[i]; }
  Process& process(int i) { return *host(i).processes().back(); }
  void Start(int i) {
    host(i).Start(Id(i), [](auto&) { return std::make_unique<Program>(); });
  }
  void Cut(int i) { network.Cut(host(0).ip(), host(i).ip()); }

  void Stand(int i, uint64_t round) {
    log::LogMessage message;
    message.mutable_promise()->mutable_ballot()->set_round(round);
    message.mutable_promise()->mutable_ballot()->set_member(Id(i));
    Send(i, message);
  }

  // It asks for round 2, and the other one says yes.
  void Encourage(int i, int other) {
    log::LogMessage message;
    message.mutable_pre_vote()->set_round(2);
    Send(i, message);
    message.set_to(Id(i));
    message.mutable_pre_vote_reply()->set_round(2);
    message.mutable_pre_vote_reply()->set_granted(true);
    Send(other, message);
  }

  // Heartbeats for so long, which these answer.
  void Beat(io::Duration time, const std::vector<int>& answer,
            bool silent = false) {
    log::LogMessage heartbeat;
    log::BallotProto& ballot = *heartbeat.mutable_heartbeat()->mutable_ballot();
    ballot.set_round(1);
    ballot.set_member(Id(0));
    log::LogMessage reply;
    *reply.mutable_heartbeat_reply()->mutable_ballot() = ballot;
    reply.mutable_heartbeat_reply()->set_silent(silent);
    for (; time > 0s; time -= 100ms) {
      world.RunFor(100ms);
      Send(0, heartbeat);
      for (const int i : answer) Send(i, reply);
    }
  }

  bool MayGiveUp(const Ensemble* elector = nullptr) {
    checker.GaveUp(host(0), "so", elector);
    return !world.failure();
  }

  World world{1};
  Network network{world, {}};
  SteadyLeader checker{world};

 private:
  static std::string Id(int i) { return absl::StrCat("m", i); }
  void Send(int i, log::LogMessage message) {
    message.set_from(Id(i));
    checker.Sent(host(i), message);
  }

  std::deque<Host> hosts_;
};

bool Tolerates(const std::function<void(ScriptedTerm&)>& scenario) {
  ScriptedTerm term;
  scenario(term);
  return term.MayGiveUp();
}

TEST(SteadyLeaderTest, AHealthyLeaderMustNotStepDown) {
  EXPECT_FALSE(Tolerates([](ScriptedTerm&) {}));
  // However quiet the others have become.
  EXPECT_FALSE(Tolerates([](ScriptedTerm& r) { r.Beat(10s, {}); }));
}

TEST(SteadyLeaderTest, OnlyTheTroubleOfAMajorityIsAReason) {
  const std::function<void(ScriptedTerm&, int)> troubles[] = {
      [](ScriptedTerm& r, int i) { r.process(i).Kill(); },
      [](ScriptedTerm& r, int i) { r.process(i).Pause(); },
      [](ScriptedTerm& r, int i) { r.host(i).Suspend(); },
      [](ScriptedTerm& r, int i) { r.Cut(i); },
      [](ScriptedTerm& r, int i) {
        FileSystem::Node file;
        r.host(i).files().SetFull(true);
        EXPECT_FALSE(r.host(i).files().Write(file, 0, "vote").ok());
      },
      [](ScriptedTerm& r, int i) { r.checker.Quarantined(r.host(i)); },
  };
  for (const auto& trouble : troubles) {
    EXPECT_FALSE(Tolerates([&](ScriptedTerm& r) { trouble(r, 1); }));
    EXPECT_TRUE(Tolerates([&](ScriptedTerm& r) {
      trouble(r, 1);
      trouble(r, 2);
    }));
  }
}

TEST(SteadyLeaderTest, WhatIsLongOverIsNoReason) {
  const auto paused = [](io::Duration ago) {
    return Tolerates([ago](ScriptedTerm& r) {
      r.process(0).Pause();
      r.process(0).Resume();
      r.Beat(ago, {1, 2});
    });
  };
  EXPECT_TRUE(paused(4s));
  EXPECT_FALSE(paused(6s));
}

TEST(SteadyLeaderTest, AMemberCountsOnlyOnceItVotesAfterTrouble) {
  const auto restarted = [](bool silent) {
    return Tolerates([silent](ScriptedTerm& r) {
      r.process(1).Kill();
      r.Start(1);
      r.Beat(10s, {1}, silent);
      r.process(2).Kill();
    });
  };
  EXPECT_TRUE(restarted(true));
  EXPECT_FALSE(restarted(false));
}

TEST(SteadyLeaderTest, ARivalNeedsAReasonWhenItIsEncouraged) {
  const auto challenged = [](bool in_trouble) {
    return Tolerates([=](ScriptedTerm& r) {
      r.Cut(1);
      r.Cut(2);
      r.Beat(1s, {});
      if (in_trouble) r.Encourage(1, 2);
      r.network.ClearFaults(r.host(0).ip(), r.host(2).ip());
      r.Beat(20s, {2});
      if (!in_trouble) r.Encourage(1, 2);
      r.Stand(1, 2);
    });
  };
  EXPECT_TRUE(challenged(true));
  EXPECT_FALSE(challenged(false));
}

TEST(SteadyLeaderTest, AChangeOfTheMembersIsAReason) {
  const auto changed = [](const char* third, io::Duration ago) {
    return Tolerates([=](ScriptedTerm& r) {
      r.checker.Configured(2, {"m1", "m2", third});
      r.Beat(ago, {1, 2});
    });
  };
  EXPECT_TRUE(changed("m0", 4s));
  EXPECT_FALSE(changed("m0", 6s));
  EXPECT_TRUE(changed("m3", 6s));
}

TEST(SteadyLeaderTest, SoIsTroubleWithZooKeeperIfThatElects) {
  const auto restored = [](bool elects, io::Duration ago) {
    ScriptedTerm r;
    Ensemble zookeeper(r.world, {&r.host(2)});
    zookeeper.RollBack(zookeeper.BackUp());
    r.Beat(ago, {1, 2});
    return r.MayGiveUp(elects ? &zookeeper : nullptr);
  };
  EXPECT_TRUE(restored(true, 14s));
  EXPECT_FALSE(restored(true, 16s));
  EXPECT_FALSE(restored(false, 1s));
}

TEST(SteadyLeaderTest, ZooKeeperDoesNotExcuseALostQuorum) {
  ScriptedTerm r;
  Ensemble zookeeper(r.world, {&r.host(2)});
  zookeeper.RollBack(zookeeper.BackUp());
  r.checker.GaveUp(r.host(0), "only 1 of 3 members of the log answer",
                   &zookeeper);
  EXPECT_TRUE(r.world.failure());
}

}  // namespace
}  // namespace quorate::sim
