#include "prod/platform/contract/contract_world.h"

#include <glog/logging.h>
#include <stdlib.h>
#include <unistd.h>

#include <future>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "prod/environment.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kTimeout = std::chrono::seconds(60);

// Stands between a process and the ZooKeeper servers, to be cut. On a thread
// of its own, as closing a session waits for the server's answer.
class Proxy {
 public:
  Proxy(const std::string& ip, const std::vector<io::Endpoint>& servers) {
    for (const io::Endpoint& server : servers) {
      auto acceptor = network_.Listen({ip, 0}, [this, server](auto accepted) {
        OnAccepted(server, std::move(accepted));
      });
      CHECK(acceptor.ok()) << acceptor.status();
      acceptors_.push_back(*std::move(acceptor));
      addresses_.push_back(acceptors_.back()->local());
    }
    thread_ = std::thread([this] { loop_.Run(); });
  }
  ~Proxy() {
    loop_.Post([this] { loop_.Stop(); });
    thread_.join();
  }

  // One for each server, in their order.
  const std::vector<io::Endpoint>& addresses() const { return addresses_; }

  // The change is in effect when the call returns.
  void SetCut(bool cut) {
    std::promise<void> done;
    loop_.Post([&] {
      cut_ = cut;
      if (cut) tunnels_.clear();
      done.set_value();
    });
    done.get_future().wait();
  }

 private:
  struct Tunnel;
  // One end of a tunnel: hands on what it gets to the other one.
  struct End final : io::Connection::Listener {
    void OnData(absl::string_view bytes) override {
      other->connection->Write(bytes);
    }
    void OnEnd() override { other->connection->CloseWrite(); }
    void OnClosed(const absl::Status&) override { tunnels->erase(number); }

    std::unique_ptr<io::Connection> connection;
    End* other = nullptr;
    std::map<int, Tunnel>* tunnels = nullptr;
    int number = 0;
  };
  struct Tunnel {
    End client, server;
    std::unique_ptr<io::Connector> connector;
  };

  void OnAccepted(const io::Endpoint& server,
                  std::unique_ptr<io::Connection> accepted) {
    if (cut_) return;
    const int number = next_++;
    Tunnel& tunnel = tunnels_[number];
    for (End* end : {&tunnel.client, &tunnel.server}) {
      end->tunnels = &tunnels_;
      end->number = number;
    }
    tunnel.client.other = &tunnel.server;
    tunnel.server.other = &tunnel.client;
    tunnel.client.connection = std::move(accepted);
    tunnel.connector = network_.Connect(
        server, kTimeout, [this, number, &tunnel](auto result) {
          if (!result.ok()) {  // The server was stopped.
            tunnels_.erase(number);
            return;
          }
          tunnel.server.connection = *std::move(result);
          tunnel.client.connection->Start(&tunnel.client);
          tunnel.server.connection->Start(&tunnel.server);
        });
  }

  EventLoop loop_;
  TcpNetwork network_{&loop_};
  std::vector<std::unique_ptr<io::Acceptor>> acceptors_;
  std::vector<io::Endpoint> addresses_;
  bool cut_ = false;
  int next_ = 0;
  std::map<int, Tunnel> tunnels_;
  std::thread thread_;
};

class World final : public io::contract::ContractWorld {
 public:
  World() {
    const char* parent = getenv("TEST_TMPDIR");
    std::string root =
        absl::StrCat(parent == nullptr ? "/tmp" : parent, "/worldXXXXXX");
    PCHECK(mkdtemp(root.data()) != nullptr);
    root_ = PosixDisk().RealPath(root).value();
    for (int i = 0; i < kProcesses; ++i) {
      CHECK(PosixDisk().MakeDirectories(directory(i)).ok());
      Restart(i);
    }
  }
  ~World() override { (void)PosixDisk().RemoveTree(root_); }

  io::Environment& environment(int process) override {
    return *processes_[process].environment;
  }
  std::string ip(int process) override {
    return absl::StrCat("127.0.0.", process + 1);
  }
  std::string directory(int process) override {
    return absl::StrCat(root_, "/process", process);
  }
  void Restart(int process) override {
    processes_[process].environment.reset();
    processes_[process].environment = std::make_unique<Environment>(
        &loop_, EnvironmentOptions{.container_folder = absl::StrCat(
                                       root_, "/containers", process)});
  }

  bool RunUntil(const std::function<bool()>& done,
                io::Duration timeout) override {
    bool late = false;
    const io::Timer timer = loop_.RunAfter(timeout, [&] { late = true; });
    const auto over = [&] { return late || done(); };
    while (!over()) loop_.RunOnce(over);
    return !late;
  }

