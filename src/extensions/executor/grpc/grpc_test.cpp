// The settings, the schema and failed calls. Other calls are tested in test_grpc_executor.py.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <array>
#include <fstream>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/grpc/grpc_plan.h"
#include "extensions/executor/grpc/grpc_schema.h"
#include "extensions/executor/grpc/wire_fields.h"
#include "lib/net/loop.h"

namespace dkron::executor {
namespace {

GrpcPlan grpc_plan_of(const Config& config, const Config& secrets = {}) {
  RunContext context;
  context.job_name = "job";
  context.node_name = "node";
  context.config = config;
  context.config.insert(secrets.begin(), secrets.end());
  context.config.emplace("url", "h:1/a.S/M");
  context.secrets.config = secrets;
  return plan_grpc(context).value();
}

std::string descriptor_set(const std::string& text) {
  google::protobuf::FileDescriptorSet set;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &set));
  return set.SerializeAsString();
}

std::unique_ptr<GrpcSchema> note_schema() {
  auto schema = GrpcSchema::make({});
  EXPECT_TRUE(schema->add_files(descriptor_set(R"(file {
    name: "a.proto" syntax: "editions" dependency: ["google/protobuf/any.proto", "options.proto",
                                                    "google/protobuf/duration.proto"]
    message_type { name: "Note" field { name: "text" number: 1 type: TYPE_STRING }
      field { name: "any" number: 2 type: TYPE_MESSAGE type_name: ".google.protobuf.Any" }
      field { name: "ids" number: 3 type: TYPE_INT32 label: LABEL_REPEATED }
      field { name: "sizes" number: 4 type: TYPE_DOUBLE label: LABEL_REPEATED }
      field { name: "wait_times" number: 5 type_name: ".google.protobuf.Duration"
              label: LABEL_REPEATED }
      field { name: "map" number: 6 type_name: "MapEntry" label: LABEL_REPEATED }
      nested_type { name: "MapEntry" options { map_entry: true }
        field { name: "key" number: 1 type: TYPE_STRING label: LABEL_OPTIONAL }
        field { name: "value" number: 2 type: TYPE_STRING label: LABEL_OPTIONAL } } }
    service { name: "S" method { name: "M" input_type: ".Note" output_type: ".Note" } } })")));
  EXPECT_EQ(schema->find_method("S", "M").value().request_type, "Note");
  return schema;
}

TEST(GrpcSettings, the_url_names_the_server_and_the_method) {
  for (const char* url : {"grpcs://[::1]/a.b.S/M", "grpcs://[::1]:443/a.b.S.M"}) {
    const GrpcPlan plan = grpc_plan_of({{"url", url}});
    EXPECT_EQ(plan.server.address, "[::1]:443");
    EXPECT_TRUE(plan.server.uses_tls);
    EXPECT_EQ(plan.service, "a.b.S");
    EXPECT_EQ(plan.method, "M");
  }
  EXPECT_FALSE(grpc_plan_of({}).server.uses_tls);
  EXPECT_TRUE(grpc_plan_of({{"tlsEnable", "true"}}).server.uses_tls);
}

TEST(GrpcSettings, headers_become_metadata_with_the_key_of_the_run) {
  const Config config = {{"headers", R"(["A: b: c", "x-bin: _w", "flag", "Content-Type: x"])"}};
  EXPECT_EQ(
      grpc_plan_of(config).metadata,
      (GrpcMetadata{
          {"a", "b: c"}, {"x-bin", "\xff"}, {"flag", ""}, {"idempotency-key", "job/0/node"}}));
  EXPECT_THAT(grpc_warnings(config), testing::ElementsAre(testing::HasSubstr("content-type")));
  const std::string own_key = R"({"Idempotency-Key": "k", "grpclb_client_stats": "x"})";
  EXPECT_EQ(grpc_plan_of({{"headers", own_key}}).metadata,
            (GrpcMetadata{{"idempotency-key", "k"}}));
}

TEST(GrpcSettings, codes_are_numbers_or_names) {
  EXPECT_THAT(grpc_plan_of({{"expectCode", "ok, NOT_FOUND|Cancelled 17"}}).expected_codes,
              testing::ElementsAre(0, 5, 1, 17));
  EXPECT_EQ(grpc_code_name(17), "Code(17)");
  Config config = {{"expectCode", "NotFound"}, {"timeout", "1m"}};
  simplify_grpc_settings(&config);
  EXPECT_EQ(config, (Config{{"expectCode", "5"}, {"timeout", "60"}}));
}

TEST(GrpcSettings, the_parts_of_secrets_are_hidden) {
  const GrpcPlan plan = grpc_plan_of({}, {{"headers", R"(["authorization: Bearer token-123"])"},
                                          {"body", R"({"a": [{"b": "password-1"}]}{} 5)"}});
  EXPECT_THAT(plan.hidden, testing::IsSupersetOf({"token-123", "password-1"}));
  EXPECT_EQ(plan.requests.size(), 3U);
}

TEST(GrpcSettings, wrong_settings_are_accepted_with_a_reason_why_runs_will_fail) {
  net::Loop loop;
  const Descriptor descriptor = grpc_descriptor(loop);
  const std::vector<std::array<std::string, 3>> cases = {
      {"url", "", "url is empty"},
      {"url", "h:1", "we require at least a url and a path to do a proto request"},
      {"url", "h:1/a/b/c", "url: use the form"},
      {"url", "h:1/method", "url: use the form"},
      {"url", "h/a.S/M", "url: the port is missing"},
      {"url", "https://h:1/a.S/M", "url: use grpc://"},
      {"url", "u:p@h:1/a.S/M", "url: put credentials in headers"},
      {"timeout", "soon", "Invalid timeout"},
      {"expectCode", "Missing", "Invalid expectCode"},
      {"expectBody", "(", "expectBody: "},
      {"headers", "a: b", "Parsing headers failed"},
      {"headers", R"([":path: /"])", "Parsing headers failed"},
      {"headers", R"(["a: \u00e9"])", "Parsing headers failed"},
      {"headers", R"(["a-bin: !"])", "Parsing headers failed"},
      {"headers", R"(["-bin: AA"])", "Parsing headers failed"},
      {"tlsRootCAsFile", "ca.pem", "the job has TLS settings but TLS is off"},
      {"tlsCertificateKeyFile", "key.pem", "set both"},
      {"body", "{} {", "Failed querying reflection server: error getting request data: message 2"}};
  for (const auto& [key, value, text] : cases) {
    const Config config = {{key, value}, {"url", "h:1/a.S/M"}};
    EXPECT_TRUE(descriptor.validate(config));
    const auto plan = descriptor.check_plan(config);
    ASSERT_FALSE(plan) << value;
    EXPECT_THAT(plan.error().message, testing::StartsWith(text));
  }
}

TEST(GrpcSchema, messages_are_converted_without_the_well_known_files) {
  const auto schema = note_schema();
  const auto message = schema->from_json("Note",
                                         R"({"text": "<\\u003c>", "any": {
        "@type": "type.googleapis.com/google.protobuf.Duration", "value": "2s"}})");
  EXPECT_THAT(schema->to_json("Note", message.value()).value(),
              testing::AllOf(testing::HasSubstr(R"("text": "<\\u003c>")"),
                             testing::HasSubstr(R"("value": "2s")")));
  EXPECT_EQ(schema->to_json("Note", "").value(), "{}\n");
  for (const char* json : {R"({"other": 1})", "[{}]", "5", R"({"any": {"@type": "x/Other"}})"})
    EXPECT_FALSE(schema->from_json("Note", json)) << json;
}

