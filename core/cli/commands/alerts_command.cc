#include "core/cli/commands/alerts_command.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/protocol/client/problems.h"
#include "core/protocol/problems/sender.h"
#include "io/transport/transport.h"

namespace quorate::cli::commands {
namespace {

constexpr char kAlertsUsage[] =
    R"(usage: mesos alerts [list|add|test|start|remove|prometheus] ...
example: mesos alerts add ntfy https://ntfy.example.com/cluster

Sends the problems of 'mesos status', and their ends, to webhooks.

usage: mesos alerts list
example: mesos alerts list

Lists the webhooks, with their queues and errors. This is the default verb.

usage: mesos alerts add [flags] slack|ntfy|alertmanager|heartbeat URL
example: mesos alerts add ntfy https://ntfy.example.com/cluster

Stores a webhook, if it accepts a test message. '-' reads the URL from standard
input. A heartbeat URL is requested every minute while the masters have a
leader.

  --name=NAME           by default the name of the format
  --replace             changes the URL of an existing webhook

usage: mesos alerts test NAME
example: mesos alerts test ntfy

Sends a test message to a webhook.

usage: mesos alerts start NAME
example: mesos alerts start ntfy

Starts a webhook that 'mesos restore --trial' has paused.

usage: mesos alerts remove NAME
example: mesos alerts remove ntfy

Removes a webhook.

usage: mesos alerts prometheus [flags]
example: mesos alerts prometheus --haproxy-port=9090

Prints a configuration for Prometheus. That finds its targets through any
master.

  --keys=DIRECTORY      where it finds ca.pem and password
                        (/etc/prometheus/quorate)
  --haproxy-port=PORT   also reads HAProxy on each host
)";

// $0 is the settings for TLS and the login, and $1 the discovery.
constexpr char kPrometheusJob[] = R"(global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - /etc/quorate/monitoring/*rules.yml
scrape_configs:
  - job_name: quorate
$0    http_sd_configs:
$1    # Every master is asked for each agent, and only the leader answers.
    metric_relabel_configs:
      - source_labels: [job, agent]
        regex: mesos-agent-route;(.+)
        target_label: instance
      - source_labels: [job]
        regex: (mesos-agent)-route
        target_label: job
)";

constexpr char kHaproxyJob[] = R"(  - job_name: haproxy
    http_sd_configs:
$0    relabel_configs:
      - {source_labels: [job], regex: mesos-agent-route, action: keep}
      - source_labels: [agent]
        regex: (.+):.+
        target_label: __address__
        replacement: $${1}:$1
      - {target_label: job, replacement: haproxy}
      - {target_label: __metrics_path__, replacement: /metrics}
      - {regex: agent|__param_agent, action: labeldrop}
)";

void PrintPrometheusConfig(Session& session, const std::string& keys,
                           std::optional<int> haproxy_port) {
  const json::Value groups =
      session.Check(session.MasterJson({.target = "/ui/targets"}));
  const std::string prefix = io::UrlPrefix(session.environment().network());
  const bool tls = prefix == "https://";
  const auto quoted = [](const std::string& text) {
    return json::ToText(json::Value(text));
  };
  const auto access = [&](const char* indent) {
    std::string text;
    if (tls)
      absl::StrAppend(&text, indent,
                      "tls_config: {ca_file: ", quoted(keys + "/ca.pem"),
                      "}\n");
    if (!session.authorization().empty()) {
      absl::StrAppend(&text, indent,
                      "basic_auth: {username: prometheus, password_file: ",
                      quoted(keys + "/password"), "}\n");
    }
    return text;
  };
  std::string discovery;
  for (const json::Value& master : groups[0]["targets"].items()) {
    absl::StrAppend(
        &discovery, "      - url: ",
        quoted(absl::StrCat(prefix, master.AsString(), "/ui/targets")), "\n",
        access("        "));
  }
  std::string text = absl::Substitute(
      kPrometheusJob, (tls ? "    scheme: https\n" : "") + access("    "),
      discovery);
  if (haproxy_port)
    text += absl::Substitute(kHaproxyJob, discovery, *haproxy_port);
  if (session.json())
    return session.Show(
        json::Value(json::Value::Object{{"config", json::Value(text)}}), {});
  session.Write(io::kStdout, text);
  if (access("").empty()) return;
  session.Note(absl::StrCat(
      "Prometheus needs a master's /etc/mesos-security/prometheus as ", keys));
}

