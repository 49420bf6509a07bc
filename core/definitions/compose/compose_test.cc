#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/definitions/compose/compose_fixture.h"
#include "core/definitions/compose/translate.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/lost_hosts.h"
#include "core/definitions/spec/replacement.h"

namespace quorate::cli::compose {
namespace {

TEST_F(ComposeTest, GivesEachReplicaAVolume) {
  const auto named = [this](const std::string& name,
                            const std::string& more = "") {
    return Web("scale: 3, volumes: ['v:/a'" + more + "]",
               "volumes: {w: {}, v: {name: '" + name + "'}}");
  };
  const std::string first = "web.container.volumes.0.external.name";
  ASSERT_EQ(named("{{.Service.Name}}-{{ .Task.Slot }}", ", /b"), "");
  EXPECT_EQ(warnings_, "");
  EXPECT_EQ(At(first), "/shop/web-{{.Task.Slot}}");
  EXPECT_HAS(At("web.container.volumes.1.external.name"), "-{{.Task.Slot}}");
  EXPECT_EQ(At("web.labels.QUORATE_INDEXED"), "true");
  ASSERT_EQ(named("pg_{{.Task.Slot}}"), "");
  EXPECT_EQ(At(first), "/pg_{{.Task.Slot}}");
  EXPECT_HAS(named("r{{.Task.Slot}}", ", 'w:/b'"),
             "the replicas are on several");
  EXPECT_HAS(named("r{{.Task.ID}}"), "would not lead to the same volume");
  EXPECT_HAS(named("/r{{.Task.Slot}}/a"), "only once, in its last part");
  EXPECT_HAS(named(std::string(45, 'r') + "{{.Task.Slot}}"), "shorten it");
}

TEST_F(ComposeTest, ReadsThePrimaryCheck) {
  ASSERT_EQ(Web("x-primary: {port: 8008, path: /primary}"), "");
  EXPECT_EQ(At("web.labels.QUORATE_PRIMARY_CHECK"), "true");
  EXPECT_EQ(At("web.check.http.port"), "8008");
  ASSERT_EQ(Web("x-primary: {command: [leads, -q], interval: 2s}"), "");
  EXPECT_HAS(At("web.check"), "[leads,-q]");
  EXPECT_EQ(At("web.check.intervalSeconds"), "2");
  EXPECT_HAS(Web("x-primary: {port: 1}"), "either a command, or a port and");
  EXPECT_HAS(Web("x-primary: {command: a, intervall: 2s}"), "intervall");
  EXPECT_HAS(Web("x-primary: {command: a}, deploy: {mode: global}"), "no mode");
}

TEST_F(ComposeTest, ReplacesVariables) {
  load_.environment = {{"A", "shell"}, {"E", ""}};
  files_["/shop/.env"] =
      "\xEF\xBB\xBF"
      "A=file\r\nexport B = $A x # note\nC='$A\n'\nD=\"\\$A\\n\" # note\n";
  ASSERT_EQ(
      Web(R"(command: [$B, $C, $D, $$A, "${E:-${A}}", "${E-x}", "${E+y}${E:+z}", $U, $1])"),
      "");
  EXPECT_EQ(At("web.args"), R"([shell x,$A\n,$A\n,$A,shell,,y,,$1])");
  EXPECT_HAS(warnings_, "compose.yaml:2: the variable U is not set");
  EXPECT_HAS(Web("user: '${E:?who}'"),
             "compose.yaml:2: the variable E is required (who)");
  EXPECT_HAS(Web("user: '${A'"), "is not closed");
  files_["/shop/.env"] = "A='1\n'\nB=\"2\n";
  EXPECT_HAS(Web(""), ".env:3: the quote is not closed");
}

TEST_F(ComposeTest, UploadsPasswordsOnlyIfAMountNamesTheirFile) {
  files_["/shop/.env"] = "PASSWORD=1";
  files_["/shop/src/key"] = "2";
  EXPECT_HAS(Web("volumes: ['.:/app']"), "mount './.env:/app/.env:ro'");
  EXPECT_EQ(Web("volumes: ['.:/app', './.env:/app/.env:ro']"), "");
  EXPECT_EQ(Web("volumes: ['./src:/app']"), "");
  EXPECT_HAS(Web("volumes: ['./src:/app']", "secrets: {k: {file: src/key}}"),
             "would upload src/key unencrypted");
  files_["/shop/src/.env"] = "";
  EXPECT_HAS(Web("volumes: ['./src:/app']"), "would upload src/.env");
}

TEST_F(ComposeTest, EnvironmentOverridesEnvFile) {
  load_.environment = {{"C", "3"}};
  files_["/shop/e"] = "A=0\nB=2";
  ASSERT_EQ(Web("environment: [A=1, C, D], env_file: [e, {path: x, required: "
                "false}]"),
            "");
  EXPECT_EQ(At("web.env"), "{A:1,B:2,C:3}");
  EXPECT_HAS(Web("env_file: x"), "compose.yaml:2: cannot read x");
}

TEST_F(ComposeTest, MergesExtendsAndIncludes) {
  files_["/shop/lib/base.yaml"] =
      "services: {base: {volumes: ['./c:/c:ro'], environment: [A=1, B=1]}}";
  files_["/shop/lib/c"] = "";
  files_["/shop/db/.env"] = "TAG=16";
  files_["/shop/db/db.yaml"] = "services: {db: {image: db:$TAG}}";
  files_["/shop/prod.yaml"] =
      "services: {web: {command: [b], ports: !override ['81:80'], user: !reset "
      "null, environment: {B: 2}}}";
  load_.files.emplace_back("/shop/prod.yaml");
  ASSERT_EQ(Web("extends: {file: lib/base.yaml, service: base}, command: [a], "
                "user: u, ports: ['80:80']",
                "include: [db/db.yaml]"),
            "");
  EXPECT_EQ(
      At("web.env") + At("web.args") + At("web.container.docker.parameters"),
      "{A:1,B:2}[b][]");
  EXPECT_EQ(At("web.container.portMappings.0.servicePort"), "81");
  EXPECT_EQ(At("web.files.0.source"), "/shop/lib/c");
  EXPECT_EQ(At("db.container.docker.image"), "db:16");
}

TEST_F(ComposeTest, HasLimits) {
  EXPECT_HAS(Web("extends: web"), "cycle");
  EXPECT_HAS(Web("", "include: [compose.yaml, compose.yaml]"), "cycle");
  EXPECT_HAS(Web("", std::string(1 << 20, '#')), "1 MiB");
  EXPECT_HAS(Web("ports: [1-300]"), "256 ports");
  for (int i = 0; i < 40; ++i) files_["/shop/.env"] += "A=x$A$A\n";
  EXPECT_HAS(Web(""), "16 MiB");
}

TEST_F(ComposeTest, ReportsEachKeyThatItDoesNotHonour) {
  EXPECT_EQ(Web("x-note: 1,\n    enviroment: {}"),
            "compose.yaml:3: services.web.enviroment: is unknown; did you mean "
            "'environment'?");
  EXPECT_HAS(Web("ports: [{target: 1, hostip: 127.0.0.1}]"),
             "did you mean 'host_ip'");
  EXPECT_HAS(Web("", "volume: {}"), "did you mean 'volumes'");
  EXPECT_HAS(Web("", "networks: {default: {interal: true}}"),
             "did you mean 'internal'");
  EXPECT_HAS(Read("name:\u00a0x\nservices: {}"), "line 1 has a no-break space");
  EXPECT_HAS(Read("```yaml\nservices: {}\n```"), "code fence");
  EXPECT_HAS(Web("volumes_from: [a]"), "which is not a service");
  EXPECT_HAS(Web("volumes: ['/var/run/docker.sock:/s']"), "Docker daemon");
  EXPECT_HAS(Web("cap_add: [FLY]"), "services.web.cap_add: ");
  EXPECT_HAS(Web("depends_on: [db]", "  db: {image: i, depends_on: [web]}"),
             "cycle");
  EXPECT_EQ(Web("cpuset: 1"), "");
  EXPECT_HAS(warnings_,
             "compose.yaml:2: services.web.cpuset: has no effect; set");
}

TEST_F(ComposeTest, TranslatesTheProcess) {
  ASSERT_EQ(
      Web(R"(entrypoint: sh -c, command: "'a b' c\\ d", mem_limit: 1g, hostname: "w{{ .Task.Slot }}",
    healthcheck: {test: [CMD, ok], interval: 1m30s}, deploy: {replicas: 3})"),
      "");
  EXPECT_EQ(At("web.args"), "[-c,a b,c d]");
  EXPECT_EQ(At("web.container.docker.parameters"),
            "[{key:entrypoint,value:sh},{key:hostname,value:w{{.Task.Slot}}}]");
  EXPECT_EQ(At("web.labels.QUORATE_INDEXED"), "true");
  EXPECT_EQ(At("web.resourceLimits"), "{cpus:unlimited,mem:1024}");
  EXPECT_EQ(At("web.healthChecks.0.command") +
                At("web.healthChecks.0.intervalSeconds"),
            "{argv:[ok]}90");
  EXPECT_EQ(At("web.upgradeStrategy"),
            "{maximumOverCapacity:0,minimumHealthCapacity:0.666}");
}

TEST_F(ComposeTest, ASingleStatelessServerStartsFirst) {
  const std::string minimum = "web.upgradeStrategy.minimumHealthCapacity";
  for (const char* keys : {"ports: ['81:80']", "expose: [80]",
                           "expose: [80], volumes: ['/srv:/srv:ro']"}) {
    ASSERT_EQ(Web(keys), "");
    EXPECT_EQ(At(minimum), "1") << keys;
  }
  ASSERT_EQ(Web("", "  cron: {image: i, depends_on: [web]}"), "");
  EXPECT_EQ(At(minimum), "1");
  EXPECT_EQ(At("cron.upgradeStrategy.minimumHealthCapacity"), "0");
  for (const std::string keys :
       {"volumes: [/data]", "volumes: ['/srv:/srv']", "network_mode: host",
        "devices: [/dev/ttyS0]", "gpus: all", "hostname: 'w{{.Task.Slot}}'",
        "deploy: {update_config: {order: stop-first}}"}) {
    ASSERT_EQ(Web("expose: [80], " + keys), "");
    EXPECT_EQ(At(minimum), "0") << keys;
  }
}

TEST_F(ComposeTest, StepsPrecedeTheirService) {
  ASSERT_EQ(Web("ports: [80, 81], pre_start: [{command: warm}], depends_on: "
                "{Set_up: {condition: service_completed_successfully}}",
                "  Set_up: {image: i}"),
            "");
  EXPECT_EQ(At("set-up.labels.QUORATE_MODE"), "once");
  EXPECT_EQ(At("set-up.networks.0.labels.aliases"), "Set_up");
  EXPECT_EQ(At("web-pre-start-1.dependencies") +
                At("web-pre-start-1.container.portMappings"),
            "[/shop/set-up][]");
  EXPECT_EQ(At("web.dependencies"), "[/shop/web-pre-start-1]");
}

TEST_F(ComposeTest, AUdpPortNeedsNoOfferUnlessItIsTheAgents) {
  ASSERT_EQ(Web("ports: ['69:69/udp', '69:69', '31053:53/udp']"), "");
  EXPECT_EQ(At("web.container.portMappings.0.hostPort"), "null");
  EXPECT_EQ(At("web.container.portMappings.2.hostPort"), "31053");
  ASSERT_EQ(
      Web("ports: [{target: 69, published: 69, protocol: udp, mode: host}]"),
      "");
  Deploy();
  ASSERT_EQ(Web("ports: ['69:69/udp']"), "");
  EXPECT_EQ(At("web.container.portMappings.0.hostPort"), "69");
}

TEST_F(ComposeTest, ASidecarJoinsTheEndOfItsChain) {
  const std::string others =
      "  a: {image: i, network_mode: 'service:my_b'}\n  my_b: {image: i}\n";
  ASSERT_EQ(Web("network_mode: 'service:a'", others), "");
  EXPECT_NE(At("web.container.docker").find("container:my-b"),
            std::string::npos);
  for (const char* keys :
       {"network_mode: 'service:web'", "network_mode: 'service:c'",
        "network_mode: 'service:'", "network_mode: 'service:a', ports: [80]"})
    EXPECT_NE(Web(keys, others), "") << keys;
}

TEST_F(ComposeTest, OpensNoPortWiderThanTheFileSays) {
  ASSERT_EQ(Web("expose: [9], ports: ['127.0.0.1:81:80', "
                "'127.0.0.1:53:53/udp', '[::1]:82:80']"),
            "");
  EXPECT_EQ(At("web.labels.HAPROXY_0_BIND_ADDR"), "127.0.0.1");
  EXPECT_EQ(At("web.container.portMappings.1.hostPort"), "null");
  EXPECT_EQ(At("web.labels.HAPROXY_2_ENABLED"), "false");
  EXPECT_EQ(At("web.container.portMappings.3"), "null");
  EXPECT_HAS(Web("ports: ['$IP:81:80']"), "open on all addresses");
  EXPECT_HAS(Web("", "networks: {default: {internal: true}}"),
             "could reach the outside");
  EXPECT_HAS(Web("ports: ['81:80']", "  db: {image: i, ports: ['81:81']}"),
             "also published by db");
}

TEST_F(ComposeTest, TranslatesTraefiksRoutes) {
  ASSERT_EQ(Routed("R.a.rule: '(Host(`a.test`) || Host(`b.test`)) && "
                   "PathPrefix(`/v1`)', R.a.tls.certresolver: le, "
                   "R.a.middlewares: lan@docker, "
                   "M.lan.ipAllowList.sourceRange: 10.0.0.0/8"),
            "");
  EXPECT_HAS(At("web.labels"),
             "HAPROXY_1_ACME:true,HAPROXY_1_BACKEND_NETWORK_ALLOWED_ACL:10.0.0."
             "0/8,HAPROXY_1_PATH:/v1,"
             "HAPROXY_1_PORT:none,HAPROXY_1_REDIRECT_TO_HTTPS:true,HAPROXY_1_"
             "VHOST:b.test");
  ASSERT_EQ(Routed("traefik.enable: false, R.a.rule: Host(`a.test`)"), "");
  EXPECT_EQ(At("web.labels.HAPROXY_GROUP"), "null");
}

TEST_F(ComposeTest, TranslatesTraefiksPasswordsHeadersAndH2c) {
  const std::string route =
      "R.a.rule: Host(`a.test`), R.a.middlewares: 'm,h', "
      "M.h.headers.frameDeny: true, M.m.basicauth.users: ";
  const std::string hash(53, 'a');
  ASSERT_EQ(Routed(route + "'u:$$2y$$05$$" + hash +
                   "', M.m.basicauth.removeheader: true, "
                   "M.h.headers.customRequestHeaders.X-A: b, "
                   "traefik.http.services.s.loadbalancer.server.scheme: h2c"),
            "");
  EXPECT_EQ(At("web.labels.HAPROXY_0_BASIC_AUTH"), "u:$2y$05$" + hash);
  EXPECT_EQ(At("web.labels.HAPROXY_0_BACKEND_PROTOCOL"), "h2c");
  EXPECT_HAS(At("web.labels.HAPROXY_0_REQUEST_HEADERS"), "Authorization:");
  EXPECT_HAS(At("web.labels.HAPROXY_0_REQUEST_HEADERS"), "x-a: b");
  EXPECT_HAS(At("web.labels.HAPROXY_0_RESPONSE_FIELDS"),
             "X-Frame-Options: DENY");
  EXPECT_HAS(Routed(route + "'u:$$apr1$$a$$b'"), "htpasswd -nB");
  EXPECT_HAS(Routed(route + "'u:$$2y$$14$$" + hash + "'"), "cost up to 10");
  EXPECT_HAS(Routed(route + "''"), "htpasswd -nB");
  EXPECT_HAS(Routed("R.a.rule: Host(`a.test`), R.a.middlewares: m, "
                    "M.m.forwardAuth.address: 'http://sso'"),
             "oauth2-proxy");
}

TEST_F(ComposeTest, OpensNoRouteWiderThanTraefik) {
  const std::string rule = "R.a.rule: Host(`a.test`)";
  for (const char* more :
       {" && Method(`GET`)", " && !PathPrefix(`/admin`)",
        " && PathPrefix(`/$P`)", " || PathPrefix(`/a`)",
        ", R.a.middlewares: sso@file", ", R.a.middlewares: $M",
        ", R.a.entrypoints: vpn", ", R.a.entrypoints: $E",
        ", R.a.tls.options: mtls",
        ", R.a.middlewares: m, M.m.basicauth.users: u",
        ", R.a.middlewares: m, M.m.ipallowlist.sourcerange: ''",
        ", traefik.tcp.routers.a.rule: x"}) {
    EXPECT_HAS(Routed(rule + more), "compose.yaml:2: services.web") << more;
  }
  const std::string proxy =
      "  proxy: {image: 'traefik:3', volumes: ['/run/docker.sock:/s'], "
      "command: ['--entrypoints.web.address=:80'";
  EXPECT_EQ(Routed(rule, proxy + "], ports: ['80:80']}"), "");
  EXPECT_EQ(At("proxy") + At("web.labels.HAPROXY_0_VHOST"), "no appa.test");
  EXPECT_HAS(Routed(rule, proxy + "], ports: ['127.0.0.1:80:80']}"),
             "entry point");
  EXPECT_HAS(
      Routed(
          rule,
          proxy +
              ", --entrypoints.web.http.middlewares=sso], ports: ['80:80']}"),
      "'sso'");
  EXPECT_HAS(Routed(rule,
                    "  proxy: {image: traefik, ports: ['127.0.0.1:81:80'], "
                    "command: '--providers.docker.endpoint=tcp://s:1'}"),
             "entry point");
  EXPECT_HAS(
      Routed(rule,
             "  proxy: {build: ., image: mine, command: --providers.docker}"),
      "entry point");
}

TEST_F(ComposeTest, TraefikWithoutEntryPointsServesPort80) {
  const std::string proxy =
      "  proxy: {image: traefik, volumes: ['/run/docker.sock:/s'], command: "
      "--providers.docker, ports: ";
  ASSERT_EQ(Routed("R.a.rule: Host(`a.test`)", proxy + "['80:80']}"), "");
  EXPECT_EQ(At("web.labels.HAPROXY_0_VHOST"), "a.test");
  EXPECT_HAS(Routed("R.a.rule: Host(`a.test`)", proxy + "['127.0.0.1:80:80']}"),
             "entry point");
}

TEST_F(ComposeTest, OpenInputAndTheHostsGatewayBecomeParameters) {
  const std::string keys = "stdin_open: true, extra_hosts: ['h:host-gateway']";
  ASSERT_EQ(Web(keys), "");
  EXPECT_EQ(
      warnings_ + At("web.container.docker.parameters"),
      "[{key:add-host,value:h:host-gateway},{key:interactive,value:true}]");
}

TEST_F(ComposeTest, AHealthCheckMayLeaveItsInstanceRunning) {
  ASSERT_EQ(Web("healthcheck: {test: ok, retries: 5, x-restart: false}"), "");
  EXPECT_EQ(At("web.healthChecks.0.maxConsecutiveFailures"), "0");
}

TEST_F(ComposeTest, PublishesNoRouteThatTraefikWouldDrop) {
  const std::string rule = "R.a.rule: Host(`a.test`)";
  const std::string proxy =
      "  proxy: {image: traefik, ports: ['80:80'], command: "
      "['--entrypoints.web.address=:80', "
      "'--providers.docker.constraints=Label(`zone`, `public`)']}";
  EXPECT_EQ(Routed(rule + ", zone: public", proxy), "");
  EXPECT_HAS(Routed(rule + ", zone: lan", proxy), "Traefik's constraints");
  const std::string guarded =
      rule + ", R.a.middlewares: m, M.m.ipallowlist.sourcerange: ";
  const std::string api =
      "  api: {image: i, labels: "
      "[traefik.http.middlewares.m.ipallowlist.sourcerange=10.0.0.0/8]}";
  EXPECT_EQ(Routed(guarded + "10.0.0.0/8", api), "");
  EXPECT_HAS(Routed(guarded + "10.1.0.0/16", api), "middleware differently");
}

TEST_F(ComposeTest, AHookCannotBeMorePrivilegedThanItsService) {
  const std::string hook = "post_start: [{command: id, privileged: true}]";
  EXPECT_HAS(Web(hook), "capabilities of its service");
  EXPECT_EQ(Web(hook + ", privileged: true"), "");
}

TEST_F(ComposeTest, ANestedDirectoryIsMountedInsideItsParent) {
  const std::string outer = "volumes: ['./d:/all']";
  const std::string inner = "  db: {image: i, volumes: ['./d/x:/x']}";
  EXPECT_HAS(Web("volumes: ['./d:/all:ro']", inner), "cannot share files");
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(Web(outer, inner), "");
    EXPECT_EQ(At("web.container.volumes.1.containerPath"), "/all/x");
    EXPECT_EQ(At("web.container.volumes.1.external.name"),
              At("db.container.volumes.0.external.name"));
    Deploy();
  }
  ASSERT_EQ(Web(outer), "");
  Deploy();
  EXPECT_HAS(Web(outer, inner), "cannot share files");
}

TEST_F(ComposeTest, AServiceOfRelease31IsResolvedOnlyByAPull) {
  ASSERT_EQ(Web("labels: [QUORATE_IMAGE_VOLUMES=require-mount]"), "");
  const std::string released = At("web");
  Deploy();
  options_.images["i"].image = {.name = "i",
                                .ports = {"53/udp", "90/tcp", "91/tcp"}};
  ASSERT_EQ(Web(""), "");
  EXPECT_EQ(At("web"), released);
  options_.pull = true;
  ASSERT_EQ(Web("labels: {traefik.http.routers.a.rule: Host(`a.test`)}"), "");
  EXPECT_EQ(At("web.container.portMappings.0.containerPort"), "90");
}

TEST_F(ComposeTest, ReadsTheFilesAndTheProjectThatAreMeant) {
  files_["/shop/.env"] = "COMPOSE_FILE=blog.yml:prod.yml";
  EXPECT_EQ(absl::StrJoin(FilesOfDirectory("/shop", files_, load_), " "),
            "/shop/blog.yml /shop/prod.yml");
  files_["/shop/blog.yml"] = files_["/shop/wiki.yml"] =
      "services: {web: {image: i}}";
  load_.files = {"/shop/blog.yml"};
  ASSERT_EQ(Read(""), "");
  Deploy();
  EXPECT_EQ(Read(""), "");
  load_.files = {"/shop/wiki.yml"};
  EXPECT_HAS(Read(""), "deployed from blog.yml");
  load_.name = "shop";
  EXPECT_EQ(Read(""), "");
}

TEST_F(ComposeTest, TheShellChoosesTheFilesOfVariables) {
  files_["/shop/.env"] = "A=usual\nB=usual";
  files_["/ci/one"] = "A=one\nB=one";
  files_["/ci/two"] = "B=two";
  load_.working_directory = "/ci";
  const auto values = [&] {
    const std::string errors = Web("command: ['${A:-none}', '${B:-none}']");
    return errors.empty() ? At("web.args") : errors;
  };
  load_.environment["COMPOSE_DISABLE_ENV_FILE"] = "false";
  EXPECT_EQ(values(), "[usual,usual]");
  load_.environment["COMPOSE_DISABLE_ENV_FILE"] = "perhaps";
  EXPECT_HAS(values(), "true or false");
  load_.environment["COMPOSE_DISABLE_ENV_FILE"] = "1";
  EXPECT_EQ(values(), "[none,none]");
  load_.environment["COMPOSE_ENV_FILES"] = "one,two";
  EXPECT_EQ(values(), "[one,two]");
  load_.environment["COMPOSE_ENV_FILES"] = "three";
  EXPECT_HAS(values(), "cannot read three");
  load_.env_files = {"/ci/two"};
  EXPECT_EQ(values(), "[none,two]");
}

TEST_F(ComposeTest, ComposeFileDoesNotBringBackAReplacedEnvFile) {
  files_["/shop/.env"] = "COMPOSE_FILE=development.yml";
  files_["/shop/prod.env"] = "COMPOSE_FILE=prod/compose.yml";
  load_.environment["COMPOSE_ENV_FILES"] = "prod.env";
  EXPECT_EQ(absl::StrJoin(FilesOfDirectory("/shop", files_, load_), " "),
            "/shop/prod/compose.yml");
  EXPECT_TRUE(load_.env_files.empty());
}

TEST_F(ComposeTest, NullRestoresTheCommandOfTheImage) {
  ASSERT_EQ(Web("cap_add: [NET_ADMIN]"), "");
  const std::string plain = At("web");
  files_["/shop/later.yml"] =
      "services: {web: {command: null, entrypoint: null, cap_add: null}}";
  load_.files.push_back("/shop/later.yml");
  ASSERT_EQ(Web("command: [a], entrypoint: [b], cap_add: [NET_ADMIN]"), "");
  EXPECT_EQ(At("web"), plain);
}

TEST_F(ComposeTest, ExtendsIsChargedForTheServiceThatItTakes) {
  std::string own = files_["/shop/base.yml"] = "services:\n";
  for (int i = 0; i < 500; ++i) {
    absl::StrAppend(&files_["/shop/base.yml"], "  s", i,
                    ": {image: i, command: [a, b, '", i, "']}\n");
    absl::StrAppend(&own, "  s", i, ": {extends: {file: base.yml, service: s",
                    i, "}}\n");
  }
  ASSERT_EQ(Read(own), "");
  EXPECT_EQ(At("s499.args"), "[a,b,499]");
}

TEST_F(ComposeTest, AFileCountsOnceForAllServicesThatUseIt) {
  for (const char* name : {"a", "b", "c", "d", "e"})
    files_[absl::StrCat("/shop/", name)] = absl::StrCat("FROM=", name);
  std::string file = "services:\n";
  for (int i = 0; i < 500; ++i)
    absl::StrAppend(&file, "  s", i,
                    ": {image: i, env_file: [a, b, c, d, e]}\n");
  ASSERT_EQ(Read(file), "");
  EXPECT_EQ(At("s499.env.FROM"), "e");
}

TEST_F(ComposeTest, AServiceIsChargedOnceForEachUse) {
  files_["/shop/.env"] = "MANY=" + std::string(64 << 10, 'x');
  std::string file = "services:\n  a: {image: i, x-data: [$MANY";
  for (int i = 1; i < 256; ++i) file += ", $MANY";
  file += "]}\n";
  EXPECT_EQ(Read(file), "");
  const std::string error = Read(file + "  b: {extends: a}\n");
  EXPECT_TRUE(absl::StrContains(error, "32 MiB")) << error;
}

TEST_F(ComposeTest, AnIncludedProjectExtendsWithItsOwnVariables) {
  const std::string extends = "extends: {file: base.yml, service: base}";
  files_["/shop/base.yml"] = "services: {base: {command: ['${A:-outer}']}}";
  files_["/shop/inc.yml"] = "services: {db: {image: i, " + extends + "}}";
  files_["/shop/inc.env"] = "A=inner";
  ASSERT_EQ(Web(extends, "include: [{path: inc.yml, env_file: inc.env}]"), "");
  EXPECT_EQ(At("web.args"), "[outer]");
  EXPECT_EQ(At("db.args"), "[inner]");
}

TEST_F(ComposeTest, TakesRarerForms) {
  files_["/shop/lib.yml"] = "services: {empty: }";
  files_["/shop/inc.yml"] = "secrets: {k: {environment: K}}";
  files_["/shop/inc.env"] = "K=v";
  ASSERT_EQ(
      Web("extends: {file: lib.yml, service: empty}, secrets: [k], volumes: "
          "['${P}data:/d'], labels: [caddy=a.test]",
          "include: [{path: inc.yml, env_file: inc.env}]\nvolumes: {data: }"),
      "");
  EXPECT_EQ(result_.secrets.begin()->second, "v");
  EXPECT_HAS(warnings_, "makes no route");
  for (const char* keys : {"runtime: nvidia", "devices: [nvidia.com/gpu=all]",
                           "gpus: [{device_ids: [3]}]"}) {
    ASSERT_EQ(Web(keys), "");
    EXPECT_EQ(At("web.gpus"), "1") << keys;
  }
  options_.skip_docker_socket = true;
  ASSERT_EQ(Web("depends_on: [ui]",
                "  ui: {image: i, volumes: ['/run/docker.sock:/s']}"),
            "");
  EXPECT_EQ(At("ui"), "no app");
  EXPECT_FALSE(absl::StrContains(At("web"), "/shop/ui"));
}

TEST_F(ComposeTest, ADirectoryStaysWhatItWas) {
  files_["/shop/conf/a"] = "";
  files_["/shop/up/a"] = "";
  const std::string mounts =
      "volumes: ['./data:/data', './conf:/conf:ro', './up:/up']";
  ASSERT_EQ(Web(mounts), "");
  EXPECT_HAS(At("web.files"), "{containerPath:/conf,source:/shop/conf}");
  const std::string first = At("web");
  Deploy();
  files_["/shop/data/from-a-local-run"] = "";
  ASSERT_EQ(Web(mounts), "");
  EXPECT_EQ(At("web"), first);
  options_.cluster.volumes->insert({"/shop/local.d/conf", "/shop/local.d/up"});
  ASSERT_EQ(Web(mounts), "");
  EXPECT_EQ(At("web"), first);
}

TEST_F(ComposeTest, AMissingEnvFileChangesNothing) {
  files_["/shop/.env"] = "DIR=./pg\nPASSWORD=p";
  const std::string keys =
      "volumes: ['${DIR:-./data}:/data'], environment: [P=$PASSWORD]";
  ASSERT_EQ(Web(keys), "");
  Deploy();
  files_.Remove("/shop/.env");
  EXPECT_HAS(Web(keys), "would lose its deployed value");
  EXPECT_HAS(Web("volumes: ['$DIR/db:/data']"), "DIR is not set");
  options_.replace_volumes = true;
  load_.environment["PASSWORD"] = "";
  EXPECT_EQ(Web(keys), "");
}

TEST_F(ComposeTest, AMissingEnvFileEmptiesNoCommandUserOrLabel) {
  for (const char* keys :
       {"command: [serve, $V]", "command: serve $V", "entrypoint: [serve, $V]",
        "user: $V", "hostname: $V", "labels: [a=$V]"}) {
    SCOPED_TRACE(keys);
    files_["/shop/.env"] = "V=v";
    ASSERT_EQ(Web(keys), "");
    Deploy();
    files_.Remove("/shop/.env");
    EXPECT_HAS(Web(keys), "would lose its deployed value, because V");
    files_["/shop/.env"] = "V=";
    ASSERT_EQ(Web(keys), "");
    Deploy();
    files_.Remove("/shop/.env");
    EXPECT_EQ(Web(keys), "");
  }
}

TEST_F(ComposeTest, ASelectionNamesTheOtherServices) {
  const std::string others =
      "  db: {image: i}\n  tool: {image: i, profiles: [debug]}\n";
  load_.profiles = {"debug"};
  ASSERT_EQ(Web("depends_on: [db]", others + "  old: {image: i}"), "");
  const std::string first = At("web");
  Deploy();
  EXPECT_EQ(At("web.labels.QUORATE_AWAIT_START"), "/shop/db");
  load_.profiles = {};
  load_.services = {"web"};
  load_.with_dependencies = false;
  ASSERT_EQ(Web("depends_on: [db]", others), "");
  EXPECT_EQ(At("web") + At("db"), first + "no app");
  EXPECT_EQ(absl::StrJoin(result_.other_services, " "), "db tool");
  EXPECT_EQ(absl::StrJoin(result_.optional_services, " "), "tool");
}

constexpr char kFileOfRelease31[] = R"(services:
  web:
    <<: {image: i, user: u, cap_add: [NET_RAW, CHOWN]}
    restart: on-failure:5
    healthcheck: {test: ok}
    ports: ["81:80", "31053:53/udp"]
    volumes: ["./d:/d", "/srv:/a:ro"]
    pre_start: [{command: warm}]
)";

