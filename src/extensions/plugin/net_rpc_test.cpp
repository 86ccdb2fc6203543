// Also tests gob. The hexadecimal requests and responses are what Go's encoder produces.
#include "extensions/plugin/net_rpc.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "extensions/plugin/test_support.h"

namespace dkron::plugin {
namespace {

constexpr std::string_view kResponseDefinition =
    "3aff8303010108526573706f6e736501ff84000103010d536572766963654d6574686f64010c000103536571010600"
    "01054572726f72010c000000";

TEST(NetRpc, encodes_control_calls_as_go_does) {
  NetRpc rpc;
  EXPECT_EQ(rpc.dispense(0),
            from_hex("2fff81030101075265717565737401ff82000102010d536572766963654d6574686f64010c00"
                     "01035365710106000000 17ff82011244697370656e7365722e44697370656e736500"
                     "0c0c000970726f636573736f72"));
  EXPECT_EQ(rpc.control(1, "Control.Ping"),
            from_hex("13ff82010c436f6e74726f6c2e50696e67010100 03020001"));
}

TEST(NetRpc, encodes_an_execution_as_go_does_and_defines_its_types_once) {
  model::Execution run;
  run.job_name = "job1";
  run.success = true;
  run.output = "hi";
  run.node_name = "n1";
  run.group = 1'700'000'000'000'000'000;
  run.started_at = Instant::from_unix(1'700'000'000, 5);
  run.finished_at = Instant::from_unix(1'700'000'001);
  const std::string value = from_hex(
      "42ff88 0101046a6f6231 0101 01026869 01026e31 01f82f2f39fc6c540000 0101"
      "0101fccaa7e200010a00 0101fccaa7e20200 00 0101 07666f7277617264 0474727565 00");
  NetRpc rpc;
  EXPECT_THAT(
      rpc.process(0, run, {{"forward", "true"}}),
      testing::EndsWith(from_hex("16ff8d04010106436f6e66696701ff8e00010c010c0000") + value));
  EXPECT_EQ(rpc.process(1, run, {{"forward", "true"}}),
            from_hex("15ff82010e506c7567696e2e50726f63657373010100") + value);
}

TEST(NetRpc, reads_responses_byte_by_byte) {
  NetRpc rpc;
  std::vector<NetRpc::Response> all;
  for (const char byte : from_hex(kResponseDefinition) +
                             from_hex("17ff84011244697370656e7365722e44697370656e736500 03060001"
                                      "19ff84010c436f6e74726f6c2e4661696c01020104626f6f6d00"
                                      "0aff85030102ff86000000 03ff8600")) {
    auto responses = rpc.feed({&byte, 1});
    ASSERT_TRUE(responses) << responses.error().message;
    all.insert(all.end(), responses->begin(), responses->end());
  }
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].reply.number, 1U);
  EXPECT_EQ(all[1].sequence, 2U);
  EXPECT_EQ(all[1].error, "boom");
}

TEST(NetRpc, rejects_a_reply_without_a_header) {
  EXPECT_FALSE(NetRpc().feed(from_hex("03060001")));
}

TEST(Gob, finds_fields_by_name_among_unknown_ones) {
  gob::Decoder decoder;
  decoder.feed(gob::struct_definition(
      90, "T",
      {{"Labels", 91}, {"Unsent", gob::kFloat}, {"Low", gob::kInt}, {"Output", gob::kBytes}}));
  decoder.feed(gob::string_map_definition(91, "M"));
  decoder.feed(gob::value_message(
      90, gob::encode_struct(
              {from_hex("01 016b 00"), "", gob::encode_int(INT64_MIN), gob::encode_text("text")})));
  const gob::Value value = decoder.next().value().value();
  EXPECT_EQ(value["Output"].text, "text");
  EXPECT_EQ(value["Low"].as_int(), INT64_MIN);
  EXPECT_EQ(value["Unsent"].number, 0U);
}

TEST(Gob, rejects_invalid_and_excessive_input) {
  const std::string nested = gob::struct_definition(70, "T", {{"Next", 70}});
  const std::vector<std::pair<std::string, std::string>> cases{
      {from_hex("00"), "empty"},
      {from_hex("fc01000001"), "larger than 16 MiB"},
      {from_hex("04 0c00 0578"), "longer than its message"},
      {from_hex("04 0600 0101"), "longer than its value"},
      {from_hex("03 0600 f0"), "more than 64 bits"},
      {from_hex("03 0601 01"), "leading zero"},
      {from_hex("04 ff8c 0000"), "undefined"},
      {nested + nested, "invalid type definition"},
      {nested + gob::value_message(70, from_hex("02 00 00")), "a field that its type lacks"},
      {nested + gob::value_message(70, std::string(100, '\1')), "nested too deeply"},
      {gob::string_map_definition(70, "M") +
           gob::value_message(70, from_hex("00 fe2000") + std::string(0x4000, '\0')),
       "too many values"}};
  for (const auto& [bytes, problem] : cases) {
    gob::Decoder decoder;
    decoder.feed(bytes);
    const auto value = decoder.next();
    ASSERT_FALSE(value) << problem;
    EXPECT_THAT(value.error().message, testing::HasSubstr(problem));
  }
}

}  // namespace
}  // namespace dkron::plugin
