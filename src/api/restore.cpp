// POST /v1/restore: jobs from a file (spec rest-api 8).
//
// Each tree of jobs is one change of the state: it comes whole or not at all. Trees are independent
// of each other, so several are on their way at once.
#include "api/restore.h"

#include <algorithm>
#include <set>

#include "api/api.h"
#include "api/warnings.h"
#include "api/write_options.h"
#include "base/log.h"
#include "model/job_json.h"
#include "model/json_text.h"
#include "model/rows.h"
#include "net/multipart.h"

namespace dkron::api {
namespace {

constexpr std::size_t kTreesAtOnce = 64;

Result<std::string_view> find_jobs_text(const net::Request& request) {
  const std::string_view type = net::find_header(request.headers, "Content-Type");
  if (const auto file = net::find_file(type, request.body, "file")) return *file;
  const std::size_t first = request.body.find_first_not_of(" \t\r\n");
  if (first != std::string::npos && request.body[first] == '[') return request.body;
  return fail(ErrorCode::NotFound,
              "the request contains no jobs: send them as a JSON body, or upload them in the form "
              "field \"file\"");
}

// One request: its trees on their way to the state, and what became of each.
class Restore : public std::enable_shared_from_this<Restore> {
 public:
  Restore(ExchangePtr exchange, const Services& services, state::Repeatable repeatable,
          std::vector<JobTree> trees, bool is_malformed)
      : exchange_(std::move(exchange)),
        services_(services),
        repeatable_(repeatable),
        is_malformed_(is_malformed) {
    for (JobTree& tree : trees) trees_.push_back({std::move(tree), 0, std::nullopt, {}});
  }

  // Sends what may be on its way. Answers may come from inside of that.
  void go_on() {
    is_sending_ = true;
    while (next_ < trees_.size() && next_ - finished_ < kTreesAtOnce) {
      if (unreachable_) {
        trees_[next_++].error = unreachable_;
        ++finished_;
      } else {
        send_part(next_++);
      }
    }
    is_sending_ = false;
    if (finished_ == trees_.size()) answer();
  }

 private:
  struct Tree {
    JobTree jobs;
    std::size_t sent = 0;  // Jobs of it.
    std::optional<Error> error;
    std::vector<std::vector<std::string>> warnings;  // In the order of the jobs; empty: none.
  };

  // The whole tree unless it exceeds what one change may hold; then the parents come first.
  void send_part(std::size_t number) {
    Tree& tree = trees_[number];
    JobTree part;
    std::size_t size = 0;
    while (tree.sent < tree.jobs.size()) {
      size += model::to_definition(tree.jobs[tree.sent]).ByteSizeLong();
      if (!part.empty() && size > state::Control::kJobsLimitBytes) break;
      part.push_back(tree.jobs[tree.sent++]);
    }
    services_.control.restore_jobs(std::move(part), continued(repeatable_, ++parts_),
                                   [self = shared_from_this(), number](const Result<void>& done) {
                                     self->on_part(number, done);
                                   });
  }

  void on_part(std::size_t number, const Result<void>& done) {
    Tree& tree = trees_[number];
    if (done && tree.sent < tree.jobs.size()) return send_part(number);
    if (!done) {
      tree.error = done.error();
      // The others would wait for a leader as well, one behind the other.
      if (done.error().code == ErrorCode::Unavailable) unreachable_ = done.error();
      log::error("api: Failed to restore job",
                 {{"job", tree.jobs.front().name}, {"error", done.error()}});
    } else {
      warn(&tree);
    }
    ++finished_;
    if (!is_sending_) go_on();
  }

  void warn(Tree* tree) const {
    for (model::Job& job : tree->jobs) {
      // What the file says of the next run is of another time.
      state::JobRef ref;
      state::JobSummary stored;
      if (services_.index.find(job.name, &ref) && services_.index.find(ref.uid, &stored))
        job.next = stored.next;
      tree->warnings.push_back(find_warnings(services_, job));
      log_warnings(job.name, tree->warnings.back());
    }
  }

  // Dkron's clients get the lines that they know, and warnings in the header; in our own form they
  // stand behind the line of their job, too.
  void answer() {
    std::vector<std::string> all;
    if (is_malformed_) all.emplace_back(kMalformedText);
    log_warnings("", all);
    const bool is_list = exchange_->query("format") == "json";
    std::string lines = "[";
    const auto add_line = [&lines](const std::string& line) {
      if (lines.size() > 1) lines += ',';
      model::append_json_string(&lines, line);
    };
    for (const Tree& tree : trees_) {
      for (std::size_t i = 0; i < tree.jobs.size(); ++i) {
        const std::string& name = tree.jobs[i].name;
        add_line((tree.error ? "fail create " : "success create ") + name);
        if (tree.error) continue;
        for (const std::string& warning : tree.warnings[i]) {
          if (is_list) add_line("warning " + name + ": " + warning);
          all.push_back("job " + name + ": " + warning);
        }
      }
    }
    lines += ']';
    add_warning_header(exchange_, all);
    if (is_list) return exchange_->json(200, std::move(lines));
    // Dkron's clients expect a text that holds the list.
    std::string body;
    model::append_json_string(&body, lines);
    exchange_->json(200, std::move(body));
  }

  const ExchangePtr exchange_;
  const Services& services_;
  const state::Repeatable repeatable_;
  const bool is_malformed_;
  std::vector<Tree> trees_;
  std::size_t next_ = 0;
  std::size_t finished_ = 0;
  std::uint64_t parts_ = 0;
  bool is_sending_ = false;
  std::optional<Error> unreachable_;
};

}  // namespace

// Nothing is stored unless every job can be.
Result<std::vector<JobTree>> Api::read_restored(const net::Request& request) const {
  const auto text = find_jobs_text(request);
  if (!text) return fail(text.error());
  auto jobs = model::parse_jobs(*text, true);
  if (!jobs) return fail(jobs.error());
  for (const model::Job& job : *jobs) {
    if (const auto valid = services_.jobs.validate(job); !valid) {
      return fail(ErrorCode::InvalidArgument, "job " + job.name + ": " + valid.error().message);
    }
  }
  auto trees = make_trees(std::move(*jobs));
  if (!trees) return trees;
  state::JobRef ignored;
  for (const JobTree& tree : *trees) {
    std::set<std::string> names;
    for (const model::Job& job : tree) {
      names.insert(job.name);
      for (const std::string& parent : job.all_parents()) {
        if (names.count(parent) != 0 || services_.index.find(parent, &ignored)) continue;
        return fail(ErrorCode::InvalidArgument,
                    "job " + job.name + ": its parent " + parent +
                        " is not in the file and does not exist in the cluster");
      }
    }
  }
  return trees;
}

void Api::add_restore_route() {
  RouteOptions large;
  large.body_limit_bytes = kFileLimitBytes;
  const auto restore = [this](const ExchangePtr& exchange) {
    if (services_.jobs.is_paused()) return exchange->error(503, kPausedText);
    const auto options = read_write_options(exchange->request());
    if (!options) return exchange->error(options.error());
    on_worker(exchange, [this, repeatable = options->repeatable](const ExchangePtr& e) {
      auto trees = read_restored(e->request());
      if (!trees) return e->error(trees.error());
      const bool is_malformed = model::has_malformed_characters(e->request().body);
      services_.loop.post([this, e, repeatable, is_malformed, trees = std::move(*trees)]() mutable {
        std::make_shared<Restore>(e, services_, repeatable, std::move(trees), is_malformed)
            ->go_on();
      });
    });
  };
  router_.add(net::Method::Post, "/v1/restore", restore, large);
}

}  // namespace dkron::api
