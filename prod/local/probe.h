// Lets a C++ test ask probe.sh, so that the machine decides a skip.

#ifndef QUORATE_PROD_LOCAL_PROBE_H_
#define QUORATE_PROD_LOCAL_PROBE_H_

#include <cstdio>
#include <string>

#include "glog/logging.h"

namespace quorate::prod {

// Returns why a test that needs this right cannot run, or "" if it can.
inline std::string WhySkip(const std::string& right) {
  FILE* pipe = popen(("prod/local/probe.sh " + right).c_str(), "r");
  PCHECK(pipe != nullptr);
  std::string cause(1024, '\0');
  cause.resize(fread(cause.data(), 1, cause.size(), pipe));
  if (pclose(pipe) == 0) return "";
  CHECK(!cause.empty()) << "probe.sh has failed";
  return "it needs " + right + ", but " + cause;
}

}  // namespace quorate::prod

#endif  // QUORATE_PROD_LOCAL_PROBE_H_
