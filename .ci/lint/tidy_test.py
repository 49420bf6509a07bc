"""Each rule is shown to bite, and to leave good code alone."""

import contextlib
import pathlib
import tempfile
import unittest
from unittest import mock

import clang_tidy
import mutations
import source
import tidy


def rules(text, path="core/log/replica.cc", header=""):
    """The rules that the text breaks, without those about its frame."""
    found = {rule for _, rule, _ in tidy.check_file(path, text, header)}
    return found - {"include-guard"}


class DeterminismTest(unittest.TestCase):
    def assert_breaks(self, rule, *texts):
        for text in texts:
            with self.subTest(text):
                self.assertEqual(rules(text), {rule})
                self.assertEqual(rules(text, "sim/world/world.cc"), {rule})
                self.assertEqual(rules(text, "prod/program.cc"), set())

    def assert_passes(self, *texts):
        for text in texts:
            with self.subTest(text):
                self.assertEqual(rules(text), set())

    def test_wall_clock(self):
        self.assert_breaks(
            "wall-clock",
            "auto t = std::chrono::system_clock::now();",
            "auto t = std::chrono::steady_clock::now();",
            "time_t t = time(nullptr);",
            "time_t t = std::time(&t);",
            "clock_gettime(CLOCK_MONOTONIC, &ts);",
            "absl::Time t = absl::Now();",
        )
        self.assert_passes(
            "Clock& clock = env.clock(); clock.Now();",
            "record.time(0);",
            "int64_t time = 0;",
            "// system_clock is not for us",
            'LOG(INFO) << "steady_clock";',
        )

    def test_evaluation_order(self):
        for text in [
                "f(random.Below(2), random.Below(3));",
                "node.Die(1 + random->Below(2), random->Below(3) == 0);",
                "int x = random.Below(2) + random.Below(3);",
                "if (random.Below(2) < random.Below(3)) f();",
                "f(g(random.Below(2)), {random.Below(3)});",
                "x = f(1,\n      DrawTime(), 2, random.Fraction());"]:
            with self.subTest(text):
                self.assertEqual(rules(text, "scenarios/a.cc"),
                                 {"evaluation-order"})
                self.assertEqual(rules(text, "prod/a.cc"), set())
        self.assert_passes(
            "int x = random.Below(2); int y = random.Below(3);",
            "int x = random.Below(2), y = random.Below(3);",
            "if (random.Below(2) == 0 && random.Below(3) == 0) f();",
            "int x = b ? random.Below(2) : random.Below(3);",
            "int x = random.Below(1 + random.Below(3));",
            "Pair p{random.Below(2), random.Below(3)};",
            "f({random.Below(2), random.Below(3)});",
            "f([&] { x = random.Below(2); }, [&] { y = random.Below(3); });",
            "int f() { return random.Below(2); }\n"
            "int g() { return random.Below(2); }",
            "for (int i = random.Below(2); i < random.Below(3);) f();",
            "if (random.Below(2) == 0) {\n  f();\n} else {\n"
            "  g(random.Below(2));\n}",
            "m[random.Below(2)] = random.Below(3);",
            "if (random.Below(2) == 0) {\n  f();\n}\ng(random.Below(2));",
            "if (Draw(x)) {\n  return f(g(1), {2});\n}\n"
            "if (a || !Draw(y)) return;",
        )

    def test_threads_and_sleep(self):
        self.assert_breaks(
            "thread",
            "std::thread t(f);",
            "std::mutex mu_;",
            "auto f = std::async(g);",
            "absl::Mutex mu_;",
            "thread_local int x;",
        )
        self.assert_breaks("sleep", "std::usleep(1);", "::sleep(1);")
        self.assert_passes("Promise promise; OnPromise(promise);")

    def test_randomness(self):
        self.assert_breaks(
            "random",
            "int x = rand();",
            "srand(1);",
            "long x = ::random();",
            "std::mt19937 gen;",
            "std::random_device rd;",
            "std::uniform_int_distribution<int> d(0, 1);",
        )
        self.assert_passes(
            "uint64_t x = random.Next();",
            "operand(x);",
            "FakeRandom random(7);",
            "io::Random& random() override;",
        )

    def test_environment_and_world(self):
        self.assert_breaks("environment", 'getenv("HOME");')
        self.assert_breaks("world", "if (env.IsSimulated()) return;")

    def test_pointer_order(self):
        self.assert_breaks(
            "pointer-order",
            "std::map<Agent*, int> m;",
            "absl::btree_set<const core::Agent *> s;",
            "std::hash<Agent*> h;",
        )
        self.assert_passes("std::map<int, Agent*> m;")


