// LevelDB over io::Disk, on one thread, in production and in the simulator.
//
// LevelDB wants a background thread for compactions. Here Schedule only queues
// them. The database's user drains the queue after each operation and before
// closing, so that LevelDB never waits for one:
//
//   LevelDbEnv env(disk);
//   options.env = &env;
//   leveldb::DB::Open(options, path, &db);   env.Drain();
//   db->Write(...);                          env.Drain();

#ifndef QUORATE_CORE_LOG_STORAGE_LEVELDB_ENV_H_
#define QUORATE_CORE_LOG_STORAGE_LEVELDB_ENV_H_

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "io/disk.h"
#include "leveldb/env.h"

namespace quorate::log {

// Marks the message of an error that a full disk caused.
inline constexpr char kDiskFullMark[] = "disk full: ";

// New and renamed files are durable once they are synced: where LevelDB relies
// on the file system for that, this class also syncs the directory.
class LevelDbEnv final : public leveldb::Env {
 public:
  // Records the first disk error, and whether the disk was full.
  class Errors {
   public:
    leveldb::Status Report(const absl::Status& status);
    absl::Status Take();
    const absl::Status& full() const { return full_; }

   private:
    absl::Status first_;
    absl::Status full_;
  };

  explicit LevelDbEnv(io::Disk& disk) : disk_(disk) {}

  // A table is synced whenever it has grown by this much; 0 means never.
  void set_table_sync_bytes(uint64_t bytes) { table_sync_bytes_ = bytes; }

  // Must be called before a database is opened.
  void Begin();
  // Removes the files that a failed Open created. Nothing refers to them, and
  // each attempt would fill the disk further.
  void RemoveMade();
  // Runs the scheduled compactions, including those that they schedule.
  void Drain();
  // Whether Drain has anything to run.
  bool has_scheduled() const { return !scheduled_.empty(); }

  // Returns ResourceExhausted from the moment the disk was full until the next
  // Begin. Anything that LevelDB appended after a short write would be
  // unreadable.
  absl::Status Full() const;

  // Converts the result of a LevelDB operation. A disk error since the last
  // call is returned unchanged; any other error becomes DataLoss.
  absl::Status Take(const leveldb::Status& status);

  leveldb::Status NewSequentialFile(const std::string& path,
                                    leveldb::SequentialFile** result) override;
  leveldb::Status NewRandomAccessFile(
      const std::string& path, leveldb::RandomAccessFile** result) override;
  leveldb::Status NewWritableFile(const std::string& path,
                                  leveldb::WritableFile** result) override;
  leveldb::Status NewAppendableFile(const std::string& path,
                                    leveldb::WritableFile** result) override;
  bool FileExists(const std::string& path) override;
  leveldb::Status GetChildren(const std::string& path,
                              std::vector<std::string>* result) override;
  leveldb::Status RemoveFile(const std::string& path) override;
  leveldb::Status CreateDir(const std::string& path) override;
  leveldb::Status RemoveDir(const std::string& path) override;
  leveldb::Status GetFileSize(const std::string& path, uint64_t* size) override;
  leveldb::Status RenameFile(const std::string& from,
                             const std::string& to) override;
  leveldb::Status LockFile(const std::string& path,
                           leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  void Schedule(void (*function)(void*), void* argument) override;
  void StartThread(void (*function)(void*), void* argument) override;
  leveldb::Status GetTestDirectory(std::string* path) override;
  leveldb::Status NewLogger(const std::string& path,
                            leveldb::Logger** result) override;
  // LevelDB only measures compactions with it.
  uint64_t NowMicros() override { return 0; }
  void SleepForMicroseconds(int micros) override;

 private:
  leveldb::Status Report(const absl::Status& status) {
    return errors_.Report(status);
  }

  io::Disk& disk_;
  Errors errors_;
  std::deque<std::function<void()>> scheduled_;
  // Files made since Begin, and since CURRENT was replaced.
  std::vector<std::string> made_;
  uint64_t table_sync_bytes_ = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_LEVELDB_ENV_H_
