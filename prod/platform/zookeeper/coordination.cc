#include "prod/platform/zookeeper/coordination.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <climits>
#include <deque>
#include <future>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/status_macros.h"
#include "io/urgent_session.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/zookeeper/errors.h"
#include "prod/platform/zookeeper/server_memory.h"

namespace quorate::prod {
namespace {

using std::chrono::milliseconds;

// The server refuses requests of about a megabyte, by closing the connection.
constexpr size_t kMaxDataBytes = 1'000'000;
// After a failure that the client cannot wait out by itself.
constexpr io::Duration kRetryDelay = milliseconds(500);
// A session leaves a silent server after these times, and then as the client
// would. They are few and grow fast, because an ensemble that is only slow
// loses each of them. They begin anew after kSilenceMemory.
constexpr io::Duration kSilenceLimits[] = {io::kServerSilence,
                                           std::chrono::seconds(3)};
constexpr io::Duration kSilenceMemory = std::chrono::minutes(1);
// How long a session with several servers waits for the answer to its close.
constexpr io::Duration kCloseTimeout = milliseconds(300);
// Replaces the client's pause after the last server, which may be seconds.
constexpr io::Duration kNextServerDelay = milliseconds(10);
// A server of 3.6.0 to 3.8.0 can miss the wake-up for a request, and then
// sleeps until the next one (ZOOKEEPER-4537). The client sends no ping
// meanwhile, so a session that waits for this long sends a read.
constexpr io::Duration kWakeUpDelay = std::chrono::seconds(1);
// Between look-ups of the servers' names, while there is no connection.
constexpr io::Duration kLookUpInterval = std::chrono::seconds(2);
// The client gets addresses, which it would otherwise parse again at each
// event.
constexpr int kResolutionDelayMs = -1;

void Log(const char* line) { VLOG(1) << "zookeeper: " << line; }

}  // namespace

// One session. The client's callbacks only queue what is to be delivered, and
// that is done when the client has returned: so user code may do anything,
// and no client function is on the stack when the session is destroyed.
class ZooKeeperSession final : public io::CoordinationSession,
                               public io::UrgentSession {
 public:
  using Sessions = std::set<ZooKeeperSession*>;

  // The session is in `sessions` until it is destroyed.
  ZooKeeperSession(EventLoop* loop, std::shared_ptr<Resolver> resolver,
                   std::shared_ptr<ServerMemory> memory,
                   std::shared_ptr<Sessions> sessions,
                   const io::Coordination::Options& options, Listener* listener)
      : loop_(loop),
        resolver_(std::move(resolver)),
        memory_(std::move(memory)),
        sessions_(std::move(sessions)),
        servers_(options.servers),
        timeout_(options.session_timeout),
        credentials_(options.credentials),
        hides_nodes_(options.hides_nodes),
        listener_(listener) {
    sessions_->insert(this);
    LookUp();
    TurnSoon(io::Duration::zero());
  }

  ~ZooKeeperSession() override {
    if (destroyed_ != nullptr) *destroyed_ = true;
    sessions_->erase(this);
    Close();
  }

  // Notifies the server, if connected. Pending operations complete in here, but
  // the callbacks that they queue are not delivered.
  void Close();

  void Prioritize() override {
    is_urgent_ = true;
    TurnSoon(io::Duration::zero());
  }
  void Create(const std::string& path, absl::string_view data,
              CreateOptions options, OnPath done) override;
  void Get(const std::string& path, OnChange watch, OnZnode done) override;
  void GetChildren(const std::string& path, OnChange watch,
                   OnChildren done) override;
  void Set(const std::string& path, absl::string_view data, int32_t version,
           OnStatus done) override;
  void Delete(const std::string& path, int32_t version, OnStatus done) override;
  void Multi(const std::vector<CoordinationSession::Operation>& operations,
             OnStatus done) override;
  void Hide(const std::string& path, OnStatus done) override;
  std::optional<io::Duration> negotiated_timeout() const override {
    return negotiated_timeout_;
  }

 private:
  enum class State { kConnecting, kConnected, kExpired, kRefused, kClosed };

  // A watch that the client holds, and hands back with each event of it.
  struct Watch {
    ZooKeeperSession* session;
    OnChange callback;
  };
  // An operation in progress; the client hands it back exactly once.
  template <typename T>
  struct Operation {
    ZooKeeperSession* session;
    std::string path;
    Watch* watch;
    std::function<void(T)> done;

    // Ends it: queues the call of `done`.
    void Finish(T result) {
      const std::unique_ptr<Operation> self(this);
      --session->unanswered_;
      session->Queue([done = std::move(done), result = std::move(result)] {
        done(result);
      });
    }
    // Also drops a watch that the server did not set.
    void Fail(int code) {
      if (watch != nullptr) session->watches_.erase(watch);
      Finish(session->React(code, path));
    }
  };

  // Calls `begin` with an operation that it hands to the client; unless that
  // takes it, the operation fails.
  template <typename T>
  void Begin(const std::string& path, OnChange watch,
             std::function<void(T)> done,
             const std::function<int(Operation<T>*)>& begin);

  ACL_vector* Acl(bool hidden) const;
  bool over() const {
    return state_ != State::kConnecting && state_ != State::kConnected;
  }
  void LookUp();
  void OnLookedUp();
  void Open();
  void Turn(int events);
  void TurnSoon(io::Duration delay);
  void UpdateInterest();
  io::Duration LimitSilence(int interest);
  void LeaveServer();
  std::string Server() const { return zoo_get_current_server(client_); }
  // Acts on the result of an operation, and returns it as a status.
  absl::Status React(int code, absl::string_view path);

  void Queue(std::function<void()> delivery) {
    deliveries_.push_back(std::move(delivery));
    TurnSoon(io::Duration::zero());
  }
  // False when a delivery has destroyed this.
  bool Deliver();
  void OnSessionEvent(int state);

  // The callbacks of the C client.
  static void OnSession(zhandle_t* client, int type, int state, const char*,
                        void* context);
  static void OnWatch(zhandle_t*, int type, int, const char*, void* context);
  static void OnAuthenticated(int code, const void* context);
  static void OnCreated(int code, const char* value, const void* data);
  static void OnGot(int code, const char* value, int size, const Stat* stat,
                    const void* data);
  static void OnGotChildren(int code, const String_vector* names,
                            const void* data);
  static void OnSet(int code, const Stat*, const void* data);
  static void OnStatusOnly(int code, const void* data);

  EventLoop* const loop_;
  const std::shared_ptr<Resolver> resolver_;
  const std::shared_ptr<ServerMemory> memory_;
  const std::shared_ptr<Sessions> sessions_;
  const Resolver::Servers servers_;
  const io::Duration timeout_;
  const std::string credentials_;
  const bool hides_nodes_;
  Listener* const listener_;

  Resolver::Lookup lookup_;
  io::Timer look_up_again_;
  std::vector<std::string> addresses_;  // that the client has
  zhandle_t* client_ = nullptr;
  int fd_ = -1;  // The client's socket, as of the last turn.
  State state_ = State::kConnecting;
  std::optional<io::Duration> negotiated_timeout_;
  std::unique_ptr<FdWatch> watch_;
  io::Timer timer_;  // For the client's own deadlines.
  bool is_urgent_ = false;
  bool must_reconnect_ = false;
  std::string server_;  // That of the latest connection.
  // Since when the session has waited for its server without any event.
  std::optional<io::Instant> waiting_since_;
  size_t silences_ = 0;
  io::Instant last_silence_;
  io::Timer check_server_;
  size_t unanswered_ = 0;  // Operations in progress.
  io::Timer wake_server_;
  io::Timer turn_soon_;
  bool turn_is_soon_ = false;
  std::map<Watch*, std::unique_ptr<Watch>> watches_;
  std::deque<std::function<void()>> deliveries_;
  // Points into the running Deliver().
  bool* destroyed_ = nullptr;
};

// ---- Driving the client ----

// Goes on until there is a connection.
void ZooKeeperSession::LookUp() {
  if (InDigits(servers_)) return;
  lookup_ = resolver_->LookUp(servers_, [this] { OnLookedUp(); });
}

void ZooKeeperSession::OnLookedUp() {
  if (state_ != State::kConnecting) return;
  look_up_again_ = loop_->RunAfter(kLookUpInterval, [this] {
    if (state_ == State::kConnecting) LookUp();
  });
  const std::vector<std::string> addresses = resolver_->Known(servers_);
  LOG_IF_EVERY_N(WARNING, addresses.empty(), 20)
      << "cannot look up any of the ZooKeeper servers "
      << absl::StrJoin(servers_, ",") << "; trying again";
  if (client_ != nullptr && addresses != addresses_) {
    // The client may close its socket.
    watch_.reset();
    addresses_ = addresses;
    zoo_set_servers(client_, memory_->ListOf(addresses_).c_str());
  }
  TurnSoon(io::Duration::zero());
}

void ZooKeeperSession::Open() {
  addresses_ = resolver_->Known(servers_);
  if (addresses_.empty()) return;
  const int timeout_ms = static_cast<int>(
      std::chrono::duration_cast<milliseconds>(timeout_).count());
  zoo_deterministic_conn_order(1);
  client_ = zookeeper_init2(memory_->ListOf(addresses_).c_str(), &OnSession,
                            timeout_ms, nullptr, this, 0, &Log);
  if (client_ == nullptr) return;
  zoo_set_servers_resolution_delay(client_, kResolutionDelayMs);
  if (credentials_.empty()) return;
  zoo_add_auth(client_, "digest", credentials_.data(),
               static_cast<int>(credentials_.size()), &OnAuthenticated, this);
}

// The client would wait 1.5 s for a silent server. Ending the socket's input
// ends that wait, and still lets the request go out.
void ZooKeeperSession::Close() {
  watch_.reset();
  check_server_.Cancel();
  state_ = State::kClosed;
  if (client_ == nullptr) return;
  if (addresses_.size() < 2 || zoo_state(client_) != ZOO_CONNECTED_STATE) {
    zookeeper_close(std::exchange(client_, nullptr));
    return;
  }
  const UniqueFd socket(fcntl(fd_, F_DUPFD_CLOEXEC, 0));
  const bool is_silent = memory_->IsSilent(server_, loop_->Now());
  std::promise<void> closed;
  auto was_late =
      std::async(std::launch::async, [&, end = closed.get_future()] {
        return end.wait_for(is_silent ? io::Duration() : kCloseTimeout) ==
                   std::future_status::timeout &&
               shutdown(socket.get(), SHUT_RD) == 0;
      });
  zookeeper_close(std::exchange(client_, nullptr));
  closed.set_value();
  if (was_late.get() && !is_silent) memory_->NoteSilence(server_, loop_->Now());
}

void ZooKeeperSession::TurnSoon(io::Duration delay) {
  if (turn_is_soon_) return;
  turn_is_soon_ = true;
  turn_soon_ = loop_->RunAfter(delay, [this] {
    turn_is_soon_ = false;
    Turn(0);
  });
}

void ZooKeeperSession::Turn(int events) {
  if (state_ == State::kClosed) return;
  // The client may close its socket in here, so the watch goes first: the
  // number could come back as another file's.
  watch_.reset();
  timer_.Cancel();
  if (events != 0) waiting_since_.reset();
  if (client_ == nullptr) Open();
  // An operation that finds the connection broken closes it, and the client
  // library then reports no event for that.
  if (state_ == State::kConnected &&
      zoo_state(client_) != ZOO_CONNECTED_STATE) {
    OnSessionEvent(ZOO_CONNECTING_STATE);
  }
  if (client_ != nullptr) zookeeper_process(client_, events);
  if (!Deliver()) return;
  UpdateInterest();
}

void ZooKeeperSession::UpdateInterest() {
  if (over()) return;
  fd_ = -1;
  int interest = 0;
  timeval wait = {};
  const int code = client_ == nullptr
                       ? ZSYSTEMERROR
                       : zookeeper_interest(client_, &fd_, &interest, &wait);
  io::Duration delay = std::chrono::seconds(wait.tv_sec) +
                       std::chrono::microseconds(wait.tv_usec);
  if (code != ZOK) delay = std::max(delay, kRetryDelay);
  if (code == ZOK && fd_ >= 0) delay = std::min(delay, LimitSilence(interest));
  if (code == ZOK && fd_ < 0 && loop_->Now() - last_silence_ < kRetryDelay)
    delay = std::min(delay, kNextServerDelay);
  timer_ = loop_->RunAfter(delay, [this] { Turn(0); });
  if (code != ZOK || fd_ < 0) return;
  if (std::exchange(must_reconnect_, false)) LeaveServer();
  const uint32_t events = ((interest & ZOOKEEPER_READ) ? EPOLLIN : 0u) |
                          ((interest & ZOOKEEPER_WRITE) ? EPOLLOUT : 0u);
  watch_ = std::make_unique<FdWatch>(
      loop_, fd_, events,
      [this](uint32_t now) {
        const bool broken = (now & (EPOLLERR | EPOLLHUP)) != 0;
        Turn(((now & EPOLLIN) || broken ? ZOOKEEPER_READ : 0) |
             ((now & EPOLLOUT) || broken ? ZOOKEEPER_WRITE : 0));
      },
      FdWatch::Priority::kUrgent);
}

// Leaves a server that has been silent for too long. Returns the time until it
// must be called again.
io::Duration ZooKeeperSession::LimitSilence(int interest) {
  constexpr io::Duration kNever = io::Duration::max();
  if (addresses_.size() < 2 || (negotiated_timeout_ && !is_urgent_))
    return kNever;
  if (state_ == State::kConnected && unanswered_ == 0) {
    waiting_since_.reset();
    // Only the arrival of the answer matters.
    check_server_ = loop_->RunAfter(io::kServerCheck, [this] {
      if (state_ == State::kConnected) Get("/", nullptr, [](const auto&) {});
    });
    return kNever;
  }
  const io::Instant now = loop_->Now();
  if (!waiting_since_) waiting_since_ = now;
  if (now - last_silence_ > kSilenceMemory) silences_ = 0;
  if (silences_ == std::size(kSilenceLimits)) return kNever;
  if (!memory_->IsSilent(Server(), now)) {
    const io::Instant deadline = *waiting_since_ + kSilenceLimits[silences_];
    if (now < deadline) return deadline - now;
    // It may be this process that has stalled, and not the server.
    pollfd ready = {fd_, POLLIN, 0};
    if ((interest & ZOOKEEPER_WRITE) != 0) ready.events |= POLLOUT;
    if (poll(&ready, 1, 0) > 0) return kNever;
    LOG(INFO) << "leaving the silent ZooKeeper server " << Server();
    ++silences_;
    memory_->NoteSilence(Server(), now);
  }
  last_silence_ = now;
  LeaveServer();
  return kNever;
}

// The client finds its socket broken, and goes on to the next server. The call
// fails only if the socket is broken already.
void ZooKeeperSession::LeaveServer() { shutdown(fd_, SHUT_RDWR); }

absl::Status ZooKeeperSession::React(int code, absl::string_view path) {
  const ZooKeeperError* const error = FindZooKeeperError(code);
  if (error == nullptr) {
    return absl::UnknownError(absl::StrCat(path, ": the unknown error ", code,
                                           "; see the servers' logs"));
  }
  if (error->reaction == ZooKeeperError::kReconnect) must_reconnect_ = true;
  if (error->reaction == ZooKeeperError::kGiveUp && !over()) {
    LOG(ERROR) << "ZooKeeper: " << error->message;
    OnSessionEvent(ZOO_AUTH_FAILED_STATE);
  }
  return absl::Status(error->status, absl::StrCat(path, ": ", error->message));
}

bool ZooKeeperSession::Deliver() {
  bool destroyed = false;
  destroyed_ = &destroyed;
  // Deliveries that these callbacks cause wait for the next turn.
  for (size_t left = deliveries_.size(); left > 0; --left) {
    const std::function<void()> delivery = std::move(deliveries_.front());
    deliveries_.pop_front();
    delivery();
    if (destroyed) return false;
  }
  destroyed_ = nullptr;
  return true;
}

// ---- Events ----

void ZooKeeperSession::OnSession(zhandle_t*, int type, int state, const char*,
                                 void* context) {
  if (type != ZOO_SESSION_EVENT) return;
  static_cast<ZooKeeperSession*>(context)->OnSessionEvent(state);
}

void ZooKeeperSession::OnSessionEvent(int state) {
  if (over()) return;
  if (state == ZOO_CONNECTED_STATE) {
    state_ = State::kConnected;
    memory_->NoteAnswer(server_ = Server());
    negotiated_timeout_ = milliseconds(zoo_recv_timeout(client_));
    const int64_t id = zoo_client_id(client_)->client_id;
    Queue([this, id] { listener_->OnConnected(id); });
  } else if (state == ZOO_EXPIRED_SESSION_STATE) {
    state_ = State::kExpired;
    Queue([this] { listener_->OnExpired(); });
  } else if (state == ZOO_AUTH_FAILED_STATE) {
    state_ = State::kRefused;
    Queue([this] { listener_->OnAuthenticationFailed(); });
  } else if (state_ == State::kConnected) {
    state_ = State::kConnecting;
    memory_->NoteFailure(server_);
    LookUp();
    Queue([this] { listener_->OnDisconnected(); });
  }
}

void ZooKeeperSession::OnAuthenticated(int code, const void* context) {
  if (code != ZAUTHFAILED) return;
  auto* session = static_cast<ZooKeeperSession*>(const_cast<void*>(context));
  session->OnSessionEvent(ZOO_AUTH_FAILED_STATE);
}

void ZooKeeperSession::OnWatch(zhandle_t*, int type, int, const char*,
                               void* context) {
  // Every watch also receives the session's events, and stays registered.
  if (type == ZOO_SESSION_EVENT) return;
  auto* watch = static_cast<Watch*>(context);
  ZooKeeperSession* const session = watch->session;
  const auto node = session->watches_.extract(watch);
  session->Queue(std::move(watch->callback));
}

// ---- Operations ----

template <typename T>
void ZooKeeperSession::Begin(const std::string& path, OnChange watch,
                             std::function<void(T)> done,
                             const std::function<int(Operation<T>*)>& begin) {
  auto* operation = new Operation<T>{this, path, nullptr, std::move(done)};
  ++unanswered_;
  wake_server_ = loop_->RunAfter(kWakeUpDelay, [this] {
    // Only the read's arrival matters, and not its result.
    if (unanswered_ > 0 && !over()) Get("/", nullptr, [](const auto&) {});
  });
  if (watch) {
    auto owned = std::make_unique<Watch>(Watch{this, std::move(watch)});
    operation->watch = owned.get();
    watches_[operation->watch] = std::move(owned);
  }
  // The client may find the connection broken and close its socket.
  watch_.reset();
  if (client_ == nullptr) return operation->Fail(ZCONNECTIONLOSS);
  const int code = begin(operation);
  if (code != ZOK) operation->Fail(code);
  TurnSoon(io::Duration::zero());
}

ACL_vector* ZooKeeperSession::Acl(bool hidden) const {
  // The creator may do all, and everyone else may read what is not hidden.
  static char kWorld[] = "world", kAnyone[] = "anyone", kAuth[] = "auth",
              kNone[] = "";
  static ACL restricted[] = {{ZOO_PERM_ALL, {kAuth, kNone}},
                             {ZOO_PERM_READ, {kWorld, kAnyone}}};
  static ACL_vector readable = {2, restricted}, closed = {1, restricted};
  if (credentials_.empty()) return &ZOO_OPEN_ACL_UNSAFE;
  return hidden ? &closed : &readable;
}

void ZooKeeperSession::Hide(const std::string& path, OnStatus done) {
  Begin<absl::Status>(
      path, nullptr, std::move(done), [&](auto* operation) -> int {
        if (credentials_.empty()) return ZINVALIDACL;
        return zoo_aset_acl(client_, path.c_str(), -1, Acl(/*hidden=*/true),
                            &OnStatusOnly, operation);
      });
}

void ZooKeeperSession::Create(const std::string& path, absl::string_view data,
                              CreateOptions options, OnPath done) {
  const int flags = (options.ephemeral ? ZOO_EPHEMERAL : 0) |
                    (options.sequential ? ZOO_SEQUENCE : 0);
  Begin<absl::StatusOr<std::string>>(
      path, nullptr, std::move(done), [&](auto* operation) -> int {
        if (data.size() > kMaxDataBytes) return ZBADARGUMENTS;
        return zoo_acreate(client_, path.c_str(), data.data(),
                           static_cast<int>(data.size()), Acl(hides_nodes_),
                           flags, &OnCreated, operation);
      });
}

void ZooKeeperSession::OnCreated(int code, const char* value,
                                 const void* data) {
  auto* operation = static_cast<Operation<absl::StatusOr<std::string>>*>(
      const_cast<void*>(data));
  if (code != ZOK) return operation->Fail(code);
  operation->Finish(std::string(value));
}

void ZooKeeperSession::Get(const std::string& path, OnChange watch,
                           OnZnode done) {
  Begin<absl::StatusOr<io::Znode>>(
      path, std::move(watch), std::move(done), [&](auto* operation) {
        return zoo_awget(client_, path.c_str(),
                         operation->watch == nullptr ? nullptr : &OnWatch,
                         operation->watch, &OnGot, operation);
      });
}

void ZooKeeperSession::OnGot(int code, const char* value, int size,
                             const Stat* stat, const void* data) {
  auto* operation = static_cast<Operation<absl::StatusOr<io::Znode>>*>(
      const_cast<void*>(data));
  if (code != ZOK) return operation->Fail(code);
  io::Znode node;
  // A node that was created without data has size -1.
  if (size > 0) node.data.assign(value, size);
  node.version = stat->version;
  node.ephemeral_owner = stat->ephemeralOwner;
  operation->Finish(std::move(node));
}

void ZooKeeperSession::GetChildren(const std::string& path, OnChange watch,
                                   OnChildren done) {
  Begin<absl::StatusOr<std::vector<std::string>>>(
      path, std::move(watch), std::move(done), [&](auto* operation) {
        return zoo_awget_children(
            client_, path.c_str(),
            operation->watch == nullptr ? nullptr : &OnWatch, operation->watch,
            &OnGotChildren, operation);
      });
}

void ZooKeeperSession::OnGotChildren(int code, const String_vector* names,
                                     const void* data) {
  auto* operation =
      static_cast<Operation<absl::StatusOr<std::vector<std::string>>>*>(
          const_cast<void*>(data));
  if (code != ZOK) return operation->Fail(code);
  std::vector<std::string> sorted(names->data, names->data + names->count);
  std::sort(sorted.begin(), sorted.end());
  operation->Finish(std::move(sorted));
}

void ZooKeeperSession::Set(const std::string& path, absl::string_view data,
                           int32_t version, OnStatus done) {
  Begin<absl::Status>(path, nullptr, std::move(done),
                      [&](auto* operation) -> int {
                        if (data.size() > kMaxDataBytes) return ZBADARGUMENTS;
                        return zoo_aset(client_, path.c_str(), data.data(),
                                        static_cast<int>(data.size()), version,
                                        &OnSet, operation);
                      });
}

void ZooKeeperSession::OnSet(int code, const Stat*, const void* data) {
  auto* operation =
      static_cast<Operation<absl::Status>*>(const_cast<void*>(data));
  operation->Finish(operation->session->React(code, operation->path));
}

void ZooKeeperSession::Delete(const std::string& path, int32_t version,
                              OnStatus done) {
  Begin<absl::Status>(path, nullptr, std::move(done), [&](auto* operation) {
    return zoo_adelete(client_, path.c_str(), version, &OnStatusOnly,
                       operation);
  });
}

void ZooKeeperSession::OnStatusOnly(int code, const void* data) {
  auto* operation =
      static_cast<Operation<absl::Status>*>(const_cast<void*>(data));
  operation->Finish(operation->session->React(code, operation->path));
}

void ZooKeeperSession::Multi(
    const std::vector<CoordinationSession::Operation>& operations,
    OnStatus done) {
  using Kind = CoordinationSession::Operation::Kind;
  if (absl::Status valid = CheckMulti(operations); !valid.ok()) {
    return Queue([done = std::move(done), valid] { done(valid); });
  }
  std::vector<zoo_op_t> ops(operations.size());
  for (size_t i = 0; i < ops.size(); ++i) {
    const auto& [kind, path, data, version] = operations[i];
    const int size = static_cast<int>(data.size());
    if (kind == Kind::kCreate) {
      zoo_create_op_init(&ops[i], path.c_str(), data.data(), size,
                         Acl(hides_nodes_), 0, nullptr, 0);
    } else if (kind == Kind::kSet) {
      zoo_set_op_init(&ops[i], path.c_str(), data.data(), size, version,
                      nullptr);
    } else if (kind == Kind::kDelete) {
      zoo_delete_op_init(&ops[i], path.c_str(), version);
    } else {
      zoo_check_op_init(&ops[i], path.c_str(), version);
    }
  }
  // The client writes to these until the operation ends, so `done` owns them.
  const auto results =
      std::make_shared<std::vector<zoo_op_result_t>>(ops.size());
  Begin<absl::Status>(
      "a transaction", nullptr,
      [results, done = std::move(done)](const absl::Status& s) { done(s); },
      [&](auto* operation) {
        return zoo_amulti(client_, static_cast<int>(ops.size()), ops.data(),
                          results->data(), &OnStatusOnly, operation);
      });
}

// ---- Options ----

namespace {

absl::Status CheckServer(const std::string& server) {
  const size_t colon = server.rfind(':');
  int port = 0;
  if (colon == std::string::npos || colon == 0 ||
      !absl::SimpleAtoi(server.substr(colon + 1), &port) || port < 1 ||
      port > 65535 || server.find_first_of(", /") != std::string::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", server, "' is not host:port"));
  }
  return absl::OkStatus();
}

absl::Status Check(const io::Coordination::Options& options) {
  if (options.servers.empty()) {
    return absl::InvalidArgumentError("no ZooKeeper servers");
  }
  for (const std::string& server : options.servers) {
    RETURN_IF_ERROR(CheckServer(server));
  }
  if (options.session_timeout < milliseconds(1) ||
      options.session_timeout > milliseconds(INT_MAX)) {
    return absl::InvalidArgumentError("session timeout out of range");
  }
  if (!options.credentials.empty() &&
      !absl::StrContains(options.credentials, ':')) {
    return absl::InvalidArgumentError("credentials are not user:password");
  }
  return absl::OkStatus();
}

}  // namespace

ZooKeeperCoordination::ZooKeeperCoordination(EventLoop* loop,
                                             LookUpHost look_up)
    : loop_(loop),
      resolver_(std::make_shared<Resolver>(loop, std::move(look_up))),
      memory_(std::make_shared<ServerMemory>()),
      sessions_(std::make_shared<ZooKeeperSession::Sessions>()) {}

ZooKeeperCoordination::~ZooKeeperCoordination() = default;

absl::StatusOr<std::unique_ptr<io::CoordinationSession>>
ZooKeeperCoordination::Connect(const Options& options,
                               io::CoordinationSession::Listener* listener) {
  RETURN_IF_ERROR(Check(options));
  return std::make_unique<ZooKeeperSession>(loop_, resolver_, memory_,
                                            sessions_, options, listener);
}

void ZooKeeperCoordination::CloseSessions() {
  for (ZooKeeperSession* session : *sessions_) session->Close();
}

}  // namespace quorate::prod
