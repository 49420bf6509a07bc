#include "core/resources/operations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/json.h"

namespace quorate {
namespace {

using ::testing::HasSubstr;

constexpr char kEng[] = R"("reservations":[{"type":"DYNAMIC","role":"eng"}])";
constexpr char kOps[] = R"("reservations":[{"type":"DYNAMIC","role":"ops"}])";
constexpr char kMount[] = R"("source":{"type":"MOUNT","mount":{"root":"/m"}})";
constexpr char kPath[] = R"("source":{"type":"PATH","path":{"root":"/p"}})";

std::string Scalar(const std::string& name, double value,
                   const std::string& fields = R"("role":"*")") {
  return absl::StrCat(R"({"name":")", name,
                      R"(","type":"SCALAR","scalar":{"value":)", value, "},",
                      fields, "}");
}

std::string Ports(int begin, int end, const std::string& fields) {
  return absl::StrCat(
      R"({"name":"ports","type":"RANGES","ranges":{"range":[{"begin":)", begin,
      R"(,"end":)", end, "}]},", fields, "}");
}

std::string Disk(double size, const std::string& source) {
  return Scalar("disk", size, absl::StrCat(kEng, R"(,"disk":{)", source, "}"));
}

std::string Volume(double size, const std::string& id,
                   const std::string& source = "",
                   const std::string& path = "data") {
  return Disk(size, absl::StrCat(R"("persistence":{"id":")", id,
                                 R"("},"volume":{"mode":"RW",)",
                                 R"("container_path":")", path, R"("})",
                                 source.empty() ? "" : ",", source));
}

Resources Of(const std::string& list) {
  return Resources::ParseText(absl::StrCat("[", list, "]")).value();
}

absl::StatusOr<Resources> Apply(const Resources& total,
                                const std::string& json) {
  mesos::v1::Offer::Operation operation;
  const absl::Status parsed = api::JsonToMessage(json, &operation);
  EXPECT_TRUE(parsed.ok()) << parsed;
  absl::StatusOr<Resources> after = ApplyOperation(total, operation);
  if (after.ok()) {
    EXPECT_EQ(WithoutOperations(*after), WithoutOperations(total));
  }
  return after;
}

std::string Error(const Resources& total, const std::string& json) {
  return std::string(Apply(total, json).status().message());
}

std::string Reserve(const std::string& list, const std::string& source = "") {
  return absl::StrCat(R"({"type":"RESERVE","reserve":{"resources":[)", list,
                      R"(],"source":[)", source, "]}}");
}
std::string Unreserve(const std::string& list) {
  return absl::StrCat(R"({"type":"UNRESERVE","unreserve":{"resources":[)", list,
                      "]}}");
}
std::string Create(const std::string& list) {
  return absl::StrCat(R"({"type":"CREATE","create":{"volumes":[)", list, "]}}");
}
std::string Destroy(const std::string& list) {
  return absl::StrCat(R"({"type":"DESTROY","destroy":{"volumes":[)", list,
                      "]}}");
}
std::string Grow(const std::string& volume, const std::string& addition) {
  return absl::StrCat(R"({"type":"GROW_VOLUME","grow_volume":{"volume":)",
                      volume, R"(,"addition":)", addition, "}}");
}
std::string Shrink(const std::string& volume, const std::string& subtract) {
  return absl::StrCat(R"({"type":"SHRINK_VOLUME","shrink_volume":{"volume":)",
                      volume, R"(,"subtract":{"value":)", subtract, "}}}");
}

TEST(OperationsTest, ReserveAndUnreserveAreInverse) {
  const Resources total = *Resources::ParseText("cpus:4;ports:[1-10]");
  const std::string part = Scalar("cpus", 1, kEng) + "," + Ports(3, 4, kEng);
  const Resources reserved = Apply(total, Reserve(part)).value();
  EXPECT_EQ(reserved,
            *Resources::ParseText("cpus:3;ports:[1-2,5-10]") + Of(part));
  EXPECT_EQ(Apply(reserved, Unreserve(part)).value(), total);
  EXPECT_THAT(Error(total, Unreserve(part)), HasSubstr("does not have"));
  EXPECT_THAT(Error(total, Reserve(Scalar("cpus", 5, kEng))),
              HasSubstr("does not have cpus:5"));
}

TEST(OperationsTest, RefinementPushesAndPopsOneReservation) {
  const Resources total = *Resources::ParseText("cpus(eng):4");
  const std::string refined = Scalar("cpus", 1, R"("reservations":[
      {"type":"STATIC","role":"eng"},{"type":"DYNAMIC","role":"eng/ci"}])");
  const Resources after = Apply(total, Reserve(refined)).value();
  EXPECT_EQ(after, *Resources::ParseText("cpus(eng):3") + Of(refined));
  EXPECT_EQ(Apply(after, Unreserve(refined)).value(), total);
  EXPECT_THAT(Error(total, Unreserve(Scalar("cpus", 1, R"("role":"eng")"))),
              HasSubstr("no dynamic reservation"));
}