  std::vector<std::string> coordination_servers(int process) override {
    if (proxies_[process] == nullptr) StartProxies();
    std::vector<std::string> servers;
    for (const io::Endpoint& server : proxies_[process]->addresses()) {
      // One process has their names: all has to hold with names as well.
      servers.push_back(process == 0 ? absl::StrCat("localhost:", server.port)
                                     : server.ToString());
    }
    return servers;
  }
  void CutCoordination(int process) override {
    proxies_[process]->SetCut(true);
  }
  void HealCoordination(int process) override {
    proxies_[process]->SetCut(false);
  }
  void StopCoordinationServer(int server) override { Request("stop", server); }
  void StartCoordinationServer(int server) override {
    Request("start", server);
  }
  int CoordinationFollower() override { return Request("follower", 0); }
  void PauseCoordinationServer(int server) override {
    Request("pause", server);
  }
  void ReinstallCoordinationServer(int server) override {
    Request("reinstall", server);
  }

 private:
  struct Process {
    std::unique_ptr<Environment> environment;
  };

  void StartProxies();
  // Sends a request to the process that started the servers, and returns the
  // number that it answers.
  static int Request(const char* verb, int server);

  EventLoop loop_;
  std::string root_;
  Process processes_[kProcesses];
  std::unique_ptr<Proxy> proxies_[kProcesses];
};

// Removes all nodes but ZooKeeper's own, within one session.
class Wiper final : public io::CoordinationSession::Listener {
 public:
  Wiper(World* world, io::Coordination& coordination,
        std::vector<std::string> servers)
      : world_(world) {
    auto session = coordination.Connect({.servers = std::move(servers)}, this);
    CHECK(session.ok()) << session.status();
    session_ = *std::move(session);
  }

  void OnConnected(int64_t) override { Finish(absl::OkStatus()); }
  void OnDisconnected() override { Finish(absl::UnavailableError("lost")); }
  void OnExpired() override { Finish(absl::UnavailableError("expired")); }
  void OnAuthenticationFailed() override { LOG(FATAL) << "refused"; }

  absl::Status Run() {
    if (!Await()) return status_;
    // Its server may be behind, but not after a write of this session.
    session_->Create("/wiper", "", {},
                     [this](const auto& result) { Finish(result.status()); });
    if (Await()) RemoveUnder("/");
    return status_;
  }

 private:
  // An ephemeral node may go by itself, and an earlier attempt leaves /wiper.
  void Finish(const absl::Status& status) {
    is_done_ = true;
    if (!absl::IsNotFound(status) && !absl::IsAlreadyExists(status))
      status_.Update(status);
  }

  // Returns whether all requests so far have succeeded.
  bool Await() {
    CHECK(world_->RunUntil([this] { return is_done_; }, kTimeout));
    is_done_ = false;
    return status_.ok();
  }

  bool RemoveUnder(const std::string& path) {
    session_->GetChildren(path, nullptr, [this](const auto& result) {
      if (result.ok()) children_ = *result;
      Finish(result.status());
    });
    if (!Await()) return false;
    for (const std::string& name : std::exchange(children_, {})) {
      const std::string child =
          absl::StrCat(path == "/" ? "" : path, "/", name);
      if (child == "/zookeeper") continue;
      if (!RemoveUnder(child)) return false;
      session_->Delete(child, -1,
                       [this](const absl::Status& status) { Finish(status); });
      if (!Await()) return false;
    }
    return true;
  }

  World* const world_;
  bool is_done_ = false;
  absl::Status status_;
  std::vector<std::string> children_;
  std::unique_ptr<io::CoordinationSession> session_;
};

void World::StartProxies() {
  const char* addresses = getenv("QUORATE_TEST_ZOOKEEPER");
  CHECK(addresses != nullptr) << "QUORATE_TEST_ZOOKEEPER is not set";
  const std::vector<std::string> names = absl::StrSplit(addresses, ',');
  std::vector<io::Endpoint> servers;
  for (const std::string& name : names) {
    // The test before may have left it stopped.
    StartCoordinationServer(static_cast<int>(servers.size()));
    servers.push_back(io::ParseEndpoint(name).value());
  }
  for (int i = 0; i < kProcesses; ++i) {
    proxies_[i] = std::make_unique<Proxy>(ip(i), servers);
  }
  // Servers that have just started, or that stall, may drop a session.
  for (int attempt = 1;; ++attempt) {
    const absl::Status status =
        Wiper(this, environment(0).coordination(), names).Run();
    if (status.ok()) return;
    CHECK_LT(attempt, 5) << status;
  }
}

int World::Request(const char* verb, int server) {
  int fd = -1;
  const char* number = getenv("QUORATE_TEST_ZOOKEEPER_REQUESTS");
  CHECK(number != nullptr && absl::SimpleAtoi(number, &fd));
  const std::string line = absl::StrCat(verb, " ", server, "\n");
  PCHECK(write(fd, line.data(), line.size()) ==
         static_cast<ssize_t>(line.size()));
  char done = 0;
  PCHECK(read(fd, &done, 1) == 1);
  return done;
}

}  // namespace

std::unique_ptr<io::contract::ContractWorld> NewContractWorld() {
  return std::make_unique<World>();
}

}  // namespace quorate::prod
