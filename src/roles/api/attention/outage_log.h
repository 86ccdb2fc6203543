// The stored outages, as lists and explanations name them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/time.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::api {

struct PastOutage {
  Instant since;
  Instant until;
  std::string_view code;
  std::string cause;
  bool has_recovery = false;
  bool has_alert = false;

  bool overlaps(Instant first, Instant last) const;
  // "the outage from TIME to TIME: quorum was lost".
  std::string text() const;
  std::string to_json() const;
};

class OutageLog {
 public:
  // Reads the disk: worker threads only.
  static Result<OutageLog> read(const store::Reader& reader, Instant now);

  const std::vector<PastOutage>& all() const { return outages_; }
  // Of the latest recovery, or restore of the whole state. Zero if there was none.
  Instant replaced_at() const { return replaced_at_; }
  std::string to_json(Instant first, Instant last) const;
  // The latest outage that kept these times from starting promptly, given the ledger's reason.
  const PastOutage* blame(Instant first, Instant last, store::LedgerRow::Reason reason) const;

 private:
  std::vector<PastOutage> outages_;  // Oldest first.
  Instant replaced_at_;
};

}  // namespace dkron::api