TEST(OperationsTest, OnePortCannotBeReservedForTwoRoles) {
  EXPECT_THAT(Error(*Resources::ParseText("ports:[1-10]"),
                    Reserve(Ports(1, 3, kEng) + "," + Ports(3, 5, kOps))),
              HasSubstr("twice"));
}

TEST(OperationsTest, SourceMovesAReservationToAnotherRole) {
  const std::string eng = Scalar("cpus", 2, kEng);
  const std::string ops = Scalar("cpus", 2, kOps);
  EXPECT_EQ(Apply(Of(eng), Reserve(ops, eng)).value(), Of(ops));
  EXPECT_THAT(Error(Of(eng), Reserve(Scalar("cpus", 3, kOps), eng)),
              HasSubstr("may differ only"));
}

TEST(OperationsTest, CreateAndDestroyOnEachKindOfDisk) {
  for (const std::string source : {"", kPath, kMount}) {
    const Resources total = Of(Disk(100, source));
    const std::string volume = Volume(100, "v", source);
    const Resources after = Apply(total, Create(volume)).value();
    EXPECT_EQ(PersistentVolumes(after), Of(volume));
    EXPECT_EQ(Apply(after, Destroy(volume)).value(), total);
    EXPECT_EQ(Apply(total, Create(Volume(40, "v", source))).ok(),
              source != kMount);
  }
}

TEST(OperationsTest, AVolumeIsIdentifiedByItsIdAndNotByItsMountPoint) {
  const Resources total = Of(Volume(10, "v") + "," + Disk(90, ""));
  EXPECT_TRUE(total.Contains(Of(Volume(10, "v", "", "elsewhere"))));
  EXPECT_FALSE(total.Contains(Of(Volume(10, "w"))));
  EXPECT_FALSE(total.Contains(Of(Volume(5, "v"))));
  EXPECT_THAT(Error(total, Create(Volume(20, "v"))), HasSubstr("already has"));
  EXPECT_THAT(Error(total, Create(Volume(5, "w") + "," + Volume(5, "w"))),
              HasSubstr("already has"));
  EXPECT_THAT(Error(total, Unreserve(Volume(10, "v"))),
              HasSubstr("destroy the volume first"));
}

TEST(OperationsTest, VolumesCannotEscapeTheirDirectories) {
  const Resources total = Of(Disk(100, ""));
  for (const char* id : {"", "..", "a/b", "a\\n"}) {
    EXPECT_THAT(Error(total, Create(Volume(1, id))),
                HasSubstr("'persistence.id'"));
  }
  for (const char* path : {"", "/etc", "a/../../b"}) {
    EXPECT_THAT(Error(total, Create(Volume(1, "v", "", path))),
                HasSubstr("container_path"));
  }
}

TEST(OperationsTest, GrowAndShrinkAreInverse) {
  const Resources total = Of(Volume(10, "v") + "," + Disk(90, ""));
  const Resources grown =
      Apply(total, Grow(Volume(10, "v"), Disk(30, ""))).value();
  EXPECT_EQ(grown, Of(Volume(40, "v") + "," + Disk(60, "")));
  EXPECT_EQ(Apply(grown, Shrink(Volume(40, "v"), "30")).value(), total);
  for (const char* subtract : {"0", "0.0001", "-1", "10", "11", R"("NaN")"}) {
    EXPECT_THAT(Error(total, Shrink(Volume(10, "v"), subtract)),
                HasSubstr("'subtract'"));
  }
  for (const std::string& other :
       {Scalar("disk", 1), Scalar("cpus", 1, kEng), Disk(1, kPath)}) {
    EXPECT_THAT(Error(total, Grow(Volume(10, "v"), other)),
                HasSubstr("'addition'"));
  }
  EXPECT_THAT(Error(total, Shrink(Volume(10, "v", kMount), "1")),
              HasSubstr("MOUNT"));
}

TEST(OperationsTest, ResourcesFromTheEndpointsCanBePastedIntoARequest) {
  const auto labelled = [](const std::string& first,
                           const std::string& second) {
    const std::string labels =
        absl::StrCat(R"("labels":{"labels":[{"key":")", first, R"("},{"key":")",
                     second, R"("}]})");
    return Scalar("cpus", 1,
                  absl::StrCat(R"("role":"eng","reservation":{)", labels,
                               R"(},"reservations":[{"type":"DYNAMIC",)",
                               R"("role":"eng",)", labels, "}]"));
  };
  EXPECT_EQ(
      Apply(Of(labelled("a", "b")), Unreserve(labelled("b", "a"))).value(),
      *Resources::ParseText("cpus:1"));
}

TEST(OperationsTest, RefusesOperationsWithoutAnEffect) {
  for (const char* json :
       {R"({"type":"RESERVE"})", R"({"type":"GROW_VOLUME"})", R"({})",
        R"({"type":"LAUNCH"})", R"({"type":"CREATE_DISK"})"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Apply({}, json).status())) << json;
  }
}

}  // namespace
}  // namespace quorate