class IterationOrderTest(unittest.TestCase):
    MEMBER = "absl::flat_hash_map<std::string, std::vector<int>> agents_;\n"

    def test_range_for(self):
        code = "void F() { for (auto& [k, v] : agents_) Send(k); }"
        self.assertEqual(rules(self.MEMBER + code), {"iteration-order"})
        self.assertEqual(rules(code, header=self.MEMBER), {"iteration-order"})
        self.assertEqual(rules(code), set())

    def test_other_forms(self):
        declared = "std::unordered_set<int> seen;\n"
        for code in ("for (int x : self->seen) {}", "for (int x : *seen) {}",
                     "auto it = seen.begin();"):
            with self.subTest(code):
                self.assertEqual(rules(declared + code), {"iteration-order"})

    def test_lookups_are_fine(self):
        code = "auto it = agents_.find(k); for (int x : it->second) Use(x);"
        self.assertEqual(rules(self.MEMBER + code), set())

    def test_an_excuse_needs_a_reason(self):
        loop = "for (auto& a : agents_) n += a.second.size();"
        good = "// tidy-allow(iteration-order): a sum has no order\n"
        bad = "// tidy-allow(iteration-order):\n"
        other = "// tidy-allow(random): a sum has no order\n"
        self.assertEqual(rules(self.MEMBER + good + loop), set())
        self.assertEqual(rules(self.MEMBER + bad + loop), {"iteration-order"})
        self.assertEqual(rules(self.MEMBER + other + loop),
                         {"iteration-order"})


class FrameTest(unittest.TestCase):
    def test_layers(self):
        self.assertEqual(rules('#include "sim/world/world.h"\n'), {"layers"})
        self.assertEqual(
            rules('#include "prod/x.h"\n', "sim/world/world.cc"), {"layers"})
        self.assertEqual(rules('#include "io/clock.h"\n'), set())
        self.assertEqual(rules('#include "core/x.h"\n', "prod/m.cc"), set())

    def test_state_owner(self):
        own = "core/marathon/engine/placement/a.cc"
        other = "core/marathon/engine/volumes/a.cc"
        with tempfile.TemporaryDirectory() as root, contextlib.chdir(root):
            header = pathlib.Path("core/marathon/state/a.h")
            header.parent.mkdir(parents=True)
            header.write_text("// Owned by engine/placement.\n"
                              "struct A {\n  Queue queue;\n};\n")
            for change in ("workload.queue.reset();", "++workload->queue.size;",
                           "state.WorkloadFor(id).queue->count = 1;",
                           "  auto& queue = workload.queue;"):
                self.assertEqual(rules(change, other), {"state-owner"})
                self.assertEqual(rules(change, own), set())
            for read in ("F(workload.queue == a);",
                         "  const auto& queue = workload.queue;"):
                self.assertEqual(rules(read, other), set())

    def test_include_guard(self):
        good = ("#ifndef QUORATE_IO_CLOCK_H_\n#define QUORATE_IO_CLOCK_H_\n"
                "#endif\n")
        self.assertEqual(tidy.check_file("io/clock.h", good), [])
        self.assertEqual(len(tidy.check_file("io/disk.h", good)), 1)
        self.assertEqual(len(tidy.check_file("io/disk.h", "#pragma once\n")),
                         1)

    def test_using_namespace(self):
        self.assertEqual(rules("using namespace quorate::io;\n"),
                         {"using-namespace"})
        self.assertEqual(
            rules("using namespace std::chrono_literals;\n"
                  "int main() {\n  using namespace quorate;\n}\n"), set())

    def test_file_size(self):
        self.assertEqual(rules("\n" * tidy.MAX_FILE_LINES), set())
        self.assertEqual(rules("\n" * (tidy.MAX_FILE_LINES + 1)),
                         {"file-size"})

    def test_leftovers(self):
        self.assertEqual(rules("// TODO: finish\n"), {"leftover"})

    def test_visibility(self):
        public = 'package(default_visibility = ["//visibility:public"])\n'
        self.assertEqual(rules(public, "core/log/BUILD.bazel"),
                         {"visibility"})
        self.assertEqual(rules(public, "io/BUILD.bazel"), set())


class FunctionsTest(unittest.TestCase):
    def functions(self, text):
        return list(source.functions(source.strip(text)))

    def test_finds_the_kinds_of_functions(self):
        text = """
#define M(x) do { x; } while (0)
namespace quorate {
class Log : public Base {
 public:
  Log(int a, std::vector<int> b)
      : a_{a}, b_(std::move(b)) {
    Init({1, 2});
  }
  ~Log() override = default;
  bool operator==(const Log& o) const { return a_ == o.a_; }

 private:
  int a_ = 0;
  std::vector<int> b_{1, 2};
};

enum class Kind { kA, kB };

template <typename T, class U>
absl::StatusOr<T> Log::Read(int64_t position) {
  auto f = [this](int x) { return x; };
  if (f(1)) {
    return 1;
  }
  return "}";
}

constexpr int kTable[] = {F(1), 2};
TEST(LogTest, Reads) { EXPECT_EQ(1'000, x); }
}  // namespace quorate
"""
        self.assertEqual(
            self.functions(text),
            [
                ("Log", 6, 4),
                ("operator==", 11, 1),
                ("Log::Read", 20, 8),
                ("TEST(LogTest,Reads)", 30, 1),
            ],
        )

    def test_ratchet(self):
        body = "  x();\n" * tidy.MAX_FUNCTION_LINES
        found = list(tidy.long_functions("io/a.cc", "void F() {\n%s}\n" % body))
        length = tidy.MAX_FUNCTION_LINES + 2
        self.assertEqual(found, [("io/a.cc F", 1, length)])

        def findings(baseline):
            return len(list(tidy.check_functions(found, baseline)))

        self.assertEqual(findings({}), 1)
        self.assertEqual(findings({"io/a.cc F": length}), 0)
        self.assertEqual(findings({"io/a.cc F": length - 1}), 1)
        self.assertEqual(findings({"io/a.cc F": length + 1}), 1)
        self.assertEqual(
            findings({"io/a.cc F": length, "io/b.cc G": 70}), 1)

    def test_update_only_shrinks(self):
        def update(known):
            text = tidy.updated_baseline([("a.cc F", 1, 70)], known)
            return tidy.parse_baseline(text)

        self.assertEqual(update({"a.cc F": 80, "a.cc G": 90}), {"a.cc F": 70})
        self.assertEqual(update({"a.cc F": 65}), {"a.cc F": 65})
        self.assertEqual(update({}), {})


