// The floor of /state: the CPU time in which RapidJSON writes the same document
// from a tree in memory.
//
//   json_floor --file=state.json
//
// prints the median of five rounds, in seconds.

#include <rapidjson/document.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <sstream>
#include <string>

#include "bench/floor/measure.h"

namespace quorate::bench {
namespace {

void Main(const Arguments& arguments) {
  std::ostringstream text;
  text << std::ifstream(arguments.Text("file")).rdbuf();
  rapidjson::Document document;
  if (document.Parse(text.str().c_str()).HasParseError()) {
    Die("--file does not name a JSON document");
  }
  std::array<double, 5> seconds{};
  for (double& round : seconds) {
    const std::clock_t begin = std::clock();
    rapidjson::StringBuffer buffer;
    rapidjson::Writer<rapidjson::StringBuffer> writer(buffer);
    if (!document.Accept(writer)) Die("the document cannot be written");
    round = static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC;
  }
  std::sort(seconds.begin(), seconds.end());
  std::printf("%.6f\n", seconds[seconds.size() / 2]);
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  quorate::bench::Main(quorate::bench::Arguments(argc, argv));
  return 0;
}
