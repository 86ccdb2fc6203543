#include "coordination/rpc/client/recovery_client.h"

#include <google/protobuf/empty.pb.h>

#include <utility>

#include "coordination/rpc/standing.h"

namespace dkron::rpc {
namespace {

// An inspection reads the whole state to verify its checksums.
constexpr Duration kInspectTimeout = minutes(2);

class GrpcRecoveryClient final : public RecoveryClient {
 public:
  explicit GrpcRecoveryClient(std::shared_ptr<ClientCore> core) : core_(std::move(core)) {}

  void probe(const std::string& address, const Standing& own, Duration timeout,
             std::function<void(Result<Standing>)> done) override {
    core_->channels().reconnect(address);
    call<v1::ServerStanding>(address, "Standing", to_message(own), timeout, to_standing,
                             std::move(done));
  }

  void survey(const std::string& address, Duration timeout,
              std::function<void(Result<std::vector<Standing>>)> done) override {
    const auto read = [](const v1::SurveyResponse& response) {
      std::vector<Standing> servers;
      for (const auto& server : response.servers()) servers.push_back(to_standing(server));
      return servers;
    };
    core_->channels().reconnect(address);
    call<v1::SurveyResponse>(address, "Survey", google::protobuf::Empty(), timeout, read,
                             std::move(done));
  }

  void inspect(const std::string& address, OnReport done) override {
    call<v1::InspectResponse>(
        address, "Inspect", google::protobuf::Empty(), kInspectTimeout,
        [](const v1::InspectResponse& response) { return response.report(); }, std::move(done));
  }

  void recover(const std::string& address, const RecoveryOrder& order, OnDone done) override {
    call<google::protobuf::Empty>(address, "Recover", to_message(order), Client::kCallLimit,
                                  nothing, std::move(done));
  }

  void list_objects(const std::string& address, std::string from, OnObjectPage done) override {
    const auto read = [address, is_first = from.empty()](
                          const v1::ListObjectsResponse& response) -> Result<ObjectPage> {
      // A comparison without them would advise a rejoin that loses them.
      if (is_first && !response.has_restrictions()) {
        return fail(ErrorCode::Conflict,
                    "the server at " + address +
                        " runs a release that cannot list its holds and pauses. Upgrade it first");
      }
      ObjectPage page{.next = response.next()};
      for (const auto& row : response.rows()) page.rows[row.key()] = row.value();
      return page;
    };
    v1::ListObjectsRequest request;
    request.set_from(std::move(from));
    call<v1::ListObjectsResponse>(address, "ListObjects", std::move(request), Client::kCallLimit,
                                  read, std::move(done));
  }

  void rejoin(const std::string& address, std::string node_name, OnDone done) override {
    v1::RejoinRequest request;
    request.set_node_name(std::move(node_name));
    call<google::protobuf::Empty>(address, "Rejoin", std::move(request), Client::kCallLimit,
                                  nothing, std::move(done));
  }

 private:
  static Result<void> nothing(const google::protobuf::Empty&) { return {}; }

  template <class Response, class Request, class Read, class Done>
  void call(const std::string& address, const char* method, Request request, Duration timeout,
            Read read, Done done) {
    start_unary(core_,
                {address,
                 {Method::Service::Cluster, method},
                 std::make_unique<Request>(std::move(request)),
                 std::make_unique<Response>(),
                 {},
                 timeout,
                 /*explains_failure=*/true},
                [read = std::move(read), done = std::move(done)](
                    const Result<void>& result, const google::protobuf::Message& response) {
                  if (!result) return done(fail(result.error()));
                  done(read(static_cast<const Response&>(response)));
                });
  }

  const std::shared_ptr<ClientCore> core_;
};

}  // namespace

std::unique_ptr<RecoveryClient> make_recovery_client(std::shared_ptr<ClientCore> core) {
  return std::make_unique<GrpcRecoveryClient>(std::move(core));
}

}  // namespace dkron::rpc
