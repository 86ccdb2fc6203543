#include <algorithm>
#include <mutex>
#include <set>
#include <utility>

#include "extensions/processor/processor.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/go_text.h"

namespace dkron::processor {

// Which destinations nobody waits for, by the names of their lanes. Thread-safe.
class Destinations {
 public:
  // Jobs may name ever new ones that fail; beyond that all get another chance.
  static constexpr std::size_t kLimit = 10'000;

  explicit Destinations(Duration patience) : patience_(patience) {}

  // Also one that hangs right now.
  bool is_slow(const std::string& lane) const {
    const std::lock_guard lock(mutex_);
    const auto found = lanes_.find(lane);
    if (found == lanes_.end()) return false;
    const auto& [begun, is_slow] = found->second;
    return is_slow || (!begun.empty() && is_late(*begun.begin()));
  }

  Duration begin(const std::string& lane) {
    const std::lock_guard lock(mutex_);
    if (lanes_.size() >= kLimit)
      std::erase_if(lanes_, [](const auto& one) { return one.second.begun.empty(); });
    return *lanes_[lane].begun.insert(system_clock().steady());
  }

  void end(const std::string& lane, Duration began_at, bool has_worked) {
    const bool is_slow = !has_worked || is_late(began_at);
    if (was_slow(lane, began_at, is_slow) == is_slow) return;
    if (is_slow) {
      log::error(
          "processor: Destination is slow or failing; results will not wait for it until it "
          "recovers",
          {{"destination", lane}});
    } else {
      log::info("processor: Destination has recovered", {{"destination", lane}});
    }
  }

 private:
  struct Lane {
    std::multiset<Duration> begun;  // When those under way began.
    bool is_slow = false;           // The last one that ended.
  };

  bool is_late(Duration began_at) const { return system_clock().steady() - began_at > patience_; }

  bool was_slow(const std::string& lane, Duration began_at, bool is_slow) {
    const std::lock_guard lock(mutex_);
    const auto found = lanes_.find(lane);
    auto& begun = found->second.begun;
    begun.erase(begun.find(began_at));
    const bool before = std::exchange(found->second.is_slow, is_slow);
    if (begun.empty() && !is_slow) lanes_.erase(found);
    return before;
  }

  const Duration patience_;
  mutable std::mutex mutex_;
  std::map<std::string, Lane> lanes_;  // With something under way, or slow.
};

namespace {

constexpr std::int64_t kUsualOrder = 100;
constexpr std::size_t kMissingNameBytes = 64;
constexpr std::size_t kMissingTextLimitBytes = 1'000;

struct Step {
  std::int64_t order = kUsualOrder;
  std::string name;
  Settings settings;
  Processor* processor = nullptr;  // Null: there is none of that name.
};

// One output on its way from processor to processor.
class Course : public std::enable_shared_from_this<Course> {
 public:
  Course(std::vector<Step> steps, std::shared_ptr<const model::Execution> execution,
         Destinations& destinations, net::Lanes& lanes, Processors::OnFailure on_failure,
         Processors::OnNote done)
      : steps_(std::move(steps)),
        execution_(std::move(execution)),
        destinations_(destinations),
        lanes_(lanes),
        on_failure_(std::move(on_failure)),
        done_(std::move(done)) {}

  void go_on() {
    while (next_ < steps_.size()) {
      const Step& step = steps_[next_++];
      if (step.processor == nullptr) {
        on_failure_(step.name, {ErrorCode::NotFound, "no such processor"});
        if (missing_.size() < kMissingTextLimitBytes) {
          missing_.append("dkron: the processor ")
              .append(go::quote(step.name.substr(0, kMissingNameBytes)))
              .append(" is not available on the leader\n");
        }
        continue;
      }
      const std::string lane = step.name + " " + step.processor->destination(step.settings);
      const bool is_awaited = !destinations_.is_slow(lane);
      const auto work = [self = shared_from_this(), &step, lane, is_awaited] {
        auto note = self->take(step, lane);
        if (!is_awaited) return;
        if (note && !is_forwarded(step.settings)) self->note_ = std::move(*note);
        self->go_on();
      };
      if (!lanes_.try_post(lane, work, execution_->output.size())) {
        on_failure_(step.name,
                    {ErrorCode::Overloaded, "too many outputs are queued for this processor"});
      } else if (is_awaited) {
        return;
      }
    }
    if (!missing_.empty()) {
      const std::string text = note_.value_or(execution_->output);
      note_ = text + (text.empty() || text.ends_with('\n') ? "" : "\n") + missing_;
    }
    done_(std::move(note_));
  }

 private:
  Result<std::string> take(const Step& step, const std::string& lane) {
    const Duration began_at = destinations_.begin(lane);
    auto note = step.processor->process(*execution_, step.settings);
    destinations_.end(lane, began_at, note.has_value());
    if (!note) on_failure_(step.name, note.error());
    return note;
  }

  const std::vector<Step> steps_;
  std::size_t next_ = 0;
  const std::shared_ptr<const model::Execution> execution_;
  Destinations& destinations_;
  net::Lanes& lanes_;
  const Processors::OnFailure on_failure_;
  const Processors::OnNote done_;
  std::optional<std::string> note_;
  std::string missing_;  // One line for each processor that does not exist.
};

// Whether this result is one that the setting `only` lets through.
bool is_wanted(const Settings& settings, const model::Execution& execution) {
  const std::string_view only = setting(settings, "only");
  if (only == "success") return execution.success;
  if (only == "failure") return !execution.success;
  return true;
}

}  // namespace

std::string_view setting(const Settings& settings, std::string_view name) {
  const auto found = settings.find(std::string(name));
  return found == settings.end() ? std::string_view() : found->second;
}

bool is_forwarded(const Settings& settings) {
  return go::parse_bool(setting(settings, "forward")).value_or(false);
}

Processors::Processors(std::vector<std::unique_ptr<Processor>> processors, Duration patience)
    : destinations_(std::make_unique<Destinations>(patience)) {
  for (auto& processor : processors) {
    std::string name(processor->name());
    processors_.emplace(std::move(name), std::move(processor));
  }
}

Processors::~Processors() = default;

void Processors::stop() const {
  for (const auto& [name, processor] : processors_) processor->retry_wait().stop();
}

void Processors::process(const std::map<std::string, Settings>& wanted,
                         std::shared_ptr<const model::Execution> execution, net::Lanes& lanes,
                         OnFailure on_failure, OnNote done) const {
  std::vector<Step> steps;
  for (const auto& [name, settings] : wanted) {
    if (!is_wanted(settings, *execution)) continue;
    const auto order = go::parse_int(setting(settings, "order"));
    const auto found = processors_.find(name);
    if (found != processors_.end() && !found->second->wants(*execution, settings)) continue;
    steps.push_back({order.value_or(kUsualOrder), name, settings,
                     found == processors_.end() ? nullptr : found->second.get()});
  }
  std::stable_sort(steps.begin(), steps.end(),
                   [](const Step& a, const Step& b) { return a.order < b.order; });
  std::make_shared<Course>(std::move(steps), std::move(execution), *destinations_, lanes,
                           std::move(on_failure), std::move(done))
      ->go_on();
}

}  // namespace dkron::processor
