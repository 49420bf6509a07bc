// One TCP stream on the event loop. Private to prod/platform/network.

#ifndef QUORATE_PROD_PLATFORM_NETWORK_TCP_CONNECTION_H_
#define QUORATE_PROD_PLATFORM_NETWORK_TCP_CONNECTION_H_

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "io/network.h"
#include "prod/event_loop.h"
#include "prod/platform/network/end_probe.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// After which silence of the peer's kernel a connection is given up.
inline constexpr unsigned kSilentPeerMilliseconds = 60'000;

class TcpConnection final : public io::Connection, public EndProbe {
 public:
  // `fd` is connected and non-blocking.
  TcpConnection(EventLoop* loop, UniqueFd fd, io::Endpoint local,
                io::Endpoint peer);
  ~TcpConnection() override;

  void Start(Listener* listener) override;
  bool Write(absl::string_view bytes) override;
  size_t queued_bytes() const override { return queued_bytes_; }
  void CloseWrite() override;
  void PauseReading() override;
  void ResumeReading() override;
  void Prioritize() override;
  io::Endpoint local() const override { return local_; }
  io::Endpoint peer() const override { return peer_; }
  bool HasPeerEnded() const override;

 private:
  // The limits of one read and of all reads in one turn, so that a fast peer
  // does not keep the others waiting.
  static constexpr size_t kReadBytes = 64 << 10;
  static constexpr size_t kReadBytesPerTurn = 256 << 10;
  // The queue is freed in pieces of this size as it is sent, so that its memory
  // stays close to queued_bytes().
  static constexpr size_t kPieceBytes = 256 << 10;

  enum class Output {
    kOpen,
    kClosing,  // CloseWrite was called; the queue is not yet sent.
    kClosed,   // The FIN has been sent.
  };

  bool wants_input() const {
    return listener_ != nullptr && !paused_ && !input_ended_;
  }

  bool can_write() const {
    return fd_ && output_ == Output::kOpen && write_error_.ok();
  }

  void OnEvents(uint32_t events);
  // These return false when the stream is gone, or a callback destroyed this.
  [[nodiscard]] bool Read();
  [[nodiscard]] bool OnInputEnd();
  [[nodiscard]] bool Flush();
  [[nodiscard]] bool OnWriteError(int error);
  [[nodiscard]] bool Notify(const std::function<void(Listener*)>& event);
  [[nodiscard]] bool CloseIfBothEnded();

  // Closes the socket and notifies the listener. Must be the caller's last
  // step.
  void Close(absl::Status reason);
  void DropQueue();
  void ScheduleFlush();
  void UpdateWatch();
  void SchedulePeerCheck();
  void CheckPeer();
  void SetKernelTimeout(bool on);

  EventLoop* const loop_;
  const io::Endpoint local_;
  const io::Endpoint peer_;
  UniqueFd fd_;  // Invalid once the stream has ended.
  FdWatch::Priority priority_ = FdWatch::Priority::kOrdinary;
  std::unique_ptr<FdWatch> watch_;
  Listener* listener_ = nullptr;

  bool paused_ = false;
  bool input_ended_ = false;
  // The kernel has reported the end of both directions while reading is paused.
  // It would repeat that incessantly, so the socket is not watched until
  // reading resumes.
  bool hung_up_ = false;

  Output output_ = Output::kOpen;
  std::list<std::string> queue_;
  size_t sent_ = 0;  // The bytes of the first piece that have been written.
  size_t queued_bytes_ = 0;
  bool kernel_full_ = false;
  bool writable_due_ = false;  // Write() has returned false.
  // Writing failed. What the peer had sent before is still delivered.
  absl::Status write_error_;
  bool flush_scheduled_ = false;
  io::Timer flush_;
  bool has_kernel_timeout_ = true;
  size_t sent_since_idle_ = 0;
  bool peer_check_scheduled_ = false;
  io::Timer peer_check_;

  // Why the stream has ended, kept until there is a listener to notify.
  std::optional<absl::Status> unreported_close_;
  io::Timer report_close_;

  // Points into the frame of the function that is calling the listener.
  bool* destroyed_ = nullptr;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_NETWORK_TCP_CONNECTION_H_