// Any difference would change a running stack at its next deployment.
TEST_F(ComposeTest, WritesTheDefinitionsThatRelease31Wrote) {
  ASSERT_EQ(Web(""), "");
  Deploy();
  ASSERT_EQ(Read(kFileOfRelease31), "");
  const json::Value released = *json::Parse(R"(
    [{"args":["warm"], "container":{"docker":{"image":"i",
    "parameters":[{"key":"cap-add", "value":"NET_RAW"}, {"key":"cap-add",
    "value":"CHOWN"}, {"key":"user", "value":"u"}]}, "portMappings":[],
    "type":"DOCKER", "volumes":[{"containerPath":"/a", "hostPath":"/srv",
    "mode":"RO"}, {"containerPath":"/d", "external":{"name":"/shop/local.d/d",
    "options":{"nocopy":"true"}, "shared":false}, "mode":"RW"},
    {"containerPath":"/.quorate-anchor",
    "external":{"name":"/shop/host.anchor"}, "mode":"RO"}]}, "cpus":0.05,
    "env":{}, "id":"/shop/web-pre-start-1", "instances":1,
    "labels":{"QUORATE_COMPOSE_ORIGIN":"desk:/shop",
    "QUORATE_COMPOSE_SERVICE":"web", "QUORATE_MODE":"once"}, "mem":64,
    "networks":[{"name":"/shop/default"}],
    "resourceLimits":{"cpus":"unlimited", "mem":"unlimited"},
    "taskKillGracePeriodSeconds":10}, {"container":{"docker":{"image":"i",
    "parameters":[{"key":"cap-add", "value":"NET_RAW"}, {"key":"cap-add",
    "value":"CHOWN"}, {"key":"user", "value":"u"}]},
    "portMappings":[{"containerPort":80, "name":"tcp-81-80", "protocol":"tcp",
    "servicePort":81}, {"containerPort":53, "hostPort":31053,
    "name":"udp-31053-53", "networkNames":["/shop/default"],
    "protocol":"udp"}], "type":"DOCKER", "volumes":[{"containerPath":"/a",
    "hostPath":"/srv", "mode":"RO"}, {"containerPath":"/d",
    "external":{"name":"/shop/local.d/d", "options":{"nocopy":"true"},
    "shared":false}, "mode":"RW"}, {"containerPath":"/.quorate-anchor",
    "external":{"name":"/shop/host.anchor"}, "mode":"RO"}]}, "cpus":0.05,
    "dependencies":["/shop/web-pre-start-1"], "env":{},
    "healthChecks":[{"command":{"value":"ok"}, "delaySeconds":5,
    "gracePeriodSeconds":30, "intervalSeconds":30, "maxConsecutiveFailures":3,
    "protocol":"COMMAND", "timeoutSeconds":30}], "id":"/shop/web",
    "instances":1, "labels":{"HAPROXY_GROUP":"external",
    "QUORATE_COMPOSE_ORIGIN":"desk:/shop", "QUORATE_COMPOSE_SERVICE":"web",
    "QUORATE_IMAGE_VOLUMES":"require-mount", "QUORATE_MAX_FAILURES":"6",
    "QUORATE_RESTART":"on-failure"}, "mem":64,
    "networks":[{"name":"/shop/default"}],
    "resourceLimits":{"cpus":"unlimited", "mem":"unlimited"},
    "taskKillGracePeriodSeconds":10,
    "upgradeStrategy":{"maximumOverCapacity":0, "minimumHealthCapacity":0}}])");
  marathon::Problems problems;
  for (size_t i = 0; i < 2; ++i) {
    const marathon::RunSpec old = marathon::ReadApp({released[i], problems});
    marathon::RunSpec spec = marathon::ReadApp({result_.apps.at(i), problems});
    EXPECT_FALSE(NeedsNewInstances(old, spec));
    spec.labels.erase("QUORATE_COMPOSE_STEPS");  // 3.1 had no checksum.
    EXPECT_EQ(SpecToJson(spec), SpecToJson(old));
  }
  EXPECT_TRUE(problems.empty());
}

