// The store on a small file system of its own, which needs root.
#include <gtest/gtest.h>
#include <sys/mount.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>

#include "lib/base/random.h"
#include "lib/base/scratch.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"

namespace dkron::store {
namespace {

constexpr std::uintmax_t kMebibyte = std::uintmax_t{1} << 20U;

class FullDisk : public testing::Test {
 protected:
  void SetUp() override {
    if (::mount("tmpfs", disk_.c_str(), "tmpfs", 0, "size=400m") != 0) GTEST_SKIP() << "needs root";
    store_ = Store::open(disk_ / "store").value();
  }
  void TearDown() override {
    store_.reset();
    ::umount2(disk_.c_str(), MNT_DETACH);
  }

  // Overwrites rows of a state of 100 MB, which cannot be compressed.
  bool write_rows(int count) {
    std::string value;
    for (int row = 1; row <= count; ++row) {
      for (value.clear(); value.size() < 4'096;) keys::append_u64(&value, random_.next());
      store_->batch().put("j/" + std::to_string(random_.below(25'000)), value);
      if (row % 16 == 0 && !store_->commit()) return false;
    }
    return true;
  }
  void leave_free(std::uintmax_t mebibytes) const {
    std::ofstream ballast(disk_ / "ballast");
    const std::string block(kMebibyte, 'x');
    while (std::filesystem::space(disk_).available > mebibytes * kMebibyte)
      ballast << block << std::flush;
  }
  void free_space(std::uintmax_t mebibytes) const {
    const std::uintmax_t size = std::filesystem::file_size(disk_ / "ballast");
    std::filesystem::resize_file(disk_ / "ballast", size - std::min(size, mebibytes * kMebibyte));
  }

  const std::unique_ptr<Scratch> scratch_ = Scratch::make().value();
  const Path disk_ = scratch_->path();
  SeededRandom random_{1};
  std::unique_ptr<Store> store_;
};

TEST_F(FullDisk, writes_continue_as_space_is_freed_after_a_compaction_has_failed) {
  ASSERT_TRUE(write_rows(50'000));
  ASSERT_TRUE(store_->flush());
  store_.reset();
  leave_free(50);
  store_ = Store::open(disk_ / "store").value();
  auto written = std::async(std::launch::async, [this] { return write_rows(30'000); });
  bool was_full = false;
  // The store tries to resume several times before each part is freed.
  while (written.wait_for(std::chrono::seconds(3)) != std::future_status::ready) {
    if (!store_->is_out_of_space()) continue;
    was_full = true;
    free_space(16);
  }
  EXPECT_TRUE(written.get());
  EXPECT_TRUE(was_full);
}

}  // namespace
}  // namespace dkron::store
