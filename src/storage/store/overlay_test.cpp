#include "storage/store/overlay.h"

#include <gtest/gtest.h>

namespace dkron::store {
namespace {

TEST(KeyOrder, is_the_byte_order_for_every_length_and_position) {
  std::vector<std::string> all{""};
  for (std::size_t length = 1; length <= 18; ++length) {
    for (std::size_t position = 0; position < length; ++position) {
      for (const char byte : {'\0', 'k', '\xff'}) all.emplace_back(length, 'k')[position] = byte;
    }
  }
  for (const std::string& left : all) {
    for (const std::string& right : all) ASSERT_EQ(KeyOrder()(left, right), left < right);
  }
}

}  // namespace
}  // namespace dkron::store
