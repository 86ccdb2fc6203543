#include "domain/config/processor_files.h"

#include <gmock/gmock.h>

#include <cstdlib>

#include "lib/base/test_directory.h"

namespace dkron::config {
namespace {

class ProcessorFilesTest : public testing::Test {
 protected:
  ProcessorFile read(const std::string& name, const std::string& text, unsigned mode = 0600) {
    EXPECT_TRUE(write_file(directory_.path() / name, text, mode));
    return read_processor_files(directory_.path() / "dkron.yml", {}, {}, &warnings_).at("email");
  }
  testing_support::TemporaryDirectory directory_;
  std::vector<std::string> warnings_;
};

TEST_F(ProcessorFilesTest, ignores_the_case_of_names_and_resolves_variables) {
  ::setenv("PROCESSOR_FILES_TEST", "s3cret", 1);
  const ProcessorFile file = read("dkron-processor-email.yml",
                                  "\xEF\xBB\xBFOps:\r\n  Host: h\r\n  port: 587\r\n  from: a@b\r\n"
                                  "  subjectPrefix: '[x] '\r\n  password: ${PROCESSOR_FILES_TEST}",
                                  0644);
  EXPECT_EQ(file.entries.at("ops"), (ProcessorEntry{{"host", "h"},
                                                    {"port", "587"},
                                                    {"from", "a@b"},
                                                    {"subjectprefix", "[x] "},
                                                    {"password", "s3cret"}}));
  EXPECT_THAT(warnings_, testing::IsEmpty());
}

TEST_F(ProcessorFilesTest, a_mistake_costs_only_its_entry) {
  const ProcessorFile file = read("dkron-processor-email.yaml",
                                  "a: {host: h, from: a@b, pasword: p, password: p}\n"
                                  "b: {from: a@b}\nc: text\nd: {host: h, from: a@b, port: 0}\n"
                                  "e: {host: h, from: a@b, password: '${PROCESSOR_FILES_NONE}'}",
                                  0644);
  EXPECT_EQ(file.entries.size(), 1U);
  using testing::HasSubstr;
  EXPECT_THAT(warnings_, testing::ElementsAre(
                             HasSubstr("unknown key \"pasword\""), HasSubstr("host is missing"),
                             HasSubstr("must be a mapping"), HasSubstr("port must be"),
                             HasSubstr("is not set"), HasSubstr("read by every user")));
}

TEST_F(ProcessorFilesTest, an_unreadable_file_has_a_fault) {
  EXPECT_NE(read("dkron-processor-email.json", "{").fault, "");
  EXPECT_THAT(warnings_, testing::ElementsAre(testing::HasSubstr("cannot use its file")));
}

}  // namespace
}  // namespace dkron::config
