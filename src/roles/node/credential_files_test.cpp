#include "roles/node/credential_files.h"

#include <fcntl.h>
#include <gmock/gmock.h>

#include "extensions/executor/brokers.h"
#include "extensions/executor/builtin.h"
#include "extensions/executor/containers.h"
#include "lib/base/test_directory.h"
#include "lib/net/loop.h"

namespace dkron::node {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class CredentialFiles : public testing::Test {
 protected:
  CredentialFiles() {
    for (const char* name : {"etc", "data/raft", "team"}) fs::create_directories(root_ / name);
    for (const char* name :
         {"etc/key", "etc/ca", "data/raft/log", "team/key", "etc/dkron-processor-slack.yml"})
      EXPECT_TRUE(write_file(root_ / name, name));
  }
  std::string verdict(const std::vector<executor::NamedFile>& files) const {
    const auto checked = check_confined_files(
        {{key_, "TLS key"}, {root_ / "data", "data directory"}, {Path(), "secrets key"}}, files);
    return checked ? "allowed" : checked.error().message;
  }
  std::string verdict_on(const Path& path, bool is_mount = false) const {
    return verdict({{"file", path.string(), is_mount}});
  }

  dkron::testing_support::TemporaryDirectory directory_;
  const Path root_ = directory_.path();
  const Path key_ = root_ / "etc/key";
};

TEST_F(CredentialFiles, no_spelling_reaches_a_credential) {
  fs::create_symlink("../etc/key", root_ / "team/link");
  fs::create_symlink(root_ / "data/raft", root_ / "team/raft");
  fs::create_hard_link(key_, root_ / "team/hard");
  for (const Path& path :
       {key_, root_ / "team/link", root_ / "team/hard", root_ / "team/..//etc/./key",
        root_ / "team/raft/../../etc/key", fs::relative(key_), Path(" " + key_.string()),
        Path(key_.string() + '\0' + "x")})
    EXPECT_THAT(verdict_on(path), HasSubstr("\"file\" leads to the node's TLS key")) << path;
  EXPECT_THAT(verdict_on(root_ / "team/raft/log"), HasSubstr("data directory"));
  EXPECT_THAT(verdict_on(root_ / "etc/dkron-processor-slack.yml"), HasSubstr("processor"));
}

TEST_F(CredentialFiles, nothing_is_read_through_proc) {
  const UniqueFd own = open_file(root_ / "team/key", O_RDONLY).value();
  fs::create_symlink("/proc/self/fd/9999", root_ / "team/later");
  for (const Path& path :
       {Path("/proc/self/environ"), Path("/proc/self/root" + key_.string()),
        Path("/proc/self/fd/" + std::to_string(own.get())), root_ / "team/later"})
    EXPECT_THAT(verdict_on(path), HasSubstr("leads to /proc")) << path;
}

TEST_F(CredentialFiles, other_files_are_allowed) {
  fs::create_symlink("loop", root_ / "team/loop");
  for (const char* name : {"team/key", "etc/ca", "etc", "team/missing", "team/loop"})
    EXPECT_EQ(verdict_on(root_ / name), "allowed") << name;
  EXPECT_EQ(verdict_on(""), "allowed");
  EXPECT_EQ(verdict_on(root_ / "team", true), "allowed");
}

TEST_F(CredentialFiles, a_mount_may_not_contain_one) {
  for (const Path& path : {root_ / "etc", root_, Path("/")})
    EXPECT_THAT(verdict_on(path, true), HasSubstr("a directory that contains")) << path;
}

TEST_F(CredentialFiles, every_executor_declares_its_file_settings) {
  net::Loop loop;
  const std::string key = key_.string();
  const auto refuses = [this](const executor::Descriptor& descriptor,
                              const executor::Config& config) {
    return verdict(executor::named_files(descriptor, config)) != "allowed";
  };
  for (const auto& descriptor :
       {executor::http_descriptor(loop), executor::grpc_descriptor(loop),
        executor::kafka_descriptor(loop), executor::nats_descriptor(loop),
        executor::rabbitmq_descriptor(loop), executor::pubsub_descriptor(loop),
        executor::ecs_descriptor(loop), executor::kubernetes_descriptor(loop),
        executor::docker_descriptor(loop, false)}) {
    for (const executor::Setting& setting : descriptor.settings) {
      EXPECT_EQ(refuses(descriptor, {{std::string(setting.name), key}}),
                setting.label.ends_with(" file"))
          << descriptor.name << " " << setting.name;
    }
  }
  EXPECT_TRUE(
      refuses(executor::rabbitmq_descriptor(loop), {{"url", "amqps://host/?%6beyfile=" + key}}));
  EXPECT_TRUE(
      refuses(executor::docker_descriptor(loop, false), {{"volumes", "a:/a, " + key + ":/b:ro"}}));
  EXPECT_TRUE(refuses({.name = "plugin", .make = {}, .is_plugin = true}, {{"anything", key}}));
}

}  // namespace
}  // namespace dkron::node
