// The floor of /state: the CPU time in which RapidJSON writes the same document
// from a list of its tokens.
//
//   json_floor --file=state.json
//
// prints the median of five rounds, in seconds.

#include <rapidjson/reader.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "bench/floor/measure.h"

namespace quorate::bench {
namespace {

using Writer = rapidjson::Writer<rapidjson::StringBuffer>;

// Records what the parser reports. RapidJSON's own tree does not compile with
// clang 19.
class Tokens : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, Tokens> {
 public:
  bool Null() { return Add({Kind::kNull}); }
  bool Bool(bool value) { return Add({Kind::kBool, value ? 1 : 0}); }
  bool Int(int value) { return Int64(value); }
  bool Uint(unsigned value) { return Int64(value); }
  bool Int64(int64_t value) { return Add({Kind::kInteger, value}); }
  bool Uint64(uint64_t value) { return Int64(static_cast<int64_t>(value)); }
  bool Double(double value) { return Add({Kind::kDouble, 0, value}); }
  // Also called for keys. The text stays in the buffer that was parsed.
  bool String(const char* text, rapidjson::SizeType size, bool) {
    return Add({Kind::kString, size, 0, text});
  }
  bool StartObject() { return Add({Kind::kStartObject}); }
  bool EndObject(rapidjson::SizeType) { return Add({Kind::kEndObject}); }
  bool StartArray() { return Add({Kind::kStartArray}); }
  bool EndArray(rapidjson::SizeType) { return Add({Kind::kEndArray}); }

  bool WriteTo(Writer& writer) const {
    return std::ranges::all_of(tokens_, [&writer](const Token& token) {
      return Write(token, writer);
    });
  }

 private:
  enum class Kind {
    kNull,
    kBool,
    kInteger,
    kDouble,
    kString,
    kStartObject,
    kEndObject,
    kStartArray,
    kEndArray
  };
  struct Token {
    Kind kind;
    int64_t integer = 0;  // The value, or the size of `text`.
    double number = 0;
    const char* text = nullptr;
  };

  static bool Write(const Token& token, Writer& writer) {
    switch (token.kind) {
      case Kind::kNull:
        return writer.Null();
      case Kind::kBool:
        return writer.Bool(token.integer != 0);
      case Kind::kInteger:
        return writer.Int64(token.integer);
      case Kind::kDouble:
        return writer.Double(token.number);
      case Kind::kString:
        return writer.String(token.text,
                             static_cast<rapidjson::SizeType>(token.integer));
      case Kind::kStartObject:
        return writer.StartObject();
      case Kind::kEndObject:
        return writer.EndObject();
      case Kind::kStartArray:
        return writer.StartArray();
      case Kind::kEndArray:
        return writer.EndArray();
    }
    return false;
  }

  bool Add(const Token& token) {
    tokens_.push_back(token);
    return true;
  }

  std::vector<Token> tokens_;
};

void Main(const Arguments& arguments) {
  std::ostringstream file;
  file << std::ifstream(arguments.Text("file")).rdbuf();
  std::string text = file.str();
  rapidjson::InsituStringStream stream(text.data());
  Tokens tokens;
  if (rapidjson::Reader()
          .Parse<rapidjson::kParseInsituFlag>(stream, tokens)
          .IsError()) {
    Die("--file does not name a JSON document");
  }
  std::array<double, 5> seconds{};
  for (double& round : seconds) {
    const std::clock_t begin = std::clock();
    rapidjson::StringBuffer buffer;
    Writer writer(buffer);
    if (!tokens.WriteTo(writer)) Die("the document cannot be written");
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
