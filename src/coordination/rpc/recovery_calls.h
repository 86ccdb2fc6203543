// The calls of an online recovery and of its aftermath, for the server that responds and for the
// one that calls. The rules of calls.h apply. None of them needs a leader.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "coordination/rpc/calls.h"

namespace dkron::rpc {

// The last entry of a log. A new leader may replace it with another one at the same index.
struct LogEnd {
  std::uint64_t index = 0;
  std::uint64_t term = 0;  // 0: unknown, as in a recovery that release 1.0.0 has stored.

  bool is_of(const Standing& server) const {
    return index == server.last_index && (term == 0 || term == server.log_term);
  }
};

// The last entry that a recovery takes from the continuous backup.
struct BackupEnd {
  std::uint64_t index = 0;    // 0: it takes none.
  std::uint64_t history = 0;  // The checksum of all entries up to it.
};

// Tells the chosen survivor to become a single-server cluster.
struct RecoveryOrder {
  std::string plan_id{};
  // The survivor as the plan saw it. It refuses the order if any of these has changed.
  std::string node_name{};
  std::uint64_t recovery_epoch = 0;
  LogEnd log_end{};
  std::map<std::string, LogEnd> followers{};  // The other survivors.
  // For a recovery of fenced servers: the epoch that fenced them, and its servers.
  std::uint64_t overruled_epoch = 0;
  std::vector<raft::Server> overruled_servers{};
  bool is_paused = false;  // The recovered cluster starts with its scheduler paused.
  std::string by{};
  BackupEnd backup_end{};
  Instant stopped_at{};  // The lost servers started nothing after this. Zero: unknown.
};

// The stored rows of the objects that users manage (state/subject.h).
struct ObjectPage {
  std::map<std::string, std::string> rows{};
  std::string next{};  // The key to continue from; empty after the last page.
};

using OnStandings = std::function<void(std::vector<Standing>)>;
using OnReport = std::function<void(Result<std::string>)>;
using OnObjectPage = std::function<void(Result<ObjectPage>)>;

class RecoveryService {
 public:
  virtual ~RecoveryService() = default;
  // Responds with the JSON of recover/report.h.
  virtual void inspect(OnReport done) = 0;
  // Responds when the server has accepted the order, before it carries it out.
  virtual void recover(RecoveryOrder order, OnDone done) = 0;
  // This server's objects in the order of their keys, starting with `from`.
  virtual void list_objects(std::string from, OnObjectPage done) = 0;
  // Tells a fenced server to back up its data and join the cluster that fenced it.
  virtual void rejoin(std::string node_name, OnDone done) = 0;
};

class RecoveryClient {
 public:
  virtual ~RecoveryClient() = default;
  // Exchanges standings. It ignores the reconnection backoff, so a server that has just started is
  // found.
  virtual void probe(const std::string& address, const Standing& own, Duration timeout,
                     std::function<void(Result<Standing>)> done) = 0;
  // Asks any node for the standings of the servers that it can reach.
  virtual void survey(const std::string& address, Duration timeout,
                      std::function<void(Result<std::vector<Standing>>)> done) = 0;
  virtual void inspect(const std::string& address, OnReport done) = 0;
  virtual void recover(const std::string& address, const RecoveryOrder& order, OnDone done) = 0;
  virtual void list_objects(const std::string& address, std::string from, OnObjectPage done) = 0;
  virtual void rejoin(const std::string& address, std::string node_name, OnDone done) = 0;
};

}  // namespace dkron::rpc
