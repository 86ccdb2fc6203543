#include "coordination/recover/online/survey.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

namespace dkron::recover {
namespace {

// Leaves a member the time to report after its own requests have timed out.
constexpr Duration kMemberTimeout = kSurveyShortTimeout + milliseconds(500);

// Kept alive by its open requests.
class SurveyRound : public std::enable_shared_from_this<SurveyRound> {
 public:
  SurveyRound(rpc::RecoveryClient& client, const rpc::Standing& own, bool follows_names,
              std::function<void(Survey)> done)
      : client_(client), follows_names_(follows_names), done_(std::move(done)) {
    survey_.reachable = {own};
    asked_ = {own.address};
  }

  void start(const SurveyTargets& targets) {
    ++open_;
    for (const std::string& address : targets.live_servers) probe(address, kSurveyTimeout);
    for (const std::string& address : targets.other_servers) probe(address, kSurveyShortTimeout);
    for (std::size_t i = 0; i < std::min(targets.members.size(), kSurveyLimit); ++i)
      ask_member(targets.members[i]);
    end_one();
  }

 private:
  void probe(const std::string& address, Duration timeout) {
    if (address.empty() || asked_.size() > kSurveyLimit || !asked_.insert(address).second) return;
    ++open_;
    client_.probe(address, survey_.reachable.front(), timeout,
                  [self = shared_from_this(), address](Result<rpc::Standing> response) {
                    if (!response) self->survey_.errors[address] = response.error().message;
                    if (response) self->add(std::move(*response), address);
                    self->end_one();
                  });
  }

  void add(rpc::Standing server, const std::string& address) {
    const auto is_same = [&server](const rpc::Standing& known) {
      return known.node_name == server.node_name && known.cluster_id == server.cluster_id &&
             known.recovery_epoch == server.recovery_epoch;
    };
    if (std::ranges::any_of(survey_.reachable, is_same)) return;
    server.address = address;  // The one that is known to work.
    survey_.reachable.push_back(server);
    if (!follows_names_) return;
    for (const raft::Server& named : server.servers) probe(named.address, kSurveyShortTimeout);
  }

  void ask_member(const std::string& address) {
    ++open_;
    client_.survey(address, kMemberTimeout,
                   [self = shared_from_this()](const Result<std::vector<rpc::Standing>>& servers) {
                     auto& indirect = self->survey_.indirect;
                     if (servers) indirect.insert(indirect.end(), servers->begin(), servers->end());
                     self->end_one();
                   });
  }

  void end_one() {
    if (--open_ == 0) done_(std::move(survey_));
  }

  rpc::RecoveryClient& client_;
  const bool follows_names_;
  const std::function<void(Survey)> done_;
  Survey survey_;
  std::set<std::string> asked_;
  std::size_t open_ = 0;
};

}  // namespace

void take_survey(rpc::RecoveryClient& client, const rpc::Standing& own,
                 const SurveyTargets& targets, std::function<void(Survey)> done) {
  std::make_shared<SurveyRound>(client, own, true, std::move(done))->start(targets);
}

void probe_servers(rpc::RecoveryClient& client, const std::vector<std::string>& servers,
                   rpc::OnStandings done) {
  const auto without_self = [done = std::move(done)](const Survey& survey) {
    done({survey.reachable.begin() + 1, survey.reachable.end()});
  };
  std::make_shared<SurveyRound>(client, rpc::Standing(), false, without_self)
      ->start({.other_servers = servers});
}

}  // namespace dkron::recover
