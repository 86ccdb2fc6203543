#include "core/runner/engine/term.h"

#include "core/runner/services.h"

namespace dkron::runner {

Term::Term(const Services& services)
    : loop_(services.loop), workers_(&services.workers), propose_(services.propose) {}

void Term::begin() {
  end();
  token_ = std::make_shared<bool>();
}

void Term::end() {
  token_.reset();
  for (Alarm* alarm : alarms_) alarm->cancel();
}

Term::Alarm::Alarm(Term& term) : term_(term) {
  term_.alarms_.push_back(this);
}

Term::Alarm::~Alarm() {
  std::erase(term_.alarms_, this);
}

void Term::Alarm::after(Duration delay, Task callback) {
  if (!term_.is_active()) return;
  if (timer_ == nullptr) timer_ = term_.loop_.make_timer();
  timer_->start(delay, std::move(callback));
}

void Term::Alarm::cancel() {
  if (timer_ != nullptr) timer_->cancel();
}

}  // namespace dkron::runner
