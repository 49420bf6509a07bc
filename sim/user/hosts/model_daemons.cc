#include "sim/user/hosts/model_daemons.h"

#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::sim {
namespace {

JoinedHost::Unit UnitOf(absl::string_view program) {
  return program == "master"  ? JoinedHost::kMaster
         : program == "agent" ? JoinedHost::kAgent
                              : JoinedHost::kIdle;
}

class ModelDaemons final : public settings::Daemons {
 public:
  ModelDaemons(JoinedHost& host, Process& process,
               std::shared_ptr<hosts::Renewer> renewer)
      : host_(host),
        process_(process),
        updater_(process, *this, hosts::kDefaultDirectory,
                 [&process](const std::string& path, const std::string& text) {
                   return process.disk().WriteFileDurably(path, text);
                 }),
        renewer_(std::move(renewer)) {
    renewer_->make_report =
        std::bind_front(&settings::Updater::MakeReport, &updater_);
    renewer_->on_order =
        std::bind_front(&settings::Updater::OnOrder, &updater_);
  }

  void Check(const settings::Program&, const settings::Values& values,
             io::Job::Done done) override {
    const bool invalid =
        absl::StrContains(settings::ValuesText(values), "=invalid\n");
    Answer(invalid ? absl::InvalidArgumentError("the value is invalid")
                   : absl::OkStatus(),
           done);
  }

  void Restart(const settings::Program& program, io::Job::Done done) override {
    const JoinedHost::Unit unit = UnitOf(program.name);
    if (unit == JoinedHost::kIdle)
      return Answer(absl::CancelledError("it is not modelled"), done);
    host_.world().After(io::Duration::zero(), "restart for settings",
                        [host = &host_, unit] {
                          if (Process* running = host->process(unit))
                            running->Terminate();
                        });
    Answer(absl::OkStatus(), done);
  }

  std::string RunningFlags(const settings::Program& program) override {
    const JoinedHost::Unit unit = UnitOf(program.name);
    return host_.process(unit) == nullptr ? "" : host_.running_flags[unit];
  }

 private:
  void Answer(const absl::Status& status, const io::Job::Done& done) {
    timer_ = process_.clock().RunAfter(std::chrono::seconds(2),
                                       [status, done] { done(status); });
  }

  JoinedHost& host_;
  Process& process_;
  io::Timer timer_;
  settings::Updater updater_;
  const std::shared_ptr<hosts::Renewer> renewer_;
};

}  // namespace

bool LoadSettings(JoinedHost& host, JoinedHost::Unit unit) {
  std::string& text = host.running_flags[unit];
  text = absl::StrCat(host.world().now().time_since_epoch().count(),
                      "\n--quiet=false  (default)\n");
  bool works = true;
  for (const auto& [name, value] :
       settings::ParseValues(HostFile(host, settings::kValuesFile))) {
    const size_t dot = name.find('.');
    if (UnitOf(name.substr(0, dot)) != unit) continue;
    absl::StrAppend(&text, "--", name.substr(dot + 1), "=", value,
                    "  (mesos settings)\n");
    works &= value != "hangs" && value != "hangs-on-" + host.name();
  }
  return works;
}

std::shared_ptr<void> WithUpdater(JoinedHost& host, Process& process,
                                  std::shared_ptr<hosts::Renewer> renewer) {
  return std::make_shared<ModelDaemons>(host, process, std::move(renewer));
}

}  // namespace quorate::sim
