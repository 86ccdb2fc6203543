// Saturation: finds the most http runs per second that one server of a build completes.
//
// A server that is offered far more than it can do spends its time on missed times and rejected
// requests, and would look slower than it is. The load is therefore chosen for each build. Short
// trials raise it until the server falls behind, and the measurements then use 1.2 times the best
// rate of a trial. All jobs are due every second. A measurement is valid if the server completes 70
// to 95 % of the load; otherwise it is repeated with a corrected load. Every trial and measurement
// starts a new server and a new nginx.
#pragma once

#include <string>

#include "job_load.h"

namespace dkron::bench {

class Saturation {
 public:
  explicit Saturation(std::string binary);  // Runs the trials.

  RunCost measure();

 private:
  RunCost run_server(double duration_s) const;

  std::string binary_;
  int jobs_;
};

}  // namespace dkron::bench
