#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "prod/platform/disk/disk.h"
#include "prod/platform/disk/file_events.h"

namespace quorate::prod {
namespace {

// inotify reports neither a new mount nor a write through mmap.
constexpr io::Duration kMaxWaitForChange = std::chrono::minutes(1);

struct Job {
  std::function<void()> work;
  std::function<void()> done;
};

// Signals are for the loop's thread: the kernel gives them to any that does not
// block them, and there they would end the process.
std::thread NewThread(std::function<void()> work) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread thread(std::move(work));
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return thread;
}

class ThreadWorkQueue final : public io::WorkQueue {
 public:
  ThreadWorkQueue(EventLoop* loop, absl::string_view name)
      : loop_(loop),
        alive_(std::make_shared<bool>(true)),
        thread_(NewThread([this] { Work(); })) {
    // The kernel keeps 15 characters of a thread's name.
    const std::string short_name(name.substr(0, 15));
    pthread_setname_np(thread_.native_handle(), short_name.c_str());
  }

  ~ThreadWorkQueue() override {
    *alive_ = false;
    std::deque<std::shared_ptr<Job>> dropped;
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      dropped.swap(jobs_);
      stopping_ = true;
    }
    changed_.notify_one();
    thread_.join();
  }

  void Run(std::function<void()> work, std::function<void()> done) override {
    auto job = std::make_shared<Job>(Job{std::move(work), std::move(done)});
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      jobs_.push_back(std::move(job));
    }
    changed_.notify_one();
  }

  void RunAfterChange(const std::vector<std::string>& paths,
                      std::function<void()> work,
                      std::function<void()> done) override {
    const auto watch_and_work = [this, paths, work = std::move(work)] {
      watched_ = events_.Watch(paths) ? paths : std::vector<std::string>();
      work();
    };
    if (watched_.empty() || watched_ != paths)
      return Run(watch_and_work, std::move(done));
    const auto release = [this, watch_and_work, done = std::move(done)] {
      change_.reset();
      end_of_wait_.Cancel();
      Run(watch_and_work, done);
    };
    change_ = std::make_unique<FdWatch>(loop_, events_.fd(), EPOLLIN,
                                        [release](uint32_t) { release(); });
    end_of_wait_ = loop_->RunAfter(kMaxWaitForChange, release);
  }

 private:
  void Work() {
    while (true) {
      std::shared_ptr<Job> job;
      {
        std::unique_lock<std::mutex> lock(mutex_);
        changed_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
        if (stopping_) return;
        job = std::move(jobs_.front());
        jobs_.pop_front();
      }
      job->work();
      // The job goes back with all that it holds: what is made on the loop is
      // destroyed there.
      loop_->Post([alive = alive_, job = std::move(job)] {
        if (*alive) job->done();
      });
    }
  }

  EventLoop* const loop_;
  // Whether `done` may still run. Only the loop's thread uses it.
  const std::shared_ptr<bool> alive_;
  // These two are the thread's while the work of RunAfterChange runs.
  FileEvents events_;
  std::vector<std::string> watched_;
  std::unique_ptr<FdWatch> change_;
  io::Timer end_of_wait_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::shared_ptr<Job>> jobs_;  // Guarded by mutex_.
  bool stopping_ = false;                  // Guarded by mutex_.
  std::thread thread_;                     // Last: begins when all is there.
};

}  // namespace

std::unique_ptr<io::WorkQueue> NewThreadWorkQueue(EventLoop* loop,
                                                  absl::string_view name) {
  return std::make_unique<ThreadWorkQueue>(loop, name);
}

}  // namespace quorate::prod
