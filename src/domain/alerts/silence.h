// SilenceSet: the silences that are in force at one moment. An immutable value.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "alerts.pb.h"
#include "domain/alerts/selector.h"

namespace dkron::alerts {

inline constexpr int kSilencesLimit = 200;

Result<void> validate_silence(const store::Silence& silence);
// One that begins far in the future comes from a clock that was wrong.
bool is_in_force(const store::Silence& silence, Instant now);

class SilenceSet {
 public:
  SilenceSet() = default;
  SilenceSet(const store::Silences& stored, Instant now);

  // An empty name stands for the cluster.
  bool mutes(std::string_view job) const;

 private:
  std::vector<JobSelector> selectors_;
  bool has_cluster_ = false;
};

}  // namespace dkron::alerts
