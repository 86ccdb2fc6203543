#include "storage/raft/consensus/proposal_inbox.h"

#include <utility>

namespace dkron::raft {

bool ProposalInbox::put(std::shared_ptr<Proposal> proposal) {
  const std::lock_guard lock(mutex_);
  proposals_.push_back(std::move(proposal));
  return !std::exchange(is_expected_, true);
}

ProposalInbox::Proposals ProposalInbox::take() {
  const std::lock_guard lock(mutex_);
  is_expected_ = false;
  return std::exchange(proposals_, {});
}

bool ProposalInbox::expect() {
  const std::lock_guard lock(mutex_);
  return !std::exchange(is_expected_, true);
}

}  // namespace dkron::raft
