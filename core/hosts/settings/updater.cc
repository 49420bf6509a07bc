#include "core/hosts/settings/updater.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "core/hosts/join_token.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::settings {
namespace {

// During a trial it has the id of the order on a line, and the old values.
constexpr char kUndoFile[] = "host/settings.undo";
constexpr char kTriedFile[] = "host/settings.programs";  // Those on trial.
constexpr size_t kMaxErrorBytes = 1000;
constexpr size_t kMaxShownBytes = 4096;

// A line has the form "--name=value  (source)".
void AddFlags(const Program& program, const std::string& text, Flags& out) {
  for (const absl::string_view view : absl::StrSplit(text, '\n')) {
    const std::string line(view);
    const size_t equals = line.find('=');
    const size_t open = line.rfind("  (");
    if (!line.starts_with("--") || open == line.npos || equals > open) continue;
    Flags::Flag& flag = *out.add_flags();
    flag.set_name(absl::StrCat(program.name, ".", line.substr(2, equals - 2)));
    const std::string value = line.substr(equals + 1, open - equals - 1);
    flag.set_value(value.size() > kMaxShownBytes
                       ? "sha256:" + hosts::HexHash(value)
                       : value);
    flag.set_source(line.substr(open + 3, line.size() - open - 4));
  }
}

}  // namespace

Updater::Updater(io::Environment& environment, Daemons& daemons,
                 const std::string& directory, Replace replace)
    : environment_(environment),
      daemons_(daemons),
      directory_(directory + "/"),
      replace_(std::move(replace)),
      work_queue_(environment.NewWorkQueue("settings")) {
  Begin(Order());
}

std::string Updater::MakeReport() {
  Report report = report_;
  for (const Program& program : kPrograms) {
    AddFlags(program, daemons_.RunningFlags(program), *report.mutable_flags());
    if (phase_ == Phase::kAwaitingVerdict && restarted_.contains(program.name))
      report.add_restarted(program.name);
  }
  report.set_flags_hash(hosts::HexHash(report.flags().SerializeAsString()));
  // The flags are repeated only if an order shows that the leader lacks them.
  if (std::exchange(leaders_hash_, report.flags_hash()) == report.flags_hash())
    report.clear_flags();
  return report.SerializeAsString();
}

void Updater::OnOrder(const std::string& bytes) {
  Order order;
  if (!order.ParseFromString(bytes)) {
    LOG(WARNING) << "the leader's order about settings is malformed";
    return;
  }
  leaders_hash_ = order.flags_hash();
  if (phase_ == Phase::kIdle) return Begin(order);
  if (phase_ != Phase::kAwaitingVerdict) return;
  if (order.id() != order_.id())
    return Revert(absl::AbortedError("the leader has withdrawn its order"));
  if (order.has_obstacle()) OnVerdict(order.obstacle());
}

// The files are read each time, because `mesos join` also writes them.
void Updater::Begin(const Order& order) {
  phase_ = Phase::kBusy;
  order_ = order;
  if (order_.id() == report_.finished()) order_.clear_id();
  OnDisk([this] { return ReadFiles(); },
         std::bind_front(&Updater::OnRead, this));
}

absl::Status Updater::ReadFiles() {
  for (const char* file : {kValuesFile, kUndoFile, kTriedFile, kPortsFile}) {
    const auto text = environment_.disk().ReadFile(directory_ + file);
    if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
    files_[file] = text.value_or("");
  }
  const std::string ports = absl::StrJoin(order_.marathon_ports(), ",");
  return ports.empty() || ports == files_[kPortsFile]
             ? absl::OkStatus()
             : Write(kPortsFile, ports);
}

void Updater::OnRead(const absl::Status& read) {
  const Values current = ParseValues(files_[kValuesFile]);
  const std::pair<std::string, std::string> undo =
      absl::StrSplit(files_[kUndoFile], absl::MaxSplits('\n', 1));
  uint64_t id = 0;
  const bool interrupted = absl::SimpleAtoi(undo.first, &id);
  if (read.ok() || !report_.has_values())
    report_.set_values(interrupted ? undo.second : ValuesText(current));
  if (!read.ok()) return Finish(read);
  if (interrupted) {
    order_.set_id(id);
    // An earlier attempt may have written the old values, and restarted
    // nothing.
    changed_ = absl::StrSplit(files_[kTriedFile], ',', absl::SkipEmpty());
    return Revert(absl::AbortedError(
        "the host or mesos-renew stopped while it tried the settings"));
  }
  if (!order_.has_id()) return Finish(absl::OkStatus());
  changed_ = ChangedPrograms(current, ParseValues(order_.values()));
  Check();
}

void Updater::Check() {
  const Values values = ParseValues(order_.values());
  const uint16_t port = MarathonPort(values);
  if (port != MarathonPort(ParseValues(report_.values()))) {
    const absl::Status bound =
        io::WithoutTls(environment_.network())
            .Listen({"0.0.0.0", port}, [](std::unique_ptr<io::Connection>) {})
            .status();
    if (!bound.ok()) {
      return Finish(absl::FailedPreconditionError(absl::StrCat(
          "Marathon cannot have port ", port, " (", bound.message(),
          "); choose one that no app or program uses")));
    }
  }
  ForEach(
      changed_,
      [this, values](const Program& program, const io::Job::Done& done) {
        daemons_.Check(program, values, done);
      },
      [this](const absl::Status& checked) {
        checked.ok() && !order_.only_check() ? Try() : Finish(checked);
      });
}

