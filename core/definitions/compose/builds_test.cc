#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/definitions/compose/build_sources.h"
#include "core/definitions/compose/builders.h"
#include "core/definitions/compose/dockerfile.h"
#include "core/definitions/compose/memory_files.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Build BuildOfText(const std::string& text) {
  return {.context = "/p",
          .dockerfile = text,
          .features = ParseDockerfile(text).features};
}

std::optional<std::string> FingerprintIn(const MemoryFiles& files,
                                         const Build& build) {
  MemorySources sources(files);
  return FingerprintOf(build, "", files, sources);
}

TEST(BuildInputs, AreKnownAlsoWithoutAFingerprint) {
  MemoryFiles files;
  files["/p/.dockerignore"] = "src/ignored";
  files["/p/src/ignored"] = files["/p/src/main"] = files["/p/README"] = "x";
  MemorySources sources(files);
  const Build build = {.context = "/p",
                       .flags = {"--no-cache"},
                       .dockerfile = "FROM a\nCOPY src /src"};
  EXPECT_FALSE(FingerprintOf(build, "", files, sources));
  EXPECT_EQ(InputsOf(build, files, sources),
            (std::set<std::string>{"/p", "/p/src", "/p/src/main"}));
}

TEST(BuildFingerprint, ChangesWithExactlyTheFilesThatMayBeRead) {
  const struct {
    std::string dockerfile, ignored, edited;
    bool changes;
  } cases[] = {
      {"COPY . /app", "", "README", true},
      {"COPY . /app", "", "../README", false},
      {"COPY src /app", "", "README", false},
      {"COPY ./src/ /app", "", "src/a/b", true},
      {"copy a \\\n# why\n b /app/", "", "b", true},
      {R"(COPY ["a b", "/app"])", "", "a b", true},
      {R"(COPY ["a b", "/app"])", "", "app", false},
      {"COPY package*.json .", "", "package-lock.json", true},
      {"COPY package*.json .", "", "other.json", false},
      {"COPY $NAME .", "", "README", true},
      {"COPY --from=build . .", "", "README", false},
      {"# escape=`\nCOPY a `\n b /", "", "b", true},
      {"RUN --mount=target=/s make", "a", "a", true},
      {"RUN --mount=type=bind,source=a,target=/s make", "", "b", false},
      {"RUN --mount=type=cache,target=/s make", "", "a", false},
      {"COPY . .", "*.md", "a.md", false},
      {"COPY . .", "*.md", "docs/a.md", true},
      {"COPY . .", "**/*.md", "docs/a.md", false},
      {"COPY . .", "/docs/", "docs/a/b", false},
      {"COPY . .", "docs/**", "docs", true},
      {"COPY . .", "*\n!docs/a", "docs/a/b", true},
      {"COPY . .", "*\n!docs/a", "docs/b", false},
      {"COPY . .", "docs\n!**/b", "docs/a/b", true},
      {"COPY . .", "!a\na", "a", false},
      {"COPY . .", "*\n![ab]", "a", true},
  };
  for (const auto& each : cases) {
    SCOPED_TRACE(each.dockerfile + " | " + each.ignored + " | " + each.edited);
    MemoryFiles files;
    files["/p/.dockerignore"] = each.ignored;
    std::string& content = files[AbsolutePath("/p", each.edited)];
    const auto before = FingerprintIn(files, BuildOfText(each.dockerfile));
    ASSERT_TRUE(before.has_value());
    content = "edited";
    EXPECT_EQ(FingerprintIn(files, BuildOfText(each.dockerfile)) != before,
              each.changes);
  }
}

TEST(BuildFingerprint, HasTheArgumentsButNotTheDirectory) {
  MemoryFiles files;
  files["/p/a"] = files["/q/a"] = "same";
  Build here = BuildOfText("COPY a /"), there = here;
  here.flags = {"--file=/p/Dockerfile", "--build-context=more=/p"};
  there.flags = {"--file=/q/Dockerfile", "--build-context=more=/q"};
  there.context = "/q";
  const auto first = FingerprintIn(files, here);
  EXPECT_EQ(FingerprintIn(files, there), first);
  files["/q/b"] = "only in the additional context";
  EXPECT_NE(FingerprintIn(files, there), first);
  here.flags.emplace_back("--build-arg=A=1");
  EXPECT_NE(FingerprintIn(files, here), first);
  here.flags.emplace_back("--no-cache=true");
  EXPECT_EQ(FingerprintIn(files, here), std::nullopt);
  EXPECT_EQ(FingerprintIn(files, BuildOfText("ADD https://a.test/b /")),
            std::nullopt);
}

