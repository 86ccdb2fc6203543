// The response to POST /v1/restore, written as the results come in. Main loop's thread.
//
// Dkron 4's clients get the lines that they know, and reasons and warnings in the header. With
// ?format=json, reasons and warnings also follow the line of their job, up to a limit.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/text/json_writer.h"
#include "roles/api/exchange.h"

namespace dkron::api {

class RestoreReport {
 public:
  RestoreReport(ExchangePtr exchange, std::size_t job_count);

  void add_file_warning(const std::string& warning);
  void add_success(std::string_view job, const std::vector<std::string>& warnings);
  void add_failure(std::string_view job, const std::string& reason);
  void set_outcome_unknown() { is_outcome_unknown_ = true; }  // A failed job may be stored.
  void set_unavailable() { is_unavailable_ = true; }          // Another request may succeed.
  Response finish();

 private:
  // Reasons and warnings have separate limits, so that warnings cannot hide a reason.
  struct Notes {
    std::string_view word;
    std::vector<std::string> for_header{};
    std::size_t size_bytes = 0;
    std::size_t omitted = 0;
  };

  void add_line(std::string_view line);
  void add_note(Notes* notes, std::string_view job, const std::string& text);

  ExchangePtr exchange_;
  bool is_list_;
  std::size_t notes_limit_bytes_;
  JsonWriter lines_ = JsonWriter::array();
  std::size_t failures_ = 0;
  bool is_outcome_unknown_ = false;
  bool is_unavailable_ = false;
  Notes reasons_{"error"};
  Notes warnings_{"warning"};
};

}  // namespace dkron::api
