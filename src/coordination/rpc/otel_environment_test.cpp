#include "coordination/rpc/otel_environment.h"

#include <gtest/gtest.h>

namespace dkron::rpc {
namespace {

OtelEnvironment read_otel(std::map<std::string, std::string> variables) {
  return read_otel_environment([&](const std::string& name) { return variables[name]; });
}

TEST(OtelEnvironment, drops_each_header_that_grpc_would_abort_on) {
  for (const std::string bad :
       {"Authorization: Basic s3cret==", "=s3cret", "s3cret", "a=s3cret%0Ab", "a=s3cret\xC3\xA4",
        "\"a=s3cret\"", "a=s3cret%", "te=s3cret"}) {
    const auto read = read_otel({{"OTEL_EXPORTER_OTLP_HEADERS", " X-A = b%20c=, " + bad + ","}});
    EXPECT_EQ(read.headers, (decltype(read.headers){{"x-a", "b c="}})) << bad;
    ASSERT_EQ(read.warnings.size(), 1U) << bad;
    EXPECT_TRUE(read.warnings[0].starts_with("entry 2 of OTEL_EXPORTER_OTLP_HEADERS: "));
    EXPECT_EQ(read.warnings[0].find("s3cret"), std::string::npos);
  }
}

TEST(OtelEnvironment, reads_the_other_variables) {
  const auto read = read_otel({{"OTEL_EXPORTER_OTLP_TIMEOUT", "1"},
                               {"OTEL_EXPORTER_OTLP_TRACES_TIMEOUT", "2500"},
                               {"OTEL_EXPORTER_OTLP_COMPRESSION", "GZIP"},
                               {"OTEL_RESOURCE_ATTRIBUTES", "service.name=a,env=prod"},
                               {"OTEL_SERVICE_NAME", "cron"}});
  EXPECT_EQ(read.timeout, milliseconds(2500));
  EXPECT_TRUE(read.uses_gzip);
  EXPECT_EQ(read.resource, (decltype(read.resource){{"env", "prod"}, {"service.name", "cron"}}));
  EXPECT_TRUE(read.warnings.empty());
}

TEST(OtelEnvironment, warns_about_each_value_that_has_no_effect) {
  const auto read = read_otel({{"OTEL_EXPORTER_OTLP_TIMEOUT", "10s"},
                               {"OTEL_EXPORTER_OTLP_INSECURE", "yes"},
                               {"OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"},
                               {"OTEL_EXPORTER_OTLP_CLIENT_KEY", "key.pem"},
                               {"OTEL_TRACES_SAMPLER", "traceidratio"}});
  EXPECT_EQ(read.warnings.size(), 5U);
  EXPECT_EQ(read.timeout, seconds(10));
  EXPECT_EQ(read.key_file, "");
}

}  // namespace
}  // namespace dkron::rpc
