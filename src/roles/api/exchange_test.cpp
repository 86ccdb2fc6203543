#include "roles/api/exchange.h"

#include "lib/base/text/unknown_outcome.h"
#include "roles/api/test_support.h"

namespace dkron::api {
namespace {

using testing_support::Answer;
using testing_support::header;
using testing_support::request_of;

net::Response error_for(const std::string& accept, std::string_view message,
                        const std::string& target = "/x") {
  Answer answer;
  net::Request request = request_of(net::Method::Get, target);
  if (!accept.empty()) request.headers.emplace_back("Accept", accept);
  Exchange exchange(std::move(request), answer.responder(), {{"X-Whom", "n"}});
  exchange.respond(fail(ErrorCode::Conflict, std::string(message)));
  return answer.get();
}

TEST(Exchange, an_error_is_text_unless_only_json_is_wanted) {
  for (const char* accept :
       {"", "*/*", "application/json, */*", "application/json, text/plain", "text/html"}) {
    const auto response = error_for(accept, "it <failed>");
    EXPECT_EQ(response.status, 409);
    EXPECT_EQ(response.body, "it <failed>") << accept;
    EXPECT_EQ(header(response, "Content-Type"), "text/plain; charset=utf-8");
    EXPECT_EQ(header(response, "X-Whom"), "n");
  }
  const auto response = error_for("application/json", "it <failed>", "/x?pretty");
  EXPECT_EQ(response.body, R"({"error":"it \u003cfailed\u003e"})");
  EXPECT_EQ(header(response, "Content-Type"), "application/json; charset=utf-8");
}

TEST(Exchange, no_error_is_empty) {
  EXPECT_EQ(error_for("", "").body, "Conflict");
}

net::Response response_to(net::Method method, const Error& error) {
  Answer answer;
  Exchange(request_of(method, "/x"), answer.responder(), {}).respond(fail(error));
  return answer.get();
}

std::string labels_of(const net::Response& response) {
  return std::to_string(response.status) + "/" + header(response, "X-Dkron-Error-Code") + "/" +
         header(response, "X-Dkron-Error-Detail");
}

TEST(Exchange, an_error_names_its_code_and_detail) {
  using enum ErrorCode;
  const auto labels = [](const Error& error) {
    return labels_of(response_to(net::Method::Post, error));
  };
  EXPECT_EQ(labels({NotFound, "gone"}), "404/not found/none");
  EXPECT_EQ(labels({Unavailable, "later", ErrorDetail::NoLeader}), "503/unavailable/no_leader");
  EXPECT_EQ(labels({Conflict, "old", ErrorDetail::FailedCondition}),
            "412/conflict/failed_condition");
}

TEST(Exchange, the_code_says_that_the_outcome_is_unknown_only_if_a_write_may_be_done) {
  const Error lost{ErrorCode::OutcomeUnknown, "lost"};
  const auto write = response_to(net::Method::Post, lost);
  EXPECT_TRUE(says_outcome_unknown(write.body));
  EXPECT_EQ(labels_of(write), "503/outcome unknown/outcome_unknown");
  const auto read = response_to(net::Method::Get, lost);
  EXPECT_EQ(read.body, "lost");
  EXPECT_EQ(labels_of(read), "503/unavailable/none");
  const Error resent{ErrorCode::Conflict, as_unknown_outcome("refused"),
                     ErrorDetail::OutcomeUnknown};
  EXPECT_EQ(labels_of(response_to(net::Method::Post, resent)),
            "409/outcome unknown/outcome_unknown");
  const Error quoting{ErrorCode::InvalidArgument, "unknown field \"the outcome is unknown\""};
  EXPECT_EQ(labels_of(response_to(net::Method::Post, quoting)), "400/invalid argument/none");
}

TEST(Exchange, the_help_link_follows_the_detail_and_not_the_text) {
  const auto link = [](const char* text, ErrorDetail detail) {
    return header(response_to(net::Method::Get, {ErrorCode::Unavailable, text, detail}), "Link");
  };
  EXPECT_NE(link("later", ErrorDetail::Fenced).find("#fenced-servers"), std::string::npos);
  EXPECT_NE(link("later", ErrorDetail::NoLeader).find("#diagnosing"), std::string::npos);
  EXPECT_NE(link("no leader", ErrorDetail::None).find("#errors"), std::string::npos);
}

TEST(Exchange, a_continuation_gets_the_value_and_an_error_bypasses_it) {
  const auto finish_with = [](const Result<std::string>& result) {
    Answer answer;
    const auto exchange = std::make_shared<Exchange>(request_of(net::Method::Get, "/x"),
                                                     answer.responder(), net::Headers());
    auto done =
        on_success(exchange, [](const std::string& text) { return Response::text(200, text); });
    exchange->respond(Response::later());
    done(result);
    return answer.get();
  };
  const auto found = finish_with("value");
  EXPECT_EQ(found.body, "value");
  EXPECT_EQ(labels_of(found), "200//");
  EXPECT_EQ(labels_of(finish_with(invalid("wrong"))), "400/invalid argument/none");
}

TEST(Exchange, a_stream_opens_only_if_it_was_not_refused) {
  for (const bool is_refused : {false, true}) {
    Answer answer;
    Exchange exchange(request_of(net::Method::Get, "/x"), answer.responder(), {});
    if (is_refused) exchange.set_on_answer([](net::Response& response) { response.stream->end(); });
    bool is_open = false;
    exchange.respond(
        Response::stream({}, std::make_shared<net::BodyStream>(), [&is_open] { is_open = true; }));
    EXPECT_EQ(is_open, !is_refused);
  }
}

TEST(Exchange, each_code_has_its_status) {
  for (const auto& [code, status] :
       std::vector<std::pair<ErrorCode, int>>{{ErrorCode::InvalidArgument, 400},
                                              {ErrorCode::NotFound, 404},
                                              {ErrorCode::Conflict, 409},
                                              {ErrorCode::TooLarge, 413},
                                              {ErrorCode::Unavailable, 503},
                                              {ErrorCode::OutcomeUnknown, 503},
                                              {ErrorCode::Overloaded, 503},
                                              {ErrorCode::Timeout, 504},
                                              {ErrorCode::Canceled, 500},
                                              {ErrorCode::Io, 500},
                                              {ErrorCode::Corrupt, 500},
                                              {ErrorCode::Internal, 500}}) {
    EXPECT_EQ(http_status(code), status);
  }
}

TEST(Exchange, flags_are_on_unless_they_say_off) {
  const auto is_on = [](const std::string& query) {
    Answer answer;
    const Exchange exchange(request_of(net::Method::Get, "/x?" + query), answer.responder(), {});
    return exchange.flag("wait");
  };
  for (const char* on : {"wait", "wait=", "wait=true", "wait=1", "wait=yes"})
    EXPECT_TRUE(is_on(on)) << on;
  for (const char* off : {"", "wait=false", "wait=0", "other", "wait=false&wait=true"})
    EXPECT_FALSE(is_on(off)) << off;
}

TEST(Exchange, pretty_json_is_for_those_who_ask) {
  for (const auto& [target, body] : std::vector<std::pair<std::string, std::string>>{
           {"/x", R"({"a":1})"},
           {"/x?pretty", "{\n    \"a\": 1\n}"},
           {"/x?pretty=false", "{\n    \"a\": 1\n}"}}) {
    Answer answer;
    Exchange exchange(request_of(net::Method::Get, target), answer.responder(), {});
    exchange.add_header("X-Total-Count", "1");
    exchange.respond(Response::json(200, R"({"a":1})"));
    const auto response = answer.get();
    EXPECT_EQ(response.body, body);
    EXPECT_EQ(header(response, "Content-Type"), "application/json; charset=utf-8");
    EXPECT_EQ(header(response, "X-Total-Count"), "1");
  }
}

}  // namespace
}  // namespace dkron::api
