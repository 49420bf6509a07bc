#include "sim/swarms/stack/admin_feature.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace quorate::sim::stack {

Exit AdminFeature::Mesos(const std::string& line, const std::string& input) {
  return stack_.mesos.Run(line, {.user = "admin", .input = input});
}

bool AdminFeature::Succeeds(const std::string& line, const std::string& input) {
  const Exit exit = Mesos(line, input);
  ExpectSuccess(exit, path());
  return exit.status.ok();
}

Terminal::Answer AdminFeature::Call(const std::string& line,
                                    const std::string& body) {
  const std::pair<std::string, std::string> words = absl::StrSplit(line, ' ');
  const http::Request request{.method = words.first,
                              .target = words.second,
                              .headers = {{"Content-Type", "application/json"}},
                              .body = body};
  Terminal& mesos = stack_.mesos;
  const std::string own = std::exchange(mesos.login, LoginOf("admin"));
  Terminal::Answer answer;
  if (request.target.starts_with("/v2/")) {
    answer = mesos.Marathon(request);
  } else if (request.target.starts_with("/v1/")) {
    answer = mesos.Chronos(request);
    // One of its routes answers with a line of text.
    if (absl::StrContains(answer.status().message(), "200 without JSON"))
      answer = json::Value();
  } else if (const auto text = mesos.Master(request); text.ok()) {
    answer = json::Parse(*text).value_or(json::Value());
  } else {
    answer = text.status();
  }
  mesos.login = own;
  if (request.method != "GET") {
    stack_.transcript.Add("$ ", line, " ", body, ": ",
                          answer.status().ToString());
  }
  return answer;
}

bool AdminFeature::Accepts(const std::string& line, const std::string& body) {
  const io::Instant began = now();
  const absl::Status status = Call(line, body).status();
  if (Breaks("a command succeeds", path(), began, !status.ok()))
    Fail("a request fails without a cause: ", line, ": ", status.message());
  return status.ok();
}

void AdminFeature::WriteProject(const std::string& project,
                                const std::string& yaml) {
  stack_.product.remote.images[kImage].command = "sleep 1000000";
  stack_.mesos.files[absl::StrCat("/", project, "/compose.yaml")] = yaml;
}

bool AdminFeature::Await(const char* check, io::Instant since,
                         io::Duration within,
                         const std::function<std::string()>& deviation) {
  const io::Instant deadline = now() + within;
  std::string found = deviation();
  while (!found.empty() && now() < deadline && !stack_.world.failure()) {
    stack_.world.RunFor(1s);
    found = deviation();
  }
  if (Breaks(check, path(), since, !found.empty()))
    Fail("it does not hold that ", check, ": ", found);
  return found.empty();
}

bool AdminFeature::AwaitCount(const char* check, io::Instant since,
                              const std::string& app, size_t count) {
  return Await(check, since, 30s, [&] {
    const size_t running = stack_.instances.Running(app).size();
    return running == count ? ""
                            : absl::StrCat(app, " has ", running,
                                           " processes instead of ", count);
  });
}

}  // namespace quorate::sim::stack
