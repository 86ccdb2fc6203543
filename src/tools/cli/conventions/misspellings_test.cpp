#include "tools/cli/conventions/misspellings.h"

#include <gtest/gtest.h>

namespace dkron::cli {
namespace {

TEST(Misspellings, only_the_nearest_names_are_suggested) {
  EXPECT_EQ(nearest_names("reprot", {"reports", "report", "report"}), R"("report")");
  EXPECT_EQ(nearest_names("pnig", {"ping", "pdf"}), R"("ping")");
  EXPECT_EQ(nearest_names("PING", {"ping"}), R"("ping")");
  EXPECT_EQ(nearest_names("sales", {"report-sales", "send"}), R"("report-sales")");
  EXPECT_EQ(nearest_names("web", {"web4", "web3", "web2", "web1"}),
            R"("web1" or "web2" or "web3")");
}

TEST(Misspellings, nothing_is_suggested_for_a_known_or_a_distant_name) {
  EXPECT_EQ(nearest_names("web1", {"web1", "web2"}), "");
  EXPECT_EQ(nearest_names("db", {"ci", "db-backup", ""}), "");
  EXPECT_EQ(nearest_names("db", {}), "");
}

}  // namespace
}  // namespace dkron::cli
