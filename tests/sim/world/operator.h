// Operator: a user who reads `dkron status` and `dkron owed`, and does only what they advise.
//
// The operator looks at what the processes have done only for work that needs consent.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "world/console.h"

namespace dkron::sim::world {

class Operator {
 public:
  Operator(Console& console, const Stage& stage, const History& history)
      : console_(console), stage_(stage), history_(history) {}

  // Follows each next step once. Does nothing without a leader.
  void attend();

 private:
  void follow(const Json& group);
  void decide(const Owed& entry, const Work& work);
  const Job* find_step_to_mark(const Owed& entry, const Work& work);
  std::vector<Work> works_in(const Json& request, const std::vector<Owed>& listed) const;
  Request advise(Request request);

  Console& console_;
  const Stage& stage_;
  const History& history_;
  std::map<std::pair<Work, std::string>, std::size_t> marks_;
};

// `dkron owed mark`, with these values if the step has children.
Request make_mark(const History& history, const Owed& entry, const Work& work,
                  const std::string& step, Values values);
// `dkron owed finish` or `dismiss`, for one time.
Request make_owed_change(Request::Intent intent, const Owed& entry, const Work& work);
// With `must_succeed: latest`, only the last one.
std::vector<Work> works_to_finish(const History& history, const Owed& entry);
Request make_resume();
Request make_release(const std::string& job);

}  // namespace dkron::sim::world
