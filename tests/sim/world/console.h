// Console: how the users of the world reach the cluster. It sends REST requests to the leader, and
// records writes and views in the history.
//
// A write lets time pass, so only the tasks of Stage::later() may send one.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/net/http/http.h"
#include "world/stage.h"

namespace dkron::sim::world {

using Json = boost::json::value;

class Console {
 public:
  Console(Stage& stage, History& history) : stage_(stage), history_(history) {}

  // While it is set, users neither read nor write.
  bool is_closed = false;
  bool is_usable() const { return !is_closed && stage_.leader() != nullptr; }

  // Without a leader, nothing is sent or recorded, and the answer is a refusal.
  Request send(Request request);
  // Sends it soon, and again until it is accepted.
  void insist(Duration delay, const Request& request);
  // When the first write was sent that may be in an entry of this log after `index`.
  Instant first_write_after(std::uint64_t index) const;
  void forget_writes() { first_writes_.clear(); }  // For a new cluster, whose indexes start again.

  // views.cpp. These need a usable console, and take no time.
  Json read(const std::string& target);
  std::vector<Owed> read_owed();
  std::vector<ShownRun> read_steps(const std::string& root, std::int64_t pipeline_run);
  void record_view(View::Moment moment);

 private:
  std::optional<net::Response> call(const std::string& method, const std::string& target,
                                    const std::string& body);
  void add_all_views(View* view);

  Stage& stage_;
  History& history_;
  std::map<std::uint64_t, Instant> first_writes_;  // By the committed index at their response.
};

// A field that is absent or null is empty, false or zero.
std::string text_of(const Json& object, std::string_view field);
bool flag_of(const Json& object, std::string_view field);
Instant time_of(const Json& object, std::string_view field);
const boost::json::array& list_of(const Json& object, std::string_view field);

}  // namespace dkron::sim::world
