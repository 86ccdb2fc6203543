#include "tools/cli/backup/restore_upload.h"

#include <poll.h>

#include <boost/json.hpp>

#include "core/archive/pages.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/progress_bar.h"

namespace dkron::cli {
namespace {

// Every request may be repeated.
class RestoreUpload {
 public:
  explicit RestoreUpload(const ApiClient& client)
      : client_(client),
        path_("/v1/snapshot/restore/" + std::to_string(system_random().next() | 1)) {}

  // Returns the number of pages.
  Result<std::uint64_t> send(const Path& file) {
    DK_ASSIGN(auto pages, archive::Pages::open(file));
    DK_TRY(request("POST", ""));
    std::error_code ignored;
    const auto file_bytes = static_cast<double>(std::filesystem::file_size(file, ignored));
    ProgressBar progress("Restoring the snapshot");
    std::uint64_t sent_bytes = 0;
    std::string page;
    for (std::uint64_t number = 0;; ++number) {
      DK_ASSIGN(const auto found, pages.next(&page));
      if (!found) return number;
      DK_TRY(request("PUT", "/" + std::to_string(number + 1), page));
      sent_bytes += page.size();
      progress.update(static_cast<double>(sent_bytes) / file_bytes);
    }
  }

  Result<std::string> request(const std::string& method, const std::string& suffix,
                              const std::string& body = {}) {
    const Duration give_up_at = system_clock().steady() + kRetryTime;
    while (true) {
      const auto answer = client_.ask(method, path_ + suffix, body, Duration(0));
      if (answer && ApiClient::is_success(*answer)) return answer->body;
      const bool may_pass = !answer || answer->status == 503;
      if (!may_pass || system_clock().steady() >= give_up_at) {
        return answer ? ApiClient::failure(*answer) : fail(answer.error());
      }
      ::poll(nullptr, 0, kBackoffMs);
    }
  }

  // If this fails, the leader discards the pages later.
  void discard() { static_cast<void>(client_.ask("DELETE", path_)); }

 private:
  // A change of leadership takes seconds.
  static constexpr Duration kRetryTime = seconds(30);
  static constexpr int kBackoffMs = 200;

  const ApiClient& client_;
  const std::string path_;
};

Result<void> send_restore_steps(RestoreUpload& upload, const archive::Selection& selection) {
  std::size_t done = 0;
  for (const archive::Selection::Step& step : selection.steps) {
    json::object body{{"replace", step.replaces}};
    if (step.jobs.empty()) {
      body["object"] = step.object;
    } else {
      body["jobs"] = json::value_from(step.jobs);
    }
    const auto answer =
        upload.request("POST", "/objects", json::serialize(body)).and_then(object_from);
    if (!answer) {
      return fail(answer.error().code,
                  answer.error().message + ". Restored " + std::to_string(done) + " of " +
                      count_text(selection.keys.size(), "object") +
                      "; it is safe to run the command again",
                  answer.error().detail);
    }
    for (const json::value& id : array_in(*answer, "skipped"))
      print_line(json::serialize(id) + " exists by now, and was left unchanged");
    done += step.jobs.empty() ? 1 : step.jobs.size();
  }
  return {};
}

}  // namespace

Result<void> upload_whole_snapshot(const ApiClient& client, const Path& file) {
  RestoreUpload upload(client);
  const auto finished = upload.send(file).and_then([&upload](std::uint64_t pages) {
    return upload.request("POST", "/finish?pages=" + std::to_string(pages));
  });
  if (finished) return {};
  upload.discard();
  return fail(finished.error());
}

Result<void> upload_selection(const ApiClient& client, const Path& file,
                              const archive::Selection& selection) {
  RestoreUpload upload(client);
  auto restored = upload.send(file).and_then(
      [&](std::uint64_t) { return send_restore_steps(upload, selection); });
  upload.discard();
  return restored;
}

}  // namespace dkron::cli
