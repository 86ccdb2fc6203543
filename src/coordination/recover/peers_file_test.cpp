#include "coordination/recover/peers_file.h"

#include <gtest/gtest.h>

namespace dkron::recover {
namespace {

std::string error_of(std::string_view text) {
  const auto peers = parse_peers(text);
  return peers ? "" : peers.error().message.substr(0, peers.error().message.find(" (line "));
}

TEST(PeersFile, is_a_list_of_servers) {
  const auto peers = parse_peers(
      R"([{"id": "node1", "address": "10.1.0.1:6868", "note": 5},
          {"ID": "node2", "Address": "[fd00::2]:6868", "Non_Voter": true},
          {"id": "node3", "address": "10.1.0.3:6868", "non_voter": null}])");
  ASSERT_TRUE(peers) << peers.error().message;
  ASSERT_EQ(peers->size(), 3U);
  EXPECT_EQ((*peers)[0], (raft::Server{raft::server_id("node1"), "node1", "10.1.0.1:6868", true}));
  EXPECT_FALSE((*peers)[1].is_voter);
  EXPECT_TRUE((*peers)[2].is_voter);
}

// The original's words; tests/golden/recovery holds those that were recorded.
TEST(PeersFile, is_refused_in_the_words_of_the_original) {
  EXPECT_EQ(error_of(""), "EOF");
  EXPECT_EQ(error_of(R"([{"id":"a")"), "unexpected EOF");
  EXPECT_EQ(error_of(R"(["10.0.0.1:8300"])"),
            "json: cannot unmarshal string into Go value of type raft.configEntry");
  EXPECT_EQ(error_of("{}"),
            "json: cannot unmarshal object into Go value of type []raft.configEntry");
  EXPECT_EQ(error_of(R"([{"id":1,"address":2}])"),
            "json: cannot unmarshal number into Go struct field configEntry.id of type "
            "raft.ServerID");
  EXPECT_EQ(error_of(R"([{"address":{}}])"),
            "json: cannot unmarshal object into Go struct field configEntry.address of type "
            "raft.ServerAddress");
  EXPECT_EQ(error_of(R"([{"non_voter":1}])"),
            "json: cannot unmarshal number into Go struct field configEntry.non_voter of type "
            "bool");
  EXPECT_EQ(error_of("[]"), "need at least one voter in configuration: {[]}");
  EXPECT_EQ(error_of("[null]"), "empty ID in configuration: {[{Voter  }]}");
  EXPECT_EQ(error_of(R"([{"id":"a"}])"), "empty address in configuration: {Voter a }");
  EXPECT_EQ(error_of(R"([{"id":"a","address":"x","non_voter":true},
                         {"id":"b","address":"y","non_voter":true}])"),
            "need at least one voter in configuration: {[{Nonvoter a x} {Nonvoter b y}]}");
  EXPECT_EQ(error_of(R"([{"id":"a","address":"x"},{"id":"a","address":"y"}])"),
            "found duplicate ID in configuration: a");
  EXPECT_EQ(error_of(R"([{"id":"a","address":"x"},{"id":"b","address":"x"}])"),
            "found duplicate address in configuration: x");
}

TEST(PeersFile, is_read_as_editors_save_it_and_errors_give_the_position) {
  EXPECT_EQ(error_of("\xef\xbb\xbf[{\"id\":\"a\",\"address\":\"x:1\"}]\r\n"), "");
  EXPECT_EQ(parse_peers("[{},\n]").error().message,
            "invalid character ']' looking for beginning of value (line 2, column 1: unexpected "
            "']'; remove the comma before it)");
  EXPECT_EQ(error_of("[]\n[]"),
            "line 2, column 1: unexpected text after the list; put all servers in one list");
}

TEST(PeersFile, must_let_this_server_lead_and_say_where_the_others_are) {
  std::vector<std::string> warnings;
  const auto check = [&](std::string_view text) {
    const auto checked = check_peers(*parse_peers(text), "a", "10.0.0.1:6868", &warnings);
    return checked ? "" : checked.error().message;
  };
  EXPECT_EQ(check(R"([{"id":"a","address":"10.0.0.1:6868"}])"), "");
  EXPECT_TRUE(warnings.empty());
  EXPECT_EQ(check(R"([{"id":"b","address":"10.0.0.1:6868"}])"),
            "this server \"a\" is not in peers.json; it would never take part in elections");
  for (const char* address : {"10.0.0.1", "http://10.0.0.1:6868", ":6868", "10.0.0.1:rpc"}) {
    EXPECT_NE(check(std::string(R"([{"id":"a","address":")") + address + "\"}]").find("host:port"),
              std::string::npos);
  }
  EXPECT_NE(check(R"([{"id":"a","address":"x:1","non_voter":true},{"id":"b","address":"y:1"}])"),
            "");
  EXPECT_TRUE(warnings.empty());
  EXPECT_EQ(check(R"([{"id":"a","address":"10.0.0.9:1"},{"id":"b","address":"y:1"}])"), "");
  EXPECT_EQ(warnings.size(), 2U);
}

}  // namespace
}  // namespace dkron::recover