TEST_F(ComposeTest, OnlyAChangeOfTheContainerNeedsNewInstances) {
  const auto spec_of = [&](const std::string& keys, const std::string& db) {
    EXPECT_EQ(Web(keys, "  db: {image: i, " + db + "}"), "") << keys;
    marathon::Problems problems;
    return marathon::ReadApp({result_.apps.at(1), problems});
  };
  const auto replaces = [&](const char* from, const char* to,
                            const char* db = "") {
    const marathon::RunSpec before = spec_of(from, "");
    const marathon::RunSpec after = spec_of(to, db);
    EXPECT_TRUE(ConfigDiffers(before, after)) << to << db;
    EXPECT_EQ(EncodeService(DecodeService(after)), after) << to;
    return NeedsNewInstances(before, after);
  };
  EXPECT_FALSE(replaces("", "", "depends_on: [web]"));
  EXPECT_FALSE(replaces("", "", "links: ['web:front']"));
  EXPECT_FALSE(replaces("ports: ['81:80']", "ports: ['82:80', '83:90']"));
  EXPECT_FALSE(
      replaces("volumes: ['./d:/d:ro']", "volumes: ['./d:/d:ro'], scale: 2"));
  for (const char* keys :
       {"deploy: {replicas: 3}", "restart: 'on-failure:5'", "depends_on: [db]",
        "ports: ['127.0.0.1:81:80']", "labels: [team=a]",
        "labels: [QUORATE_DEPLOY_DEADLINE_SECONDS=060]",
        "labels: [QUORATE_IMAGE_VOLUMES=discard]",
        "labels: [QUORATE_LOST_HOST=wait]",
        "deploy: {update_config: {order: start-first, failure_action: pause}}",
        "expose: [80], labels: {traefik.http.routers.a.rule: Host(`a.test`)}"})
    EXPECT_FALSE(replaces("", keys)) << keys;
  for (const char* keys :
       {"command: x", "environment: [A=1]", "mem_limit: 1g", "user: u",
        "volumes: [/d]", "volumes: ['/srv:/srv']", "ports: ['53:53/udp']",
        "network_mode: host", "healthcheck: {test: ok}",
        "deploy: {mode: global}", "labels: [QUORATE_INDEXED=true]",
        "deploy: {placement: {max_replicas_per_node: 1}}"})
    EXPECT_TRUE(replaces("", keys)) << keys;
  EXPECT_TRUE(replaces("ports: ['81:80']", "ports: ['81:90']"));
  EXPECT_FALSE(
      replaces("volumes: ['./d:/d']", "volumes: ['./d:/d'], scale: 2"));
  EXPECT_TRUE(replaces("volumes: ['./d:/d'], scale: 2", "volumes: ['./d:/d']"));
  EXPECT_TRUE(replaces("labels: [QUORATE_IMAGE_VOLUMES=discard]", ""));
}

