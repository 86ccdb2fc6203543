#include "roles/server/streamed_output.h"

#include <gtest/gtest.h>

namespace dkron::server {
namespace {

TEST(StreamedOutput, continues_at_the_offset_or_at_the_oldest_byte_that_is_kept) {
  model::Execution run;
  run.node_name = "go";
  run.group = 7;
  run.attempt = 1;
  run.output = "6789";
  run.output_bytes = 10;
  const auto read = [&run](std::uint64_t offset) {
    const model::OutputPart part = find_streamed_output({run}, "go", {1, 7, 1}, offset);
    return std::to_string(part.offset) + ":" + part.text;
  };
  EXPECT_EQ(read(0), "6:6789");
  EXPECT_EQ(read(8), "8:89");
  EXPECT_EQ(read(99), "10:");
  EXPECT_FALSE(find_streamed_output({run}, "go", {1, 8, 1}, 0).is_known);
}

}  // namespace
}  // namespace dkron::server
