// OutputFeed: pieces of what runs write, for the clients of GET /v1/events that ask for them.
//
// While nobody asks, nothing is read and nothing is kept. While somebody does, the runs under way
// that are wanted are looked at in turn, each at its node and at most kLooksPerTurn a turn, and of
// what a run has written since its last look the newest kPieceBytes are told. So thousands of runs
// that write a lot cost each server and each client 256 KiB a second, and what is missing shows as
// a gap between offsets, as it does for a client that reads too slowly. What a run writes between
// its last look and its end is told by its record only. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "domain/auth/authorize.h"
#include "domain/model/execution.h"
#include "lib/base/error.h"
#include "lib/base/task_loop.h"
#include "lib/net/http/http.h"

namespace dkron::api {

class OutputFeed {
 public:
  static constexpr Duration kTurn = seconds(1);
  static constexpr std::size_t kLooksPerTurn = 64;
  static constexpr std::size_t kPieceBytes = 4'096;
  // That wait for one client; further pieces are left out until it has taken them.
  static constexpr std::size_t kWaitingLimitBytes = std::size_t{256} * 1024;
  static constexpr std::size_t kRunLimit = 16'384;  // Further ones are not looked at.

  using OnOutput = std::function<void(Result<model::OutputPart>)>;
  struct Sources {
    TaskLoop& loop;
    // The runs under way in the cluster with the uids of their jobs.
    using Run = std::pair<std::uint64_t, model::Execution>;
    std::function<void(std::function<void(std::vector<Run>)>)> list_runs;
    // What a run has written from `offset` on, but at most its newest `newest_bytes`.
    std::function<void(const std::string& node, const model::RunKey&, std::uint64_t offset,
                       std::uint64_t newest_bytes, OnOutput)>
        read_output;
  };
  explicit OutputFeed(Sources sources);

  // Pieces of all runs, or of those of one job, are written to the client's stream from now on.
  // It gets only those of jobs on which it has the capability `logs`.
  void add(std::shared_ptr<net::BodyStream> client, std::string job_name, auth::Grant grant);

  void on_started(std::uint64_t uid, const model::Execution& execution);
  void on_finished(std::uint64_t uid, const model::Execution& execution);
  // There may be other runs than those that were heard of.
  void list_anew();

 private:
  struct Client {
    std::shared_ptr<net::BodyStream> stream;
    std::string job_name;                          // "": all.
    auth::Grant grant;
    std::shared_ptr<std::size_t> waiting_bytes{};  // Of pieces that the client has not taken.
  };
  using Key = std::pair<std::string, model::RunKey>;  // With the node's name.
  struct Run {
    std::string job_name;
    std::string id;
    std::uint64_t offset = 0;  // Told up to there.
    bool is_asked = false;     // Its node has not answered the last look.
  };

  void turn();
  std::vector<Key> choose();
  void look(const Key& key);
  void take(const Key& key, Result<model::OutputPart> part);
  void tell(const Key& key, const Run& run, std::uint64_t offset, std::string_view text);

  const Sources sources_;
  std::vector<Client> clients_;
  std::map<Key, Run> runs_;
  Key last_looked_;
  std::unique_ptr<Timer> timer_;
  std::shared_ptr<char> alive_token_ = std::make_shared<char>();  // Guards late answers.
};

}  // namespace dkron::api
