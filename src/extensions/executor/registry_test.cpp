#include "extensions/executor/registry.h"

#include <gtest/gtest.h>

namespace dkron::executor {
namespace {

class IdleExecutor final : public Executor {
 public:
  std::unique_ptr<Run> start(RunContext, Events) override { return nullptr; }
};

TEST(Registry, creates_an_executor_once_and_only_when_a_run_needs_it) {
  int created = 0;
  Registry registry;
  registry.add({"idle", [&created] {
                  ++created;
                  return std::make_unique<IdleExecutor>();
                }});
  ASSERT_NE(registry.find("idle"), nullptr);
  EXPECT_TRUE(registry.find("idle")->validate({}));
  EXPECT_EQ(created, 0);

  const Executor* first = registry.get("idle");
  EXPECT_NE(first, nullptr);
  EXPECT_EQ(registry.get("idle"), first);
  EXPECT_EQ(created, 1);
}

TEST(Registry, lists_its_executors_by_name_and_knows_no_others) {
  Registry registry;
  registry.add({"b", nullptr});
  registry.add({"a", nullptr});
  ASSERT_EQ(registry.descriptors().size(), 2U);
  EXPECT_EQ(registry.descriptors()[0]->name, "a");
  EXPECT_EQ(registry.find("c"), nullptr);
  EXPECT_EQ(registry.get("c"), nullptr);
}

}  // namespace
}  // namespace dkron::executor