class ClangTidyTest(unittest.TestCase):
    def test_arguments_are_the_same_in_each_checkout(self):
        self.assertEqual(
            list(clang_tidy.kept([
                "/usr/bin/gcc", "-Werror", "-frandom-seed=x", "-MF", "a.d",
                "-iquote", ".", "-iquote", "bazel-out/k8/bin", "-c", "a.cc",
                "-o", "a.o"])),
            ["-iquote", ".", "-isystem", "bazel-out/k8/bin"])

    def setUp(self):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.chdir(self.folder))
        self.enterContext(mock.patch.object(clang_tidy, "CLEAN",
                                            self.folder / "clean"))
        clang_tidy.CONFIG.touch()
        clang_tidy.PACKAGES.touch()
        (self.folder / "a.cc").write_text('#include "a.h"')
        (self.folder / "a.h").write_text("one")

    def is_checked(self, version="1", said="", meanwhile=lambda: None):
        def check(name, *_):
            meanwhile()
            return name, said, 0

        with mock.patch.object(clang_tidy, "check", side_effect=check) as tool:
            clang_tidy.run({"a.cc": ()},
                           lambda: clang_tidy.Sources("generated", version))
        return tool.called

    def test_what_was_clean_is_skipped_until_something_changes(self):
        self.assertTrue(self.is_checked(said="a finding"))
        self.assertTrue(self.is_checked())
        self.assertFalse(self.is_checked())
        self.assertTrue(self.is_checked(version="2"))
        (self.folder / "a.h").write_text("two")
        self.assertTrue(self.is_checked())

    def test_a_text_that_was_replaced_before_its_turn_is_not_clean(self):
        header = self.folder / "a.h"
        self.is_checked(meanwhile=lambda: header.write_text("two"))
        header.write_text("one")
        self.assertTrue(self.is_checked())

    def test_each_changed_file_is_in_a_chosen_unit(self):
        (self.folder / "large.cc").write_text('#include "a.h"\n// More text.')
        (self.folder / "other.cc").write_text("")
        units = ["large.cc", "a.cc", "other.cc"]
        for changed, chosen in (({"README.md"}, []), ({"a.h"}, ["a.cc"]),
                                ({"a.h", "large.cc"}, ["large.cc"]),
                                ({"a.h", "other.cc"}, ["other.cc", "a.cc"]),
                                ({".clang-tidy"}, units), (None, units)):
            with self.subTest(changed):
                self.assertEqual(
                    clang_tidy.covering(units, changed,
                                        clang_tidy.Sources("generated", "")),
                    chosen)


class MutationsTest(unittest.TestCase):
    def refused(self, text, path="core/log/replica.cc"):
        calls = mutations.calls_of(path, text, source.strip(text))
        allowed = {"kOld": 1, "log.old": 1}
        return [line for _, line, _, _ in mutations.check_calls(calls, allowed)]

    def test_the_listed_calls_stay(self):
        self.assertEqual(self.refused(
            'Mutated(Bug::kOld);\nMutated(\n  NamedBug("log.old"));'), [])

    def test_a_new_call_is_refused(self):
        for call in ("Mutated(Bug::kNew)", 'Mutated(NamedBug("log.new"))',
                     "Planted(Bug::kNew)", "Mutated(bug)"):
            with self.subTest(call):
                self.assertEqual(self.refused("\n" + call), [2])

    def test_another_call_of_a_listed_mutation_is_refused(self):
        self.assertEqual(self.refused("Mutated(Bug::kOld);\n" * 2), [1, 2])

    def test_comments_and_the_definitions_are_no_calls(self):
        self.assertEqual(self.refused("// Mutated(Bug::kNew)"), [])
        self.assertEqual(self.refused("bool Mutated(Bug bug);",
                                      "core/base/mutation.h"), [])


if __name__ == "__main__":
    unittest.main()