TEST_F(ComposeTest, OnlyAServiceWithoutDataIsReplacedOnSuspicion) {
  using enum marathon::EarlyReplacement;
  const auto replacement = [&](const std::string& keys) {
    EXPECT_EQ(Web(keys), "");
    marathon::Problems problems;
    return EarlyReplacementOf(
        marathon::ReadApp({result_.apps.at(0), problems}));
  };
  for (const char* keys : {"", "ports: ['81:80']", "scale: 3",
                           "deploy: {update_config: {order: start-first}}"})
    EXPECT_EQ(replacement(keys), kAll) << keys;
  for (const char* keys :
       {"volumes: [/d]", "volumes: ['/srv:/srv']",
        "volumes: ['/srv:/srv'], scale: 2, network_mode: host",
        "deploy: {mode: global}", "labels: [QUORATE_LOST_HOST=wait]",
        "labels: [MARATHON_SINGLE_INSTANCE_APP=true]"})
    EXPECT_EQ(replacement(keys), kNone) << keys;
  EXPECT_HAS(Web("volumes: [/d], labels: [QUORATE_LOST_HOST=replace]"),
             "cannot be 'replace' with data");
}

TEST_F(ComposeTest, AnotherDirectoryMustNameTheProject) {
  ASSERT_EQ(Web(""), "");
  const std::string first = At("web");
  Deploy();
  options_.origin = "desk:/other/shop";
  EXPECT_HAS(Web(""), "was deployed from desk:/shop");
  EXPECT_EQ(Web("", "name: shop"), "");
  EXPECT_EQ(At("web"), first);
}

