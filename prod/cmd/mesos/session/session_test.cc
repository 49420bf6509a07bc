#include "prod/cmd/mesos/session/session.h"

#include <gtest/gtest.h>

#include <optional>

#include "io/transport/transport.h"

namespace quorate::prod {
namespace {

// Every command on a joined host has this variable.
TEST(ProcessShell, APlainEnvironmentIgnoresTheUsersVariables) {
  ProcessShell shell;
  shell.host().SetVariable("LIBPROCESS_SSL_ENABLED", "true");
  const auto plain = shell.NewTlsEnvironment(std::nullopt);
  EXPECT_STREQ(io::UrlPrefix(plain->network()), "http://");
}

}  // namespace
}  // namespace quorate::prod
