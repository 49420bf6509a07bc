#include "sim/world/script.h"

#include <csignal>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/world/containers.h"
#include "sim/world/stdio.h"

namespace quorate::sim {
namespace {

constexpr int kNotFoundStatus = 127;

}  // namespace

void AppendToFile(FileSystem& files, const std::string& path,
                  absl::string_view text, const FileSystem::Place& near) {
  auto place = files.Locate(path, near);
  if (!place.ok()) return;
  if (place->node == nullptr) {
    place->node = std::make_shared<FileSystem::Node>();
    files.Link(*place->directory, place->name, place->node);
  }
  if (text.empty()) return;
  FileSystem::Node& file = *place->node;
  files.Write(file, file.content.size(), text).IgnoreError();
}

Script::Script(Host& host, const io::ContainerSpec& spec, Callbacks callbacks)
    : host_(host),
      callbacks_(std::move(callbacks)),
      directory_(spec.directory),
      stdout_path_(spec.stdout_path),
      variables_(spec.environment) {
  if (spec.isolation != nullptr) {
    pipes_ = host.containers().stdio.Find(spec.isolation->stdio[1]);
  }
  if (pipes_ != nullptr) {
    pipes_->Open([this] {
      if (std::exchange(awaits_input_, false)) Wait(io::Duration::zero());
    });
  }
  // The program of a follower is a process of its own; see stack/git_server.h.
  const bool is_follower =
      spec.arguments[2].find("mesos follow --follower=") != std::string::npos;
  const std::string marked =
      is_follower ? "sleep 100000000"
                  : absl::StrReplaceAll(spec.arguments[2], {{"&&", ";&"}});
  for (absl::string_view part : absl::StrSplit(marked, ';')) {
    steps_.emplace_back(absl::StripAsciiWhitespace(part));
  }
  Wait(kForkCost);
}

void Script::Stop() {
  stopped_ = true;
  if (pipes_ != nullptr) std::exchange(pipes_, nullptr)->Close();
  if (event_ != 0) host_.world().Cancel(std::exchange(event_, 0));
}

void Script::Arm() {
  if (event_ != 0) host_.world().Cancel(std::exchange(event_, 0));
  if (host_.asleep()) return;
  const io::Instant when = host_.clock().WhenItIs(due_);
  event_ = host_.world().After(when - host_.world().now(), "script",
                               [this] { Fire(); });
}

void Script::Wait(io::Duration time) {
  due_ = host_.clock().Now() + time;
  Arm();
}

void Script::Fire() {
  event_ = 0;
  if (host_.asleep() || host_.clock().Now() < due_) return Arm();
  Next();
}

void Script::Next() {
  while (!steps_.empty()) {
    std::string step = std::move(steps_.front());
    steps_.pop_front();
    absl::string_view words = step;
    const bool conditional = absl::ConsumePrefix(&words, "&");
    words = absl::StripAsciiWhitespace(words);
    if (words.empty() || (conditional && status_ != 0)) continue;
    if (!Run(words)) return;
  }
  callbacks_.on_ended(ExitStatus(status_));
}

bool Script::Run(absl::string_view words) {
  if (absl::ConsumePrefix(&words, "sleep ")) {
    double seconds = 0;
    status_ = absl::SimpleAtod(words, &seconds) ? 0 : 1;
    Wait(io::Duration(static_cast<io::Duration::rep>(seconds * 1e9)));
    return false;
  }
  if (absl::ConsumePrefix(&words, "exit")) {
    int code = status_;
    absl::string_view number = absl::StripAsciiWhitespace(words);
    if (!number.empty() && !absl::SimpleAtoi(number, &code)) code = 2;
    callbacks_.on_ended(ExitStatus(code));
    return false;
  }
  if (words == "cat") return Cat();
  status_ = RunAtOnce(words);
  return !stopped_;
}

int Script::RunAtOnce(absl::string_view words) {
  FileSystem& files = host_.files();
  uint64_t megabytes = 0;
  if (absl::ConsumePrefix(&words, "echo ")) {
    Print(absl::StrCat(words, "\n"));
  } else if (absl::ConsumePrefix(&words, "printenv ")) {
    const auto it = variables_.find(std::string(words));
    if (it == variables_.end()) return 1;
    Print(it->second + "\n");
  } else if (words == "trap '' TERM") {
    ignored_.insert(SIGTERM);
  } else if (absl::ConsumePrefix(&words, "test -e ")) {
    return files.Find(Resolve(words), true).ok() ? 0 : 1;
  } else if (absl::ConsumePrefix(&words, "touch ")) {
    AppendToFile(files, Resolve(words), "");
  } else if (absl::ConsumePrefix(&words, "rm ")) {
    const std::string path = Resolve(words);
    const auto place = files.Locate(path);
    if (!place.ok() || place->node == nullptr) return 1;
    files.Link(*place->directory, place->name, nullptr);
  } else if (absl::ConsumePrefix(&words, "allocate ")) {
    if (!absl::SimpleAtoi(words, &megabytes)) return 1;
    callbacks_.on_allocated(megabytes << 20);
  } else if (absl::ConsumePrefix(&words, "burst ")) {
    if (!absl::SimpleAtoi(words, &megabytes)) return 1;
    callbacks_.on_child_allocated(megabytes << 20);
  } else if (absl::ConsumePrefix(&words, "fill ")) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(words, ' ');
    if (!absl::SimpleAtoi(parts.first, &megabytes)) return 1;
    AppendToFile(files, Resolve(parts.second),
                 std::string(megabytes << 20, 'x'));
  } else if (words != "true") {
    return words == "false" ? 1 : kNotFoundStatus;
  }
  return 0;
}

bool Script::Cat() {
  status_ = 0;
  if (pipes_ == nullptr) return true;
  Print(pipes_->TakeInput());
  if (pipes_->input_ended()) return true;
  steps_.emplace_front("cat");
  awaits_input_ = true;
  return false;
}

void Script::Print(absl::string_view text) {
  if (pipes_ != nullptr) return pipes_->Write(text);
  AppendToFile(host_.files(), stdout_path_, text);
  // A reader takes this for the time of the file's lines.
  if (const auto file = host_.files().Find(stdout_path_, true); file.ok())
    (*file)->modified = host_.clock().WallNow();
}

std::string Script::Resolve(absl::string_view path) const {
  return absl::StartsWith(path, "/") ? std::string(path)
                                     : absl::StrCat(directory_, "/", path);
}

}  // namespace quorate::sim
