// What `dkron job status` shows on a terminal: one job, section by section.
//
// A part that the caller may not read, or that the server is too old to have, is left out. Blocks.
#pragma once

#include <string>
#include <string_view>

#include "domain/model/jobs/job.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

// Rows of labels and values under headings. A section without rows gets no heading.
class Description {
 public:
  void begin_section(std::string_view heading) { heading_ = heading; }
  // Leaves out an empty value. The value is escaped, so that it cannot forge a row.
  void add(std::string_view label, std::string_view value);
  void add_table(const Table& table, const json::array& rows);
  const std::string& text() const { return text_; }

 private:
  void add_line(std::string_view line);

  std::string text_;
  std::string_view heading_;  // Of the current section, until it is printed.
  bool is_indented_ = false;
};

// The sections that follow from the definition; job_plan_text.cpp.
void describe_work(const model::Job& job, Description* description);
void describe_timing(const model::Job& job, Description* description);
void describe_nodes(const model::Job& job, Description* description);

// `status` is the command's data.
std::string describe_job(const ApiClient& client, const model::Job& job,
                         const json::object& status);

}  // namespace dkron::cli
