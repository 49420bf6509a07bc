// Keeps the files of a joined host current: its keys and certificate, the lists
// of masters and Marathons, and the copy of the shared files. The programs read
// them again by themselves.
//
// Each round reads the files, asks the leader, and replaces what has changed.
// The renewer logs in with the host's password, which outlasts a certificate.
// If no leader answers, a master's host signs its own certificate, because the
// masters need valid ones to elect a leader. After a round that has changed
// nothing, a cluster's only master withholds its answer until it has news.

#ifndef QUORATE_CORE_HOSTS_RENEWER_H_
#define QUORATE_CORE_HOSTS_RENEWER_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/hosts/files.h"
#include "core/hosts/master_survey.h"
#include "core/hosts/recovery_relay.h"
#include "core/protocol/client/channel.h"
#include "io/environment.h"

namespace quorate::hosts {

class Renewer {
 public:
  // Between two rounds. The leader of a large cluster asks for a longer pause.
  static constexpr io::Duration kMinPause = std::chrono::seconds(2);
  static constexpr io::Duration kMaxPause = std::chrono::minutes(2);

  // Replaces a file atomically and durably, and keeps its permissions. Blocks.
  using Replace = std::function<absl::Status(const std::string& path,
                                             const std::string& text)>;

  // `network` verifies servers with the cluster's authority, and presents no
  // certificate. `unverified` accepts any server. The references outlive the
  // renewer, which starts at once.
  Renewer(io::Environment& environment, io::Network& network,
          io::Network& unverified, const Pki& pki, std::string directory,
          Replace replace);

  // A problem of the last round, which is logged when it changes.
  const absl::Status& problem() const { return problem_; }
  bool removed() const { return removed_; }

  // If they are set, each round also carries a report about settings to the
  // leader, and its order back.
  std::function<std::string()> make_report;
  std::function<void(const std::string&)> on_order;

 private:
  // The work queue owns it while it reads or writes.
  struct Round {
    Files stored;
    Files wanted;
    Identity identity;
    std::vector<io::Endpoint> masters;
    std::optional<SharedFiles> shared;  // Only on a master's host.
    KeyPlan keys;                       // The plan that the files have reached.
    absl::Status key_problem;
    absl::Status problem;
  };

  // Keeps the last result, because parsing took much of an idle round.
  template <typename T>
  class Parsed {
   public:
    template <typename Parse>
    const absl::StatusOr<T>& Of(const std::string& text, Parse parse) {
      if (!result_.ok() || text != text_) result_ = parse(text_ = text);
      return result_;
    }

   private:
    std::string text_;
    absl::StatusOr<T> result_;
  };

  void Begin();
  absl::Status ReadFiles();
  absl::Status ReadSharedFiles();
  void SurveyMasters();
  void Ask();
  void Send(json::Value::Object report, bool due, bool may_wait);
  void OnAnswer(bool due, const absl::StatusOr<std::string>& body);
  absl::Status TakeAnswer(const absl::StatusOr<std::string>& body);
  absl::Status TakeCertificate(const absl::StatusOr<std::string>& certificate);
  void WriteFiles();
  void End();
  void WatchSharedFiles(const std::vector<std::string>& paths);

  io::Environment& environment_;
  io::Network& network_;
  const Pki& pki_;
  const std::string directory_;
  const Replace replace_;
  // The part of its lifetime after which a certificate is renewed.
  const double renewal_point_;

  Round round_;
  Parsed<SharedFiles> shared_copy_;  // Like `round_`, the work queue uses it.
  Parsed<Validity> validity_;
  io::Duration pause_ = kMinPause;
  bool removed_ = false;  // As the last leader that answered has said.
  absl::Status problem_;
  std::string last_report_;
  // The hash of the last answer, if its round has changed nothing.
  std::string known_answer_;
  bool waits_ = false;  // The master may be withholding its answer.
  // The texts of the shared files, which the work queue reads into the first.
  std::vector<std::string> watched_texts_;
  std::optional<std::vector<std::string>> known_texts_;
  io::Timer watch_;
  MasterSurvey survey_{environment_.clock(), network_};
  std::vector<io::Endpoint> surveyed_;
  int rounds_since_survey_ = 0;
  RecoveryRelay relay_;
  std::vector<io::Endpoint> channel_masters_;
  std::unique_ptr<client::Channel> channel_;
  io::Timer timer_;
  // Last, so that it waits for its work before the other members are destroyed.
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_RENEWER_H_
