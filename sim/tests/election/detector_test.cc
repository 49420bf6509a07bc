// Finding the leader through links to masters, which are scripted here.

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/coordination/election/announcement.pb.h"
#include "core/coordination/election/announcer.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/link/frame.h"
#include "core/protocol/link/port.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

using mesos::v1::MasterInfo;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint16_t kPort = 5050;
const std::string kCluster(16, 'c');

election::LeaderAnnouncement Announcement(const std::string& leader,
                                          uint64_t epoch) {
  election::LeaderAnnouncement announcement;
  if (leader.empty()) return announcement;
  announcement.mutable_leader()->set_id(leader);
  announcement.mutable_leader()->set_ip(0);
  announcement.mutable_leader()->set_port(kPort);
  announcement.set_generation(0);
  announcement.set_epoch(epoch);
  return announcement;
}

// A master that only announces the leader.
class AnnouncingMaster final : public Program {
 public:
  AnnouncingMaster(io::Environment& environment, const std::string& ip,
                   const std::string& cluster_id,
                   const election::LeaderAnnouncement& announcement)
      : announcer(environment.clock()) {
    announcer.Announce(announcement);
    auto port = wire::OpenPort(
        environment.clock(), environment.network(), {ip, kPort},
        {.on_http = [](std::unique_ptr<io::Connection>, const std::string&) {},
         .on_link =
             [this](std::unique_ptr<wire::Link> link) {
               announcer.Accept(std::move(link));
             },
         .handshake = [cluster_id](const wire::Handshake&)
             -> absl::StatusOr<wire::Handshake> {
           return wire::Handshake{.purpose = wire::Purpose::kDetector,
                                  .cluster_id = cluster_id};
         }});
    CHECK(port.ok()) << port.status();
    port_ = *std::move(port);
  }

  election::Announcer announcer;

 private:
  std::unique_ptr<wire::Port> port_;
};

// A master that gets to each connection only after `backlog`.
class BusyMaster final : public Program {
 public:
  BusyMaster(io::Environment& environment, const io::Endpoint& at,
             wire::Purpose purpose, io::Duration backlog) {
    const std::string answer = absl::StrCat(
        wire::kGreeting,
        wire::EncodeFrame(wire::EncodeHandshake({.purpose = purpose})),
        wire::EncodeFrame(Announcement("a", 5).SerializeAsString()));
    const auto on_accepted =
        [=, this, &environment](std::unique_ptr<io::Connection> accepted) {
          io::Connection* connection = accepted.get();
          connections_.push_back(std::move(accepted));
          timers_.push_back(environment.clock().RunAfter(
              backlog, [=] { connection->Write(answer); }));
        };
    acceptor_ = environment.network().Listen(at, on_accepted).value();
  }

 private:
  std::unique_ptr<io::Acceptor> acceptor_;
  std::vector<std::unique_ptr<io::Connection>> connections_;
  std::vector<io::Timer> timers_;
};

class DialingAgent final : public Program, private wire::Dialer::Listener {
 public:
  DialingAgent(io::Environment& environment, const io::Endpoint& master,
               std::vector<std::string>* reported)
      : reported_(reported),
        dialer_(wire::NewDialer(
            environment.clock(), environment.network(), master,
            [] { return wire::Handshake{.purpose = wire::Purpose::kAgent}; },
            {}, /*jitter_seed=*/1, this)) {}

 private:
  void OnUp(const wire::Handshake&) override { reported_->push_back("up"); }
  void OnMessage(absl::string_view) override {}
  void OnDown(const absl::Status&) override {}

  std::vector<std::string>* const reported_;
  std::unique_ptr<wire::Dialer> dialer_;
};

class DetectingClient final : public Program {
 public:
  DetectingClient(io::Environment& environment,
                  const election::MasterLocation& location,
                  const std::string& cluster_id,
                  std::vector<std::string>* reported)
      : detector_(election::NewDetector(
            environment, location, cluster_id,
            [reported](const std::optional<MasterInfo>& leader) {
              reported->push_back(leader ? leader->id() : "none");
            })) {}

 private:
  std::unique_ptr<election::Detector> detector_;
};

class DetectorTest : public testing::TestWithParam<uint64_t> {
 protected:
  DetectorTest()
      : world_(GetParam()),
        network_(world_, NetworkOptions{}),
        asker_(world_, network_, "asker", "10.0.0.9") {
    for (int i = 1; i <= 3; ++i) {
      const std::string ip = absl::StrCat("10.0.0.", i);
      hosts_.push_back(std::make_unique<Host>(world_, network_,
                                              absl::StrCat("master", i), ip));
      location_.masters.push_back({ip, kPort});
    }
  }

