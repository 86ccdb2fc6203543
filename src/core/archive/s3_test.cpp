// The failures that MinIO cannot produce. The rest is tested in tests/peers/test_s3.py.
#include <gmock/gmock.h>

#include <fstream>
#include <memory>
#include <string>

#include "core/archive/s3_files.h"
#include "core/archive/snapshot_destination.h"
#include "lib/cloud/cloud_test_support.h"

namespace dkron::archive {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(S3Location, a_url_needs_a_valid_bucket) {
  const auto location = config::parse_s3_url("s3://backups/a/b");
  ASSERT_TRUE(location);
  EXPECT_EQ(location->child("c").url(), "s3://backups/a/b/c");
  EXPECT_EQ(config::parse_s3_url("s3://backups").value().child("c").key, "c");
  for (const char* url : {"s3://", "s3:///a", "s3://Backups", "s3://user@host/a"})
    EXPECT_FALSE(config::parse_s3_url(url)) << url;
  EXPECT_FALSE(config::parse_s3_url("s3://backups/" + std::string(901, 'a')));
}

TEST(AutomaticSnapshots, files_that_people_named_do_not_count) {
  EXPECT_TRUE(is_automatic_snapshot("a/dkron-20260102T030405Z-17.snapshot"));
  for (const char* name : {"dkron-1.0.snapshot", "dkron-before-upgrade.snapshot"})
    EXPECT_FALSE(is_automatic_snapshot(name)) << name;
}

class S3Test : public cloud::test::CloudTest {
 protected:
  S3Test() {
    ::setenv("AWS_ENDPOINT_URL_S3", url_.c_str(), 1);
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"})
      ::setenv(name, "test", 1);
    std::ofstream(file_) << "content";
    on("DELETE /backups/file", "", 204);
  }

  Result<void> upload() {
    auto client = S3Client::open("backups");
    return upload_file(client.value(), file_, {"backups", "file"});
  }

  const Path file_ = directory_.path() / "file";
};

TEST_F(S3Test, temporary_errors_are_retried) {
  on("PUT /backups/file", [count = std::make_shared<int>()](const net::Request&) {
    if (++*count == 1) return says(503, "<Error><Code>SlowDown</Code></Error>");
    return says(200, *count == 2 ? "<Error><Code>InternalError</Code></Error>" : "");
  });
  on("GET /backups/file", "content");
  EXPECT_TRUE(upload());
  EXPECT_EQ(requests().size(), 4U);
  EXPECT_EQ(header(2, "Content-MD5"), "mgNkuembtIDdJeHwKEyFVQ==");
}

TEST_F(S3Test, deleting_an_object_that_is_gone_succeeds_but_not_in_a_missing_bucket) {
  on("DELETE /backups/gone", "<Error><Code>NoSuchKey</Code></Error>", 404);
  on("DELETE /missing/file", "<Error><Code>NoSuchBucket</Code></Error>", 404);
  EXPECT_TRUE(S3Client::open("backups").value().send({"DELETE", "gone"}));
  EXPECT_FALSE(S3Client::open("missing").value().send({"DELETE", "file"}));
}

TEST_F(S3Test, an_object_that_differs_is_deleted) {
  on("PUT /backups/file", "");
  on("GET /backups/file", "damaged");
  const auto uploaded = upload();
  ASSERT_FALSE(uploaded);
  EXPECT_THAT(uploaded.error().message, HasSubstr("differs from the file"));
  EXPECT_EQ(targets().back(), "DELETE /backups/file");
}

TEST_F(S3Test, an_automatic_snapshot_that_cannot_be_read_back_is_deleted) {
  on("PUT /backups/file", "");
  on("GET /backups/file", "<Error><Code>AccessDenied</Code></Error>", 403);
  EXPECT_FALSE(SnapshotDestination("s3://backups", directory_.path(), nullptr).upload(file_));
  EXPECT_THAT(targets(),
              ElementsAre("PUT /backups/file", "GET /backups/file", "DELETE /backups/file"));
}

TEST_F(S3Test, a_listing_follows_its_pages) {
  on("GET /backups/", [](const net::Request& request) {
    const bool is_first = request.target.find("continuation-token=a%2Bb") == std::string::npos;
    return says(200, is_first ? "<ListBucketResult><Contents><Key>b</Key></Contents>"
                                "<NextContinuationToken>a+b</NextContinuationToken>"
                                "</ListBucketResult>"
                              : "<ListBucketResult><Contents><Key>a</Key></Contents>"
                                "</ListBucketResult>");
  });
  auto client = S3Client::open("backups");
  const auto files = list_objects(client.value(), {"backups", ""}).value();
  ASSERT_EQ(files.size(), 2U);
  EXPECT_EQ(files.front().path, "s3://backups/a");
}

TEST_F(S3Test, a_truncated_listing_without_a_new_token_is_an_error) {
  for (const std::string token : {"", "<NextContinuationToken>same</NextContinuationToken>"}) {
    on("GET /backups/", "<ListBucketResult><IsTruncated>true</IsTruncated>" + token +
                            "<Contents><Key>a</Key></Contents></ListBucketResult>");
    auto client = S3Client::open("backups");
    const auto names = list_names(client.value(), {"backups", ""}, "");
    ASSERT_FALSE(names);
    EXPECT_THAT(names.error().message, HasSubstr("truncated"));
  }
}

}  // namespace
}  // namespace dkron::archive