void ShowWebhooks(Session& session,
                  const client::Answer<client::WebhookList>& list) {
  if (list.receivers.empty())
    return session.Show(
        list.source,
        {"No problem reaches anybody; see 'mesos alerts --help'."});
  Table table({{"NAME"}, {"FORMAT"}, {"HOST"}, {"QUEUED"}, {"ERROR"}});
  for (const client::Webhook& each : list.receivers)
    table.Add({each.name, each.format, each.host, absl::StrCat(each.queued),
               Printable(each.error)});
  session.Show(list.source, table.Lines());
}

std::string WebhookUrlOf(Session& session, const std::string& word) {
  constexpr size_t kMaxBytes = 4096;  // The master refuses a URL of half that.
  if (word != "-") return word.substr(0, kMaxBytes);
  return std::string(absl::StripAsciiWhitespace(session.Check(
      session.shell().files().ReadUpTo(std::nullopt, kMaxBytes))));
}

}  // namespace

void RunAlertsCommand(Session& session) {
  std::optional<std::string> name, keys;
  std::optional<int> haproxy_port;
  bool replace = false;
  session.AddFlag(&name, "name");
  session.AddFlag(&replace, "replace");
  session.AddFlag(&keys, "keys");
  session.AddFlag(&haproxy_port, "haproxy_port");
  session.set_default_timeout(2 * problems::Sender::kTimeout);
  std::vector<std::string> words = session.Parse({kAlertsUsage, 0, 3});
  if (words.empty()) words = {"list"};
  const std::string& verb = words[0];
  const size_t expected =
      verb == "add"                                           ? 3
      : verb == "test" || verb == "start" || verb == "remove" ? 2
      : verb == "list" || verb == "prometheus"                ? 1
                                                              : 0;
  if (words.size() != expected)
    session.FailUsage(
        "expected list, add FORMAT URL, test NAME, start NAME, remove NAME or "
        "prometheus");
  if ((name || replace) && verb != "add")
    session.FailUsage("--name and --replace need add");
  if ((keys || haproxy_port) && verb != "prometheus")
    session.FailUsage("--keys and --haproxy-port need prometheus");
  if (haproxy_port && (*haproxy_port < 1 || *haproxy_port > 65535))
    session.FailUsage("--haproxy-port must be from 1 to 65535");
  if (verb == "prometheus")
    return PrintPrometheusConfig(
        session, keys.value_or("/etc/prometheus/quorate"), haproxy_port);
  const auto list = session.Check(client::Decode<client::WebhookList>(
      session.MasterJson({.target = "/ui/alerts"})));
  if (verb == "list") return ShowWebhooks(session, list);

  const std::string chosen = name.value_or(words[1]);
  http::Request request{
      .method = verb == "remove" ? "DELETE"
                : verb == "test" ? "POST"
                                 : "PUT",
      .target = "/ui/alerts?name=" + http::PercentEncode(chosen),
      .headers = {{"Content-Type", "application/json"}}};
  if (verb == "start") request.body = R"({"start": true})";
  if (verb == "add") {
    request.body = json::ToText(json::Value(json::Value::Object{
        {"format", json::Value(words[1])},
        {"url", json::Value(WebhookUrlOf(session, words[2]))},
        {"replace", json::Value(replace)}}));
  }
  session.Show(session.Check(session.MasterJson(request)),
               {absl::StrCat("The webhook ", chosen,
                             verb == "remove" ? " is removed"
                                              : " has accepted a test message",
                             verb == "add"     ? ", and is stored."
                             : verb == "start" ? ", and is started."
                                               : ".")});
}

}  // namespace quorate::cli::commands
