#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "io/contract/coordination_client.h"
#include "io/contract/suites.h"
#include "io/coordination.h"
#include "io/urgent_session.h"

namespace quorate::io::contract {
namespace {

using absl::StatusCode;
using Client = CoordinationClient;

constexpr int kServers = 3;

// A client that knows only these servers.
Client ClientOf(ContractWorld& world, int process,
                const std::vector<int>& servers,
                Duration session_timeout = kSessionTimeout) {
  const std::vector<std::string> all = world.coordination_servers(process);
  EXPECT_EQ(all.size(), kServers);
  Coordination::Options options;
  options.session_timeout = session_timeout;
  for (int server : servers) options.servers.push_back(all[server]);
  return Client(world, process, options);
}

// These go on until the client is served. Connections break, perhaps more than
// once, while the servers elect a leader.
void Write(Client& client, const std::string& path, const std::string& data) {
  StatusCode code = StatusCode::kUnavailable;
  while (code == StatusCode::kUnavailable &&
         client.Await([&] { return client.connected; })) {
    code = client.Set(path, data);
  }
  EXPECT_EQ(code, StatusCode::kOk);
}

absl::StatusOr<Znode> Read(Client& client, const std::string& path,
                           const CoordinationSession::OnChange& watch = {}) {
  absl::StatusOr<Znode> result = absl::UnavailableError("");
  while (absl::IsUnavailable(result.status()) &&
         client.Await([&] { return client.connected; })) {
    result = client.Get(path, watch);
  }
  return result;
}

TEST_P(EnsembleContract, WritesAreSeenThroughAllServersInTheirOrder) {
  Client one = ClientOf(world(), 0, {0});
  Client two = ClientOf(world(), 1, {1});
  Client reader = ClientOf(world(), 1, {2});
  for (Client* client : {&one, &two, &reader}) client->AwaitConnected();
  ASSERT_TRUE(one.Create("/a").ok());
  ASSERT_TRUE(two.Create("/b").ok());
  reader.CatchUp();
  for (int i = 0; i < 10; ++i) {
    std::string order;
    ASSERT_TRUE(reader.Get("/a", [&] { order += "a"; }).ok());
    ASSERT_TRUE(reader.Get("/b", [&] { order += "b"; }).ok());
    const std::string data = absl::StrCat(i);
    EXPECT_EQ(two.Set("/b", data), StatusCode::kOk);
    EXPECT_EQ(one.Set("/a", data), StatusCode::kOk);
    reader.CatchUp();
    EXPECT_EQ(order, "ba");
    EXPECT_EQ(reader.Get("/a")->data, data);
    EXPECT_EQ(reader.Get("/b")->data, data);
  }
}

// A session's requests are carried out one after the other, by whichever
// server: it need not wait for a reply to read what it wrote.
TEST_P(EnsembleContract, ASessionReadsWhatItWrote) {
  for (int server = 0; server < kServers; ++server) {
    Client client = ClientOf(world(), 0, {server});
    client.AwaitConnected();
    const std::string path = absl::StrCat("/", server);
    ASSERT_TRUE(client.Create(path).ok());
    for (int i = 0; i < 10; ++i) {
      client.session().Set(path, absl::StrCat(i), -1, [](const auto& status) {
        EXPECT_TRUE(status.ok()) << status;
      });
      EXPECT_EQ(client.Get(path)->data, absl::StrCat(i));
    }
  }
}

TEST_P(EnsembleContract, ASessionMovesWhenItsServerStops) {
  Client client = ClientOf(world(), 0, {0, 1});
  Client other = ClientOf(world(), 1, {2});
  client.AwaitConnected();
  other.AwaitConnected();
  for (const char* path : {"/missed", "/later"}) {
    ASSERT_TRUE(client.Create(path).ok());
  }
  world().StopCoordinationServer(0);
  Write(client, "/later", "through the second server");
  world().StartCoordinationServer(0);
  ClientOf(world(), 1, {0}).AwaitConnected();

  ASSERT_TRUE(client.Create("/e", "", {.ephemeral = true}).ok());
  int missed = 0;
  int later = 0;
  ASSERT_TRUE(client.Get("/missed", [&] { ++missed; }).ok());
  ASSERT_TRUE(client.Get("/later", [&] { ++later; }).ok());
  // Not before something has changed that it could not see.
  client.on_disconnected = [&] { world().CutCoordination(0); };
  world().StopCoordinationServer(1);
  ASSERT_TRUE(Await([&] { return !client.connected; }));
  Write(other, "/missed", "x");
  EXPECT_EQ(missed, 0);
  client.on_disconnected = nullptr;
  world().HealCoordination(0);
  ASSERT_TRUE(Await([&] { return missed == 1; }));
  EXPECT_EQ(Read(client, "/e")->ephemeral_owner, client.id);
  EXPECT_EQ(later, 0);
  Write(other, "/later", "x");
  ASSERT_TRUE(Await([&] { return later == 1; }));
  EXPECT_EQ(missed, 1);
}

TEST_P(EnsembleContract, AnyOneServerMayStop) {
  Client writer(world(), 0);
  Client reader(world(), 1);
  writer.AwaitConnected();
  ASSERT_TRUE(writer.Create("/n", "-1").ok());
  ASSERT_TRUE(writer.Create("/q").ok());
  reader.AwaitConnected();
  reader.CatchUp();
  int seen = -1;
  // On whatever server: never older than what it has seen.
  const auto read = [&] {
    int now = -2;
    EXPECT_TRUE(absl::SimpleAtoi(Read(reader, "/n")->data, &now));
    EXPECT_GE(now, seen);
    seen = now;
  };
  int leaders = 0;
  for (int stopped = 0; stopped < kServers; ++stopped) {
    Client left = ClientOf(world(), 0, {(stopped + 1) % kServers});
    Client right = ClientOf(world(), 1, {(stopped + 2) % kServers});
    left.AwaitConnected();
    right.AwaitConnected();
    world().StopCoordinationServer(stopped);
    read();
    Write(writer, "/n", absl::StrCat(stopped));
    read();
    EXPECT_EQ(writer.Create("/q/", "", {.sequential = true}).value(),
              absl::StrCat("/q/000000000", stopped));
    world().StartCoordinationServer(stopped);
    // It serves when it has caught up.
    Client back = ClientOf(world(), 1, {stopped});
    EXPECT_EQ(Read(back, "/n")->data, absl::StrCat(stopped));
    read();
    left.AwaitConnected();
    right.AwaitConnected();
    if (left.connections > 1 && right.connections > 1) ++leaders;
  }
  // Without their leader the other servers serve no client until they elect a
  // new one. At least one of the three was the leader.
  EXPECT_GE(leaders, 1);
}

TEST_P(EnsembleContract, SessionsOutliveTheLackOfAMajority) {
  constexpr Duration kTimeout = std::chrono::seconds(5);
  Client client(world(), 0, kTimeout);
  client.AwaitConnected();
  ASSERT_TRUE(client.Create("/mine", "", {.ephemeral = true}).ok());
  {
    Client gone(world(), 1, kTimeout);
    gone.AwaitConnected();
    ASSERT_TRUE(gone.Create("/theirs", "", {.ephemeral = true}).ok());
    world().StopCoordinationServer(0);
    world().StopCoordinationServer(1);
    ASSERT_TRUE(Await([&] { return !client.connected && !gone.connected; }));
  }
  Client late(world(), 1);
  bool over = false;
  const Timer timer = environment().clock().RunAfter(
      kTimeout + std::chrono::seconds(1), [&] { over = true; });
  ASSERT_TRUE(Await([&] { return over; }));
  EXPECT_EQ(client.Set("/mine", "x"), StatusCode::kUnavailable);
  EXPECT_FALSE(client.connected);
  EXPECT_FALSE(client.expired);
  EXPECT_EQ(late.connections, 0);

  world().StartCoordinationServer(0);
  EXPECT_EQ(Read(client, "/mine")->ephemeral_owner, client.id);
  // The new leader restarts the timeout of every session, including those whose
  // client will never return.
  bool changed = false;
  ASSERT_TRUE(Read(client, "/theirs", [&] { changed = true; }).ok());
  late.AwaitConnected();
  ASSERT_TRUE(Await([&] { return changed; }));
  EXPECT_FALSE(client.expired);
}

TEST_P(EnsembleContract, ASessionThatDiesWithItsServerExpires) {
  Client other(world(), 1);
  other.AwaitConnected();
  bool changed = false;
  {
    Client gone = ClientOf(world(), 0, {0}, std::chrono::seconds(2));
    gone.AwaitConnected();
    ASSERT_TRUE(gone.Create("/e", "", {.ephemeral = true}).ok());
    other.CatchUp();
    ASSERT_TRUE(other.Get("/e", [&] { changed = true; }).ok());
    world().StopCoordinationServer(0);
    ASSERT_TRUE(Await([&] { return !gone.connected; }));
  }
  ASSERT_TRUE(Await([&] { return changed; }));
  EXPECT_EQ(Read(other, "/e").status().code(), StatusCode::kNotFound);
}

TEST_P(EnsembleContract, APausedServerIsLeftForAnother) {
  Client other(world(), 1);
  other.AwaitConnected();
  ASSERT_TRUE(other.Create("/n").ok());
  const int paused = world().CoordinationFollower();
  if (paused < 0) GTEST_SKIP();
  Client bound = ClientOf(world(), 0, {paused});
  bound.AwaitConnected();
  Client urgent(world(), 0);
  Prioritize(urgent.session());
  urgent.AwaitConnected();

  world().PauseCoordinationServer(paused);
  std::optional<StatusCode> answer;
  bound.session().Set("/n", "bound", -1,
                      [&](const auto& status) { answer = status.code(); });
  Write(urgent, "/n", "urgent");
  Client late = ClientOf(world(), 0, {paused, (paused + 1) % kServers});
  Write(late, "/n", "late");
  EXPECT_FALSE(urgent.expired);
  EXPECT_NE(answer, StatusCode::kOk);
  world().StartCoordinationServer(paused);
  ASSERT_TRUE(Await([&] { return answer.has_value(); }));
}

TEST_P(EnsembleContract, AReinstalledServerHasATreeOfItsOwn) {
  Client client(world(), 0);
  client.AwaitConnected();
  ASSERT_TRUE(client.Create("/ours").ok());
  EXPECT_NE(client.Get("/zookeeper/config")->data, "");
  const int alone = world().CoordinationFollower();
  if (alone < 0) GTEST_SKIP();

  world().ReinstallCoordinationServer(alone);
  Client stranger = ClientOf(world(), 1, {alone});
  EXPECT_EQ(Read(stranger, "/zookeeper/config")->data, "");
  EXPECT_EQ(Read(stranger, "/ours").status().code(), StatusCode::kNotFound);
  ASSERT_TRUE(stranger.Create("/theirs").ok());
  // An open session stays with its ensemble.
  Write(client, "/ours", "x");
  EXPECT_EQ(Read(client, "/theirs").status().code(), StatusCode::kNotFound);

  world().StartCoordinationServer(alone);
  ASSERT_TRUE(Await([&] { return stranger.expired; }));
  Client back = ClientOf(world(), 1, {alone});
  EXPECT_EQ(Read(back, "/ours")->data, "x");
}

}  // namespace
}  // namespace quorate::io::contract