  void StartMaster(int i, const election::LeaderAnnouncement& announcement,
                   const std::string& cluster_id = kCluster) {
    Host& host = *hosts_[i];
    host.Start("master", [&host, cluster_id, announcement](io::Environment& e) {
      return std::make_unique<AnnouncingMaster>(e, host.ip(), cluster_id,
                                                announcement);
    });
  }
  void StartBusyMaster(int i, wire::Purpose purpose, io::Duration backlog) {
    hosts_[i]->Start("master", [=, this](io::Environment& e) {
      return std::make_unique<BusyMaster>(e, location_.masters[i], purpose,
                                          backlog);
    });
  }
  void Announce(int i, const election::LeaderAnnouncement& announcement) {
    static_cast<AnnouncingMaster*>(hosts_[i]->processes().front()->program())
        ->announcer.Announce(announcement);
  }
  void StartAsker(const std::string& cluster_id = "") {
    asker_.Start("asker", [this, cluster_id](io::Environment& e) {
      return std::make_unique<DetectingClient>(e, location_, cluster_id,
                                               &reported_);
    });
  }
  // The master that is asked, or -1.
  int asked() const {
    for (int i = 0; i < 3; ++i) {
      const auto& processes = hosts_[i]->processes();
      if (processes.empty()) continue;
      auto* teller =
          static_cast<AnnouncingMaster*>(processes.front()->program());
      if (teller->announcer.listeners() == 1) return i;
    }
    return -1;
  }
  bool AwaitReported(const std::vector<std::string>& reported,
                     io::Duration at_most) {
    return world_.RunUntil([&] { return reported_ == reported; }, at_most);
  }

  World world_;
  Network network_;
  std::vector<std::unique_ptr<Host>> hosts_;
  Host asker_;
  election::MasterLocation location_;
  std::vector<std::string> reported_;
};

TEST_P(DetectorTest, EveryChangeIsReportedOnce) {
  for (int i = 0; i < 3; ++i) StartMaster(i, Announcement("a", 5));
  StartAsker();
  ASSERT_TRUE(AwaitReported({"a"}, milliseconds(100)));
  world_.RunFor(seconds(60));
  for (int i = 0; i < 3; ++i) Announce(i, Announcement("b", 9));
  ASSERT_TRUE(AwaitReported({"a", "b"}, milliseconds(100)));
  world_.RunFor(seconds(60));
  EXPECT_EQ(reported_.size(), 2);
}

TEST_P(DetectorTest, ManyDetectorsAreToldInSlicesAndNoneIsLeftOut) {
  constexpr int kDetectors = 300;
  const auto told = [&](const char* id) {
    return std::ranges::count(reported_, id);
  };
  StartMaster(0, Announcement("a", 5));
  for (int i = 0; i < kDetectors; ++i) StartAsker();
  ASSERT_TRUE(
      world_.RunUntil([&] { return told("a") == kDetectors; }, seconds(2)));
  Announce(0, Announcement("b", 6));
  world_.RunFor(milliseconds(10));
  Announce(0, Announcement("c", 7));
  world_.RunFor(milliseconds(200));
  EXPECT_LT(told("b"), kDetectors / 2);
  EXPECT_EQ(told("c"), kDetectors);
}

TEST_P(DetectorTest, BusyMastersGetMoreTime) {
  for (int i = 0; i < 3; ++i)
    StartBusyMaster(i, wire::Purpose::kDetector, seconds(3));
  StartAsker();
  EXPECT_TRUE(AwaitReported({"a"}, seconds(8)));
}

TEST_P(DetectorTest, AnAgentOutlastsTheBacklogOfItsLeader) {
  StartBusyMaster(0, wire::Purpose::kAgent, seconds(12));
  asker_.Start("agent", [this](io::Environment& e) {
    return std::make_unique<DialingAgent>(e, location_.masters[0], &reported_);
  });
  EXPECT_TRUE(AwaitReported({"up"}, seconds(40)));
}

TEST_P(DetectorTest, OneLivingMasterIsEnough) {
  StartMaster(GetParam() % 3, Announcement("a", 5));
  StartAsker();
  // Stopped masters refuse the connection, so the detector moves on at once.
  EXPECT_TRUE(AwaitReported({"a"}, milliseconds(300)));
}

TEST_P(DetectorTest, AMasterThatKnowsNoLeaderIsNotAskedForLong) {
  StartMaster(0, Announcement("", 0));
  StartMaster(1, Announcement("", 0));
  StartMaster(2, Announcement("a", 5));
  StartAsker();
  ASSERT_TRUE(AwaitReported({"a"}, milliseconds(2500)));
  Announce(2, Announcement("", 0));
  Announce(0, Announcement("b", 7));
  EXPECT_TRUE(AwaitReported({"a", "b"}, milliseconds(2500)));
}

