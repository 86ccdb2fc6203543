// Observer: is told of the inner work of gossip that no counter holds, for metrics.
//
// Called on the main loop's thread; it must not call back. It outlives what tells it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "lib/base/executor.h"
#include "lib/base/time.h"

namespace dkron::gossip {

class Observer {
 public:
  enum class Work {
    Probe,           // Of one member, until it has answered or is suspect.
    ExchangeStates,  // With one member.
  };
  enum class Size {
    MessageIn,  // Of Serf, bytes.
    MessageOut,
    StateIn,  // Of another member, bytes as they came.
    StateOut,
  };
  enum class Count { Accepted, Connected, StreamBytesOut };

  virtual ~Observer() = default;
  virtual void took(Work what, Duration length) = 0;
  // Runs a round of packets to others and takes its time: no clock of gossip moves meanwhile.
  virtual void time_round(const Task& round) = 0;
  virtual void saw(Size what, std::size_t bytes) = 0;
  virtual void count(Count what, std::uint64_t number) = 0;  // Of connections and their bytes.
  virtual void on_event(const std::string& name) = 0;        // A user event that was new,
  virtual void on_query(const std::string& name) = 0;        // and a query.
  virtual void on_coordinate_moved(double by_ms) = 0;
};

}  // namespace dkron::gossip
