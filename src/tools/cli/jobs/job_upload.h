// JobUpload: reads files of jobs, sends the jobs to a server one by one, parents first, and
// reports what became of each.
//
// A job that the server has by that name is replaced, so the same upload can be made again. Blocks.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/cli/api_command.h"

namespace dkron::cli {

class JobUpload {
 public:
  struct Edits {
    bool drop_history = false;  // Counters, status and last times.
    bool disable = false;
    // Adds advice to a server's refusal, or returns it unchanged.
    std::string (*advise)(const std::string& error) = nullptr;
    std::map<std::string, std::string> replacements{};  // JSON that is sent instead, by job.
  };
  JobUpload(ApiClient client, Edits edits) : client_(std::move(client)), edits_(std::move(edits)) {}

  // Adds all jobs of the file, or none. What the server would replace by U+FFFD is refused here,
  // where its author can still correct it.
  Result<void> add_file(const std::string& source, std::string_view bytes);
  bool is_empty() const { return jobs_.empty(); }
  // Returns the exit status: 1 when a job or a file failed.
  Result<int> send_all();
  const std::set<std::string>& stored_names() const { return stored_names_; }

 private:
  struct Definition {
    std::string source;
    std::size_t line = 0;
    std::string json;
    std::string name{};
    std::vector<std::string> parents{};
  };

  void report_failure(const std::string& what, const std::string& why);
  // False when the server does not respond.
  bool send(const Definition& job);

  ApiClient client_;
  Edits edits_;
  std::vector<Definition> jobs_;
  std::set<std::string> stored_names_;
  int created_ = 0;
  int updated_ = 0;
  int failed_ = 0;
};

}  // namespace dkron::cli
