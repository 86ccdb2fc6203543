// ProposalInbox: how proposals reach a Core, which is told of them only when it has to be.
//
// While the Core waits for an entry it looks here by itself when that is done, so a burst of
// proposals wakes its thread once and travels together. Any thread puts, the Core's thread takes.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "storage/raft/consensus/proposal_queue.h"

namespace dkron::raft {

class ProposalInbox {
 public:
  using Proposals = std::vector<std::shared_ptr<Proposal>>;

  // True: the caller must see to it that the Core takes.
  [[nodiscard]] bool put(std::shared_ptr<Proposal> proposal);
  // In the order in which they were put. Ends what expect() began.
  Proposals take();
  // The Core will take, so who puts need not tell it. True: that was not known before.
  bool expect();

 private:
  std::mutex mutex_;
  Proposals proposals_;
  bool is_expected_ = false;
};

}  // namespace dkron::raft