TEST(BuildFingerprint, KnowsTheImagesThatAPullFetches) {
  Build build = BuildOfText(
      "ARG A=1 B=2\nFROM go:${A} AS first\nARG A=9\nFROM os:$B\n"
      "FROM scratch\nCOPY --from=first a a\nCOPY --from=1 b b\n"
      "COPY --from=notes c c\nRUN --mount=from=tool,target=/t make");
  build.flags = {"--build-arg=B=3", "--build-context=notes=/n"};
  EXPECT_THAT(PulledImagesOf(build),
              ::testing::Optional(ElementsAre("go:1", "os:3", "tool")));
  EXPECT_EQ(PulledImagesOf(BuildOfText("ARG A=1\nFROM os:$AB")), std::nullopt);
}

TEST(BuildFingerprint, IsNotTrustedAfterAStepOfTheBaseImage) {
  const char* text = "FROM base\nCOPY [\"a b\", \"/\"]";
  EXPECT_FALSE(HasHiddenSteps(text, "#5 [2/2] COPY [a b, /]\n#6 [x] RUN ls"));
  EXPECT_FALSE(
      HasHiddenSteps("COPY <<E /a\nb\nE", "STEP 2/2: COPY <<E /a (b)"));
  EXPECT_TRUE(HasHiddenSteps(text, "#5 [2/1] COPY . /app"));
  EXPECT_TRUE(HasHiddenSteps(text, "[1/2] STEP 2/3: COPY src /app"));
}

TEST(Builders, AreChosenByTheFeaturesOfTheDockerfile) {
  using enum Builders::Place;
  const struct {
    std::string dockerfile;
    Builders builders;
    bool uses_docker;
    std::string advice;
  } cases[] = {
      {"RUN echo $((1 << 2))", {kUser, "1.28.2", "26.1"}, false, ""},
      {"RUN <<END", {kUser, "buildah version 1.39.3", "26.1"}, false, ""},
      {"RUN <<END", {kUser, "1.28.2", "26.1"}, true, "a here-document"},
      {"RUN <<END", {kUser, "1.28.2", "20.10"}, false, "--builder=docker"},
      {"RUN --mount=target=. ls", {kUser, "1.28.2", ""}, false, "relative"},
      {"COPY --link a b",
       {kFollower, "1.39.3", "Docker version 23.0"},
       true,
       "COPY --link"},
      {"COPY --link a b",
       {kConfinedFollower, "1.39.3", "26.1"},
       false,
       "privilege"},
      {"FROM a AS B\nCOPY --from=b a b",
       {kUser, "1.43.0", "26.1"},
       true,
       "two spellings"},
      {"# syntax=docker/dockerfile:1", {kUser, "1.28.2", "26.1"}, false, ""},
      {"FROM a", {kFollower, "", "26.1"}, true, ""},
  };
  for (const auto& each : cases) {
    SCOPED_TRACE(each.dockerfile);
    const Build build = BuildOfText(each.dockerfile);
    EXPECT_EQ(PrefersDocker(build, each.builders), each.uses_docker);
    const std::string advice = AdviceOnBuildah(build, each.builders);
    EXPECT_THAT(advice, HasSubstr(each.advice));
    EXPECT_EQ(advice.empty(), each.advice.empty());
  }
}

TEST(Builders, GetATrustedCacheAndThePlatformOfTheHosts) {
  EXPECT_THAT(FlagsOfBuild(BuildOfText("COPY . ."), true, "x86_64"),
              ElementsAre("--layers", "--format=docker"));
  Build build = BuildOfText("RUN --mount=target=/src make");
  build.host_platform = "linux/amd64";
  EXPECT_EQ(FlagsOfBuild(build, true, "x86_64").back(), "--no-cache");
  EXPECT_THAT(FlagsOfBuild(build, false, "aarch64"),
              ElementsAre("--platform=linux/amd64"));
  build.flags = {"--platform=linux/386"};
  EXPECT_EQ(FlagsOfBuild(build, false, "aarch64"), build.flags);
  EXPECT_THAT(UnusedLayers("sha256:0123456789ab\nsha256:ba9876543210\n",
                           "--> 0123456789a\n"),
              ElementsAre("ba9876543210"));
}