TEST(GrpcSchema, malformed_and_deeply_nested_messages_are_refused) {
  const auto schema = note_schema();
  EXPECT_FALSE(schema->to_json("Note", "\x0a\x05x"));
  std::string message = make_wire_field(1, "x");
  for (std::size_t depth = 1; depth <= kGrpcDepthLimit; depth += 2) {
    EXPECT_TRUE(schema->to_json("Note", message)) << depth;
    message = make_wire_field(2, make_wire_field(1, "x/Note").append(make_wire_field(2, message)));
  }
  EXPECT_FALSE(schema->to_json("Note", message));
}

TEST(GrpcSchema, packed_fields_and_encoded_requests_must_be_well_formed) {
  const auto schema = note_schema();
  EXPECT_TRUE(schema->to_json("Note", make_wire_field(3, std::string(9, '\xff') + "\1\2")));
  EXPECT_FALSE(schema->to_json("Note", make_wire_field(3, std::string(10, '\xff') + "\1")));
  EXPECT_FALSE(schema->to_json("Note", make_wire_field(3, "\xff")));
  EXPECT_FALSE(schema->to_json("Note", make_wire_field(4, "1234")));
  EXPECT_TRUE(schema->from_json("Note", R"({"map": {"a": "b"}})"));
  EXPECT_FALSE(schema->from_json("Note", R"({"map": {"a": {}}})"));
}