void Updater::Try() {
  restarted_.clear();
  const Step restart = [this](const Program& program,
                              const io::Job::Done& done) {
    LOG(INFO) << "restarting " << program.unit << " with new settings";
    restarted_[program.name] = daemons_.RunningFlags(program);
    daemons_.Restart(program,
                     [this, program, done](const absl::Status& status) {
                       if (!absl::IsCancelled(status)) return done(status);
                       restarted_.erase(program.name);
                       done(absl::OkStatus());
                     });
  };
  OnDisk(
      [this] {
        RETURN_IF_ERROR(Write(kTriedFile, absl::StrJoin(changed_, ",")));
        RETURN_IF_ERROR(Write(
            kUndoFile, absl::StrCat(order_.id(), "\n", report_.values())));
        return Write(kValuesFile, order_.values());
      },
      [this, restart](const absl::Status& written) {
        if (!written.ok()) return Finish(written);
        ForEach(changed_, restart,
                std::bind_front(&Updater::OnRestarted, this));
      });
}

void Updater::OnRestarted(const absl::Status& restarted) {
  if (!restarted.ok()) return Revert(restarted);
  if (restarted_.empty()) return Keep();
  phase_ = Phase::kAwaitingVerdict;
  steady_since_.reset();
  obstacle_ = "no master leads";
  deadline_ = environment_.clock().RunAfter(kTrialTime, [this] {
    Revert(absl::DeadlineExceededError("after the restart, " + obstacle_));
  });
}

void Updater::OnVerdict(std::string obstacle) {
  std::string all_flags;
  for (const auto& [name, before] : restarted_) {
    const Program& program = *FindProgram(name);
    const std::string running = daemons_.RunningFlags(program);
    if (running.empty() || running == before)
      obstacle =
          absl::StrCat(program.unit, " does not run with the new settings");
    all_flags += running;
  }
  obstacle_ =
      obstacle.empty() ? "the programs or the leader keep ending" : obstacle;
  if (!obstacle.empty()) return steady_since_.reset();
  const io::Instant now = environment_.clock().Now();
  if (std::exchange(steady_flags_, all_flags) != all_flags || !steady_since_)
    steady_since_ = now;
  if (now - *steady_since_ >= kSteadyTime) Keep();
}

void Updater::Keep() {
  phase_ = Phase::kBusy;
  deadline_.Cancel();
  OnDisk([this] { return Write(kUndoFile, ""); },
         [this](const absl::Status& written) {
           if (!written.ok()) return Revert(written);
           report_.set_values(order_.values());
           Finish(written);
         });
}

void Updater::Revert(const absl::Status& cause) {
  phase_ = Phase::kBusy;
  deadline_.Cancel();
  LOG(WARNING) << "going back to the earlier settings: " << cause.message();
  const auto outcome = std::make_shared<std::string>(cause.message());
  const Step restart = [this, outcome](const Program& program,
                                       const io::Job::Done& done) {
    daemons_.Restart(
        program, [program, outcome, done](const absl::Status& status) {
          if (!status.ok() && !absl::IsCancelled(status))
            absl::StrAppend(outcome.get(), "; ", program.unit,
                            " also fails with the earlier settings");
          done(absl::OkStatus());
        });
  };
  // No order may ever come, so a write that fails is repeated from here.
  const auto end = [this, outcome](const absl::Status& written) {
    if (written.ok()) return Finish(absl::AbortedError(*outcome));
    LOG(WARNING) << "cannot restore the settings: " << written.message();
    report_.set_finished(order_.id());
    report_.set_error(std::string(written.message()));
    deadline_ =
        environment_.clock().RunAfter(kTrialTime, [this] { Begin(Order()); });
  };
  OnDisk([this] { return Write(kValuesFile, report_.values()); },
         [this, restart, end](const absl::Status& written) {
           if (!written.ok()) return end(written);
           ForEach(changed_, restart, [this, end](const absl::Status&) {
             OnDisk([this] { return Write(kUndoFile, ""); }, end);
           });
         });
}

void Updater::Finish(const absl::Status& outcome) {
  phase_ = Phase::kIdle;
  LOG_IF(WARNING, !outcome.ok()) << "settings: " << outcome.message();
  if (!order_.has_id()) return;
  report_.set_finished(order_.id());
  report_.set_error(
      flags::Printable(outcome.message().substr(0, kMaxErrorBytes)));
}

void Updater::ForEach(Programs programs, const Step& step,
                      const io::Job::Done& done) {
  if (programs.empty()) return done(absl::OkStatus());
  const Program* program =
      FindProgram(programs.extract(programs.begin()).value());
  // A later release may have written the name.
  if (program == nullptr) return ForEach(programs, step, done);
  step(*program, [this, programs, step, done](const absl::Status& status) {
    status.ok() ? ForEach(programs, step, done) : done(status);
  });
}

void Updater::OnDisk(const std::function<absl::Status()>& work,
                     const io::Job::Done& done) {
  const auto status = std::make_shared<absl::Status>();
  work_queue_->Run([work, status] { *status = work(); },
                   [done, status] { done(*status); });
}

absl::Status Updater::Write(const char* file, const std::string& text) {
  return replace_(directory_ + file, text);
}

}  // namespace quorate::settings