TEST(Builders, PullAsTheAgentsDo) {
  Build build;
  const std::string own = "unqualified-search-registries = ['a.test']\n";
  EXPECT_EQ(RegistriesForBuild(build, own), own);
  EXPECT_THAT(RegistriesForBuild(build, "# " + own), HasSubstr("docker.io"));
  ApplyPullSettings(json::Parse(R"({"insecure": "http://B.test/", "logins":
      {"docker.io": {"username": "a", "password": "b"}}})")
                        .value(),
                    build);
  EXPECT_THAT(build.logins, HasSubstr(R"(docker.io/v1/":{"auth":"YTpi"})"));
  EXPECT_THAT(RegistriesForBuild(build, own),
              HasSubstr("\"b.test\"\ninsecure"));
}

TEST(Builders, KnowWhichImagesAreLocalOrOfTheDefaultRegistry) {
  Build build = BuildOfText(
      "FROM base\nFROM go:1\nFROM a.test/b\nFROM own\nWORKDIR other");
  build.outside_images = {"base", "go", "a.test/b", "other"};
  EXPECT_THAT(ShortNamesOf(build), ElementsAre("base", "go:1"));
  for (const char* image : {"base:latest", "go:1", "a.test/b:latest"})
    EXPECT_TRUE(MayUseImage(build, image)) << image;
  for (const char* image : {"go:2", "own:latest", "other:latest"})
    EXPECT_FALSE(MayUseImage(build, image)) << image;
  const auto settings = json::Parse(R"({"registry": "http://R.test:1/"})");
  EXPECT_EQ(DefaultRegistryOf(*settings), "r.test:1");
  ApplyPullSettings(*settings, build);
  EXPECT_THAT(build.insecure_registries, ElementsAre("r.test:1"));
}

TEST(Builders, NameDockerWhenBuildahRejectsAnySyntax) {
  for (const char* error :
       {"RUN only supports the --mount flag", "Error parsing chmod u+x",
        "resolving mountpoints for container \"c\": size: invalid mount option",
        "flag provided but not defined: -start-interval",
        "Missing ':' in substitution: ${A#b}"})
    EXPECT_THAT(AdviceOnBuildah({}, {}, error), HasSubstr("--builder=docker"));
  EXPECT_EQ(AdviceOnBuildah({}, {}, "subprocess exited with status 3"), "");
}

TEST(ComposeBuild, HasItsSecretsAndTheFeaturesOfItsBases) {
  MemoryFiles files;
  files["/p/.env"] = "TOKEN=word";
  files["/p/compose.yaml"] = R"(services:
  base: {image: base, build: {dockerfile_inline: COPY --link a b}}
  web: &web {build: {dockerfile_inline: FROM base, secrets: [token, key]}}
  job: *web
secrets: {token: {environment: TOKEN}, key: {file: /outside}})";
  Report report;
  Project project = LoadProject({.files = {"/p/compose.yaml"}}, files, report);
  const TranslateOptions options = {.registry = "r.test"};
  const auto builds = Translate(project, files, options, report).builds;
  ASSERT_THAT(report.errors(), ElementsAre());
  const Build& web = builds.at("r.test/p/web");
  EXPECT_EQ(web.flags[1], "--secret=id=token,env=QUORATE_SECRET_0");
  EXPECT_EQ(web.secrets.at("QUORATE_SECRET_0"), "word");
  EXPECT_TRUE(web.features.contains("COPY --link"));
  EXPECT_TRUE(AreEqualBuilds(web, builds.at("r.test/p/job")));
  EXPECT_FALSE(AreEqualBuilds(web, builds.at("r.test/p/base")));
  project.variables["QUORATE_BUILD_CONFINED"] = "1";
  Translate(project, files, options, report);
  EXPECT_THAT(absl::StrJoin(report.errors(), ""),
              HasSubstr("'/outside' is not"));
}

}  // namespace
}  // namespace quorate::cli::compose
