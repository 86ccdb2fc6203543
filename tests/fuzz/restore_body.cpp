// What POST /v1/restore may get: a first line with the content type, then the body. The file that
// is found lies inside of the body; as jobs it gives an error or jobs that can be written, read
// and ordered.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/jobs/job_file.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/job_order.h"
#include "lib/net/http/multipart.h"

namespace {

using namespace dkron;

void require(bool holds) {
  if (!holds) std::abort();
}

void read_jobs(std::string_view text) {
  const auto file = model::JobFile::open(text, "", text.size());
  if (!file) return require(!file.error().message.empty());
  model::JobOrder order;
  const auto read = file->for_each([&order](const codec::JsonValue& value, TextPosition) {
    std::vector<std::string> warnings;
    const auto job = model::read_job(value, true, &warnings);
    if (!job) return Result<void>(fail(job.error()));
    std::string json = model::to_json(*job);
    require(model::parse_job(json, true).has_value());
    order.add(job->name, job->all_parents());
    return Result<void>();
  });
  require(read || !read.error().message.empty());
  const auto arranged = order.arrange();
  require(arranged.jobs.size() + arranged.in_cycles.size() == order.size());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::size_t line = std::min(text.find('\n'), text.size());
  const std::string_view body = text.substr(std::min(line + 1, text.size()));
  const auto file = net::find_file(text.substr(0, line), body, "file");
  if (file && !file->empty()) {
    require(file->data() >= body.data() && file->end() <= body.end());
  }
  read_jobs(file.value_or(body));
  return 0;
}