TEST_F(ComposeTest, ASecretIsStoredUnderANameForItsValue) {
  std::set<std::string> names;
  for (const char* value : {"sesame", "sesame", "other"}) {
    files_["/shop/key"] = value;
    ASSERT_EQ(Web("secrets: [{source: key, mode: 0440, uid: 7}]",
                  "secrets: {key: {file: key}}"),
              "");
    names.insert(At("web.secrets.secret0.source"));
    EXPECT_EQ(result_.secrets[At("web.secrets.secret0.source")], value);
    EXPECT_FALSE(absl::StrContains(At("web"), value));
  }
  EXPECT_EQ(names.size(), 2);
  EXPECT_EQ(At("web.files"),
            "[{containerPath:/run/secrets/"
            "key,gid:0,mode:0440,secret:secret0,uid:7}]");
}

TEST_F(ComposeTest, ADeployedWorkerStaysRestartedUnlessItRestartsAsWritten) {
  ASSERT_EQ(Web("restart: always"), "");
  Deploy();
  ASSERT_EQ(Web("deploy: {replicas: 1}"), "");
  EXPECT_TRUE(result_.apps[0]["labels"]["QUORATE_RESTART"].is_null());
  options_.cluster.restart_as_written = {"/shop/web"};
  ASSERT_EQ(Web("deploy: {replicas: 1}"), "");
  EXPECT_EQ(At("web.labels.QUORATE_RESTART"), "on-failure");
}

}  // namespace

}  // namespace quorate::cli::compose
