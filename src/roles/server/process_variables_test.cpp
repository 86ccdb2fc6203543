#include "roles/server/process_variables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "domain/config/secrets.h"
#include "storage/store/memory_store.h"

namespace dkron::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::string variables_for(std::vector<std::string> command_line) {
  const store::MemoryStore store;
  return variables_text({std::move(command_line), "node1", false}, store.reader());
}

TEST(ProcessVariables, masks_every_flag_that_can_hold_a_secret) {
  for (const std::string flag : {"--encrypt",
                                 "--mail-password",
                                 "--mail-username",
                                 "--mail-from",
                                 "--mail-payload",
                                 "--webhook-url",
                                 "--webhook-endpoint",
                                 "--webhook-headers",
                                 "--webhook-payload",
                                 "--webhook-secret",
                                 "--pre-webhook-endpoint",
                                 "--pre-webhook-headers",
                                 "--pre-webhook-payload",
                                 "--cronitor-endpoint",
                                 "--otel-endpoint",
                                 "--retry-join",
                                 "--join",
                                 "--snapshot-command",
                                 "--dog-statsd-tags",
                                 "--a-future-flag"}) {
    EXPECT_THAT(variables_for({"agent", flag, "key=hunter2"}), Not(HasSubstr("hunter2"))) << flag;
    EXPECT_THAT(variables_for({"agent", flag + "=key=hunter2"}), Not(HasSubstr("hunter2"))) << flag;
  }
}

TEST(ProcessVariables, masks_the_pieces_of_a_secret_that_lacks_its_quotes) {
  EXPECT_THAT(variables_for({"agent", "--retry-join", "provider=aws", "secret_access_key=hunter2"}),
              HasSubstr(R"(["dkron","agent","--retry-join","***","***"])"));
}

TEST(ProcessVariables, shows_harmless_flags) {
  EXPECT_THAT(
      variables_for({"agent", "--server", "--retry-join", "10.0.0.1:8946", "--rpc-port=1"}),
      HasSubstr(R"(["dkron","agent","--server","--retry-join","10.0.0.1:8946","--rpc-port=1"])"));
}

TEST(MaskedSettings, one_secret_line_masks_the_whole_setting) {
  const auto masked = config::mask_settings({{"retry-join", "provider=exec\nhunter2\n"},
                                             {"join", "a:1\nb:2\n"},
                                             {"encrypt", "\n"},
                                             {"mail-password", "hunter2\n"}});
  EXPECT_THAT(masked.at("retry-join"), ElementsAre("***"));
  EXPECT_THAT(masked.at("join"), ElementsAre("a:1", "b:2"));
  EXPECT_THAT(masked.at("encrypt"), IsEmpty());
  EXPECT_THAT(masked.at("mail-password"), ElementsAre("***"));
}

}  // namespace
}  // namespace dkron::server
