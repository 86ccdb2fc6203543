#include "domain/model/jobs/inputs.h"

#include <gtest/gtest.h>

namespace dkron::model {
namespace {

RunInputsPtr with_env(std::map<std::string, std::string> env) {
  return std::make_shared<const RunInputs>(RunInputs{std::move(env), {}, {}});
}

std::string refusal(const Result<void>& result) {
  return result ? "" : result.error().message;
}

const DeclaredInputs kDeclared{{"MODE", {false, "full", {"full", "quick"}}},
                               {"TABLE", {true, {}, {}}}};

TEST(Inputs, a_run_may_be_given_what_is_declared) {
  EXPECT_EQ(refusal(check_run(kDeclared, with_env({{"TABLE", "users"}}))), "");
  EXPECT_EQ(refusal(check_run(kDeclared, with_env({{"TABLE", ""}, {"MODE", "quick"}}))), "");
}

TEST(Inputs, a_run_is_refused_with_what_is_unknown_missing_or_wrong) {
  EXPECT_EQ(refusal(check_run(kDeclared, with_env({{"TABLE", "users"}, {"MOOD", "x"}}))),
            R"(unknown input "MOOD"; the job's inputs are MODE, TABLE)");
  EXPECT_EQ(refusal(check_run(kDeclared, nullptr)), "missing required input TABLE");
  EXPECT_EQ(refusal(check_run(kDeclared, with_env({{"TABLE", "users"}, {"MODE", "slow"}}))),
            R"(input MODE must be one of "full", "quick", not "slow")");
  const auto payload = std::make_shared<const RunInputs>(RunInputs{{{"TABLE", "x"}}, {}, "p"});
  EXPECT_EQ(refusal(check_run(kDeclared, payload)),
            "the job does not accept args or a payload; its inputs are MODE, TABLE");
}

TEST(Inputs, without_a_declaration_a_run_may_be_given_anything) {
  const auto all = std::make_shared<const RunInputs>(RunInputs{{{"A", "x"}}, {"b"}, "p"});
  EXPECT_EQ(refusal(check_run({}, all)), "");
  EXPECT_EQ(refusal(check_run({}, nullptr)), "");
}

TEST(Inputs, a_default_is_one_of_the_options) {
  EXPECT_EQ(refusal(validate({{"MODE", {false, "slow", {"full", "quick"}}}}, false)),
            R"(the default of input MODE must be one of "full", "quick", not "slow")");
}

TEST(Inputs, what_is_required_needs_a_default_where_nobody_gives_it) {
  EXPECT_EQ(refusal(validate(kDeclared, false)), "");
  EXPECT_EQ(
      refusal(validate(kDeclared, true)),
      "input TABLE is required and must have a default, because the job also runs automatically");
  EXPECT_EQ(refusal(validate({{"TABLE", {true, "users", {}}}}, true)), "");
}

}  // namespace
}  // namespace dkron::model