// Masters whose disks were reverted learn that only from their agents.
TEST_P(DetectorTest, AStaleTermIsIgnoredUntilAllMastersWereAsked) {
  StartMaster(0, Announcement("new", 9));
  StartAsker();
  ASSERT_TRUE(AwaitReported({"new"}, seconds(3)));
  StartMaster(1, Announcement("old", 5));
  StartMaster(2, Announcement("old", 5));
  Announce(0, Announcement("", 0));
  EXPECT_TRUE(AwaitReported({"new", "none", "old"}, seconds(20)));
  for (int i = 0; i < 3; ++i) Announce(i, Announcement("newer", 11));
  EXPECT_TRUE(AwaitReported({"new", "none", "old", "newer"}, seconds(5)));
}

// Its host lost power: nothing ends the connection.
TEST_P(DetectorTest, ASilentMasterIsLeftAfter15Seconds) {
  for (int i = 0; i < 3; ++i) StartMaster(i, Announcement("a", 5));
  StartAsker();
  ASSERT_TRUE(AwaitReported({"a"}, milliseconds(100)));
  const int silent = asked();
  ASSERT_GE(silent, 0);
  hosts_[silent]->LosePower();
  for (int i = 0; i < 3; ++i) {
    if (i != silent) Announce(i, Announcement("b", 9));
  }
  EXPECT_TRUE(AwaitReported({"a", "b"}, seconds(17)));
}

election::LeaderAnnouncement AnnouncementOfFirst(const std::string& leader,
                                                 uint64_t epoch) {
  election::LeaderAnnouncement announcement = Announcement(leader, epoch);
  announcement.mutable_leader()->mutable_address()->set_ip("10.0.0.1");
  announcement.mutable_leader()->mutable_address()->set_port(kPort);
  return announcement;
}

// This also holds for a detector whose first source was the leader itself.
TEST_P(DetectorTest, ASilentLeaderIsLeftAtOnce) {
  for (int i = 0; i < 3; ++i) StartMaster(i, AnnouncementOfFirst("a", 5));
  StartAsker();
  world_.RunFor(seconds(35));
  EXPECT_NE(asked(), 0);
  hosts_[0]->LosePower();
  for (int i = 1; i < 3; ++i) Announce(i, Announcement("b", 9));
  EXPECT_TRUE(AwaitReported({"a", "b"}, milliseconds(100)));
}

// The detector returns to the leader if no other master answers, and looks for
// one again from time to time.
TEST_P(DetectorTest, ALeaderThatAloneAnswersIsBelieved) {
  StartMaster(0, AnnouncementOfFirst("a", 5));
  // That silent host is not refusing: asking it takes its time.
  hosts_[1]->LosePower();
  StartAsker();
  ASSERT_TRUE(AwaitReported({"a"}, seconds(3)));
  int seconds_away = 0;
  for (int i = 0; i < 600; ++i) {
    world_.RunFor(seconds(1));
    seconds_away += asked() != 0;
  }
  EXPECT_LT(seconds_away, 30);
  StartMaster(2, AnnouncementOfFirst("a", 5));
  world_.RunFor(seconds(125));
  EXPECT_EQ(asked(), 2);
  EXPECT_EQ(reported_.size(), 1);
}

TEST_P(DetectorTest, LeavingTheLeaderKeepsTheClusterId) {
  StartMaster(0, AnnouncementOfFirst("a", 5));
  StartAsker();
  ASSERT_TRUE(AwaitReported({"a"}, seconds(3)));
  StartMaster(1, Announcement("foreign", 50), std::string(16, 'f'));
  world_.RunFor(std::chrono::minutes(2));
  EXPECT_EQ(reported_.size(), 1);
}

TEST_P(DetectorTest, MastersOfAnotherClusterAreNotAsked) {
  StartMaster(0, Announcement("foreign", 50), std::string(16, 'f'));
  StartMaster(1, Announcement("a", 5));
  StartAsker(kCluster);
  EXPECT_TRUE(AwaitReported({"a"}, seconds(3)));
  world_.RunFor(seconds(60));
  EXPECT_EQ(reported_.size(), 1);
}

TEST_P(DetectorTest, ReportsThatNoLeaderIsKnown) {
  StartAsker();
  EXPECT_TRUE(AwaitReported({"none"}, seconds(5)));
  StartMaster(1, Announcement("a", 5));
  EXPECT_TRUE(AwaitReported({"none", "a"}, seconds(5)));
}

TEST_P(DetectorTest, MastersThatStartAMomentLaterAreFoundSoon) {
  StartAsker();
  world_.RunFor(milliseconds(110));
  for (int i = 0; i < 3; ++i) StartMaster(i, Announcement("a", 5));
  EXPECT_TRUE(AwaitReported({"none", "a"}, milliseconds(300)));
}

INSTANTIATE_TEST_SUITE_P(Seeds, DetectorTest, testing::Range<uint64_t>(1, 20));

}  // namespace
}  // namespace quorate::sim
