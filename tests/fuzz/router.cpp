// Any method and target through a router: each request gets one answer, by a handler or without,
// and no parameter is anything but text.
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>

#include "domain/model/unicode.h"
#include "lib/net/loop.h"
#include "roles/api/router.h"

namespace {

using namespace dkron;
using api::ExchangePtr;
using net::Method;

void require(bool holds) {
  if (!holds) std::abort();
}

struct Answer final : net::Responder::Sink {
  void send(net::Response response) override {
    ++count;
    status = response.status;
  }
  int count = 0;
  int status = 0;
};

void add(api::Router* router, Method method, const char* pattern, std::size_t parameters) {
  router->add(method, pattern, auth::kByPath, [parameters](const ExchangePtr& exchange) {
    for (std::size_t i = 0; i < parameters; ++i)
      require(model::is_valid_utf8(exchange->parameter(i)));
    return api::Response::text(200, "");
  });
}

const api::Router& router() {
  static const std::unique_ptr<api::Router> kRouter = [] {
    static net::Loop loop;
    static auth::Authenticator authenticator(system_clock(), {.acl_enabled = true});
    static auth::AuditLog audit(loop, system_clock(), {.is_enabled = false});
    static api::Guard guard(loop, {authenticator, audit});
    authenticator.table().set_token(
        {.accessor = "a", .secret_hash = auth::hash_secret("s"), .policies = {"p"}});
    authenticator.table().set_policy("p", R"({"path":{"/v1/**":{"capabilities":["read"]}}})");
    auto made = std::make_unique<api::Router>("node", guard);
    add(made.get(), Method::Get, "/v1/jobs", 0);
    add(made.get(), Method::Post, "/v1/jobs/:job/run", 1);
    add(made.get(), Method::Get, "/v1/jobs/:job/executions/:execution", 2);
    made->add_tree("/ui/", auth::kOpen,
                   [](const ExchangePtr&) { return api::Response::text(200, ""); });
    return made;
  }();
  return *kRouter;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  constexpr Method kMethods[] = {Method::Get,   Method::Head,   Method::Post,    Method::Put,
                                 Method::Patch, Method::Delete, Method::Options, Method::Other};
  net::Request request;
  request.method = kMethods[data[0] % std::size(kMethods)];
  request.method_text = net::to_string(request.method);
  request.headers = {{"Authorization", "Bearer s"}};
  request.target = std::string(reinterpret_cast<const char*>(data + 1), size - 1);
  request.path = request.target.substr(0, request.target.find('?'));
  if (request.path.size() < request.target.size())
    request.query =
        net::parse_query(std::string_view(request.target).substr(request.path.size() + 1));
  const auto answer = std::make_shared<Answer>();
  router().handle(std::move(request), net::Responder(answer));
  require(answer->count == 1 && answer->status >= 200 && answer->status < 500);
  return 0;
}