TEST(GrpcSchema, a_well_known_type_in_any_must_be_given_as_a_value) {
  const auto message = note_schema()->from_json("Note", R"({"any": {
      "@type": "type.googleapis.com/google.protobuf.Duration", "seconds": 1, "nanos": 2}})");
  ASSERT_FALSE(message);
  EXPECT_EQ(message.error().code, ErrorCode::InvalidArgument);
}

TEST(GrpcSchema, durations_may_have_the_syntax_of_go) {
  const auto schema = note_schema();
  EXPECT_EQ(
      schema->from_json("Note", R"({"text": "1m", "waitTimes": ["1m30s", "-500ms"]})").value(),
      schema->from_json("Note", R"({"text": "1m", "waitTimes": ["90s", "-0.5s"]})").value());
  EXPECT_FALSE(schema->from_json("Note", R"({"wait_times": ["soon"]})"));
}

TEST(GrpcSchema, the_number_and_size_of_files_are_limited) {
  std::string set;
  for (std::size_t i = 0; i < kGrpcFileLimit; ++i)
    set += make_wire_field(1, make_wire_field(1, std::to_string(i)));
  const auto schema = GrpcSchema::make({});
  EXPECT_TRUE(schema->add_files(set));
  const std::string another = descriptor_set(R"(file { name: "another" })");
  EXPECT_EQ(schema->add_files(another).error().code, ErrorCode::TooLarge);
  const std::string large =
      make_wire_field(1, make_wire_field(99, std::string(kGrpcSchemaLimitBytes, 'x')));
  EXPECT_EQ(GrpcSchema::make({})->add_files(large).error().code, ErrorCode::TooLarge);
  EXPECT_FALSE(GrpcSchema::make({})->add_files("syntax = 'proto3';"));
}

// The method Hang never responds, Empty responds with no message, and all others are refused.
class FailingGrpcService final : public grpc::CallbackGenericService {
  struct Reactor final : grpc::ServerGenericBidiReactor {
    void OnCancel() override {
      if (hangs) Finish(grpc::Status::CANCELLED);
    }
    void OnDone() override { delete this; }
    bool hangs = false;
  };

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    auto* reactor = new Reactor;
    reactor->hangs = context->method() == "/S/Hang";
    if (context->method() == "/S/Empty") {
      reactor->Finish(grpc::Status::OK);
    } else if (!reactor->hangs) {
      reactor->Finish({grpc::StatusCode::PERMISSION_DENIED, "not you"});
    }
    return reactor;
  }
};

TEST(GrpcRun, refusals_silence_and_broken_connections_fail_the_run) {
  FailingGrpcService service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const auto server = builder.RegisterCallbackGenericService(&service).BuildAndStart();
  const testing_support::TemporaryDirectory directory;
  const std::string protoset = directory.path() / "set";
  std::ofstream(protoset) << descriptor_set(R"(file { name: "a.proto" message_type { name: "N" }
      service { name: "S" method { name: "Deny" input_type: ".N" output_type: ".N" }
                          method { name: "Empty" input_type: ".N" output_type: ".N" }
                          method { name: "Hang" input_type: ".N" output_type: ".N" } } })");
  net::Loop loop;
  const auto executor = grpc_descriptor(loop).make();
  const auto run = [&](const std::string& url, Config config = {}) {
    config.insert({{"url", url}, {"protoset", protoset}});
    return TestRun(loop, *executor, std::move(config)).wait();
  };
  const std::string prefix = "127.0.0.1:" + std::to_string(port) + "/S/";
  EXPECT_THAT(run(prefix + "Deny").error, testing::EndsWith("expected OK: not you"));
  EXPECT_THAT(run(prefix + "Deny", {{"protoset", ""}}).error, testing::HasSubstr("not you"));
  EXPECT_THAT(run(prefix + "Deny", {{"body", R"({"x": 1})"}}).error,
              testing::HasSubstr("not a valid N"));
  EXPECT_THAT(run(prefix + "Other").error, testing::HasSubstr("Other"));
  EXPECT_EQ(run(prefix + "Empty").error, "server returned 0 messages, expected 1");
  EXPECT_TRUE(run(prefix + "Hang", {{"timeout", "200ms"}}).timed_out);
  EXPECT_FALSE(run("grpcs://" + prefix + "Deny").success);
  const ScriptedPeer other_protocol({ScriptedPeer::Step{"", "HTTP/1.1 400 Bad Request\r\n\r\n"}});
  EXPECT_FALSE(run(other_protocol.address() + "/S/Deny").success);
  const net::test::ReservedPort absent;
  EXPECT_THAT(run(absent.address() + "/S/Deny").error, testing::HasSubstr("refused"));
}

}  // namespace
}  // namespace dkron::executor
