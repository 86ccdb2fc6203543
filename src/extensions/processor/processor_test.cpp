#include "extensions/processor/processor.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstring>
#include <functional>
#include <future>
#include <semaphore>

#include "extensions/processor/syslog_message.h"
#include "lib/base/file.h"
#include "lib/base/test_directory.h"
#include "lib/base/text/saved_text.h"
#include "lib/codec/msgpack.h"

namespace dkron::processor {
namespace {

using dkron::testing_support::TemporaryDirectory;

model::Execution execution(std::string output = "out\n", bool success = true) {
  model::Execution e;
  e.job_name = "j";
  e.node_name = "n/1";
  e.started_at = Instant::from_unix(1'766'000'000, 5);
  e.finished_at = e.started_at + seconds(1);
  e.success = success;
  e.output = std::move(output);
  return e;
}

// Notes what it got.
class Recorder final : public Processor {
 public:
  Recorder(std::string name, std::vector<std::string>* seen)
      : name_(std::move(name)), seen_(*seen) {}
  std::string_view name() const override { return name_; }
  std::string destination(const Settings&) const override { return {}; }
  Result<std::string> process(const model::Execution& e, const Settings& settings) override {
    seen_.push_back(name_ + ":" + e.output);
    if (settings.contains("broken")) return fail(ErrorCode::Io, "broken");
    return "note of " + name_;
  }

 private:
  std::string name_;
  std::vector<std::string>& seen_;
};

class ProcessorsTest : public testing::Test {
 protected:
  ProcessorsTest() : processors_(make()) {}
  std::vector<std::unique_ptr<Processor>> make() {
    std::vector<std::unique_ptr<Processor>> all;
    for (const char* name : {"a", "b", "c"})
      all.push_back(std::make_unique<Recorder>(name, &seen_));
    return all;
  }
  std::string process(const std::map<std::string, Settings>& wanted, bool success = true) {
    std::promise<std::string> output;
    processors_.process(
        wanted, std::make_shared<const model::Execution>(execution("out", success)), lanes_,
        [this](const std::string& name, const Error& error) {
          failures_.push_back(name + ": " + error.message);
        },
        [&output](std::optional<std::string> note) { output.set_value(note.value_or("out")); });
    return output.get_future().get();
  }
  std::vector<std::string> seen_;
  std::vector<std::string> failures_;
  Processors processors_;
  net::Lanes lanes_{1};
};

TEST_F(ProcessorsTest, each_gets_the_output_and_the_last_note_is_recorded) {
  EXPECT_EQ(process({{"a", {}}, {"b", {{"forward", "true"}}}, {"c", {{"order", "1"}}}}),
            "note of a");
  EXPECT_EQ(seen_, (std::vector<std::string>{"c:out", "a:out", "b:out"}));
  EXPECT_EQ(process({{"b", {{"forward", "true"}}}}), "out");
  EXPECT_EQ(process({{"b", {{"forward", "yes please"}}}}), "note of b");
}

TEST_F(ProcessorsTest, one_that_fails_or_is_unknown_changes_nothing) {
  EXPECT_EQ(process({{"a", {{"broken", ""}}}, {"nonsense", {}}}),
            "out\ndkron: the processor \"nonsense\" is not available on the leader\n");
  EXPECT_EQ(failures_, (std::vector<std::string>{"a: broken", "nonsense: no such processor"}));
}

TEST_F(ProcessorsTest, only_says_for_which_results) {
  EXPECT_EQ(process({{"a", {{"only", "failure"}}}}), "out");
  EXPECT_EQ(process({{"a", {{"only", "failure"}}}}, false), "note of a");
  EXPECT_EQ(process({{"a", {{"only", "success"}}}}, false), "out");
}

// Whatever goes "nowhere" hangs until it is released.
class Sender final : public Processor {
 public:
  explicit Sender(std::shared_future<void> release) : release_(std::move(release)) {}
  std::string_view name() const override { return "sender"; }
  std::string destination(const Settings& settings) const override { return settings.at("to"); }
  Result<std::string> process(const model::Execution&, const Settings& settings) override {
    if (settings.at("to") == "nowhere") release_.wait();
    return "sent";
  }

 private:
  const std::shared_future<void> release_;
};

TEST(Processors, a_destination_that_hangs_holds_up_only_what_goes_to_it) {
  std::promise<void> release;
  std::vector<std::unique_ptr<Processor>> all;
  all.push_back(std::make_unique<Sender>(release.get_future().share()));
  const Processors processors(std::move(all));
  net::Lanes lanes(2);
  const auto send = [&](const char* to) {
    const auto output = std::make_shared<std::promise<std::string>>();
    processors.process(
        {{"sender", {{"to", to}}}}, std::make_shared<const model::Execution>(execution()), lanes,
        {}, [output](std::optional<std::string> note) { output->set_value(note.value_or("out")); });
    return output->get_future();
  };
  std::vector<std::future<std::string>> held_up;
  for (int i = 0; i < 10; ++i) held_up.push_back(send("nowhere"));
  EXPECT_EQ(send("here").get(), "sent");
  release.set_value();
  for (auto& output : held_up) EXPECT_EQ(output.get(), "sent");
}

// A destination that does what the test says.
class OneDestination : public testing::Test {
 protected:
  using Note = std::optional<std::string>;
  using Behaviour = std::function<Result<std::string>()>;

  class Sender final : public Processor {
   public:
    explicit Sender(OneDestination* test) : test_(*test) {}
    std::string_view name() const override { return "sender"; }
    std::string destination(const Settings&) const override { return {}; }
    Result<std::string> process(const model::Execution&, const Settings&) override {
      const Behaviour behaviour = test_.behaviour_;
      test_.begun_.release();
      return behaviour();
    }

   private:
    OneDestination& test_;
  };

  Processors make(Duration patience) {
    std::vector<std::unique_ptr<Processor>> all;
    all.push_back(std::make_unique<Sender>(this));
    return Processors(std::move(all), patience);
  }
  std::future<Note> send(const Processors& processors) {
    const auto answer = std::make_shared<std::promise<Note>>();
    processors.process(
        {{"sender", {}}}, std::make_shared<const model::Execution>(execution()), *lanes_,
        [](const std::string&, const Error&) {},
        [answer](Note note) { answer->set_value(std::move(note)); });
    return answer->get_future();
  }
  static Result<std::string> work() { return "sent"; }
  Behaviour hang() {
    return [released = released_] {
      released.wait();
      return work();
    };
  }

  Behaviour behaviour_ = work;  // Changed while nothing begins.
  std::counting_semaphore<> begun_{0};
  std::promise<void> release_;
  const std::shared_future<void> released_ = release_.get_future().share();
  std::unique_ptr<net::Lanes> lanes_ = std::make_unique<net::Lanes>(1);
};

TEST_F(OneDestination, that_failed_keeps_nobody_waiting_until_it_works_again) {
  const Processors processors = make(seconds(20));
  behaviour_ = [] { return fail(ErrorCode::Unavailable, "nobody is there"); };
  EXPECT_EQ(send(processors).get(), std::nullopt);
  begun_.acquire();
  behaviour_ = hang();
  auto answer = send(processors);
  begun_.acquire();
  EXPECT_EQ(answer.wait_for(seconds(20)), std::future_status::ready);
  release_.set_value();
  EXPECT_EQ(answer.get(), std::nullopt);
  // What hung has worked in the end, and its thread says so in a moment.
  while (send(processors).get() != "sent") begun_.acquire();
  lanes_.reset();
}

TEST_F(OneDestination, that_takes_too_long_keeps_nobody_else_waiting) {
  const Processors processors = make(Duration(0));
  behaviour_ = hang();
  auto first = send(processors);
  begun_.acquire();
  auto second = send(processors);
  EXPECT_EQ(second.wait_for(seconds(20)), std::future_status::ready);
  release_.set_value();
  EXPECT_EQ(second.get(), std::nullopt);
  EXPECT_EQ(first.get(), "sent");
  EXPECT_EQ(send(processors).get(), std::nullopt);
  lanes_.reset();
}

TEST(FilesProcessor, writes_a_file_for_each_attempt) {
  const TemporaryDirectory directory;
  const std::string log_dir = (directory.path() / "new" / "one").string();
  const auto processor = make_files_processor();
  const auto note = processor->process(execution(), {{"log_dir", log_dir}});
  ASSERT_TRUE(note) << note.error().message;
  EXPECT_EQ(*note, log_dir + "/1766000000000000005-n_1.log");
  EXPECT_EQ(read_file(*note, 100).value_or(""), "out\n");
  using std::filesystem::perms;
  for (const std::string& path : {log_dir, *note}) {
    const perms mode = std::filesystem::status(path).permissions();
    EXPECT_EQ(mode & (perms::others_all | perms::group_write), perms::none) << path;
  }
  ASSERT_TRUE(write_file_durably(directory.path() / "file", ""));
  EXPECT_FALSE(
      processor->process(execution(), {{"log_dir", (directory.path() / "file").string()}}));
}

class SyslogTest : public testing::Test {
 protected:
  SyslogTest() : fd_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string path = (directory_.path() / "log").string();
    std::memcpy(address.sun_path, path.data(), path.size());
    EXPECT_EQ(::bind(fd_.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    settings_["address"] = "unix://" + path;
  }
  std::string receive() {
    std::string message(20'000, '\0');
    const ssize_t size = ::recv(fd_.get(), message.data(), message.size(), MSG_DONTWAIT);
    message.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
    return message;
  }
  TemporaryDirectory directory_;
  UniqueFd fd_;
  Settings settings_;
  std::unique_ptr<Processor> processor_ = make_syslog_processor();
};

TEST_F(SyslogTest, sends_the_output_as_one_message) {
  EXPECT_EQ(processor_->process(execution("a\nb"), settings_).value_or(""), "Output in syslog");
  const std::string message = receive();
  EXPECT_TRUE(message.starts_with("<78>")) << message;
  EXPECT_NE(message.find(" [dkron]["), message.npos);
  EXPECT_TRUE(message.ends_with("]: a\nb\n")) << message;
  EXPECT_EQ(receive(), "");
}

TEST_F(SyslogTest, cuts_what_is_long_and_tells_lines_apart_when_asked) {
  ASSERT_TRUE(processor_->process(execution(std::string(10'000, 'x')), settings_));
  EXPECT_NE(receive().find("]: (1/2) xxx"), std::string::npos);
  EXPECT_NE(receive().find("]: (2/2) xxx"), std::string::npos);
  settings_["split"] = "lines";
  settings_["facility"] = "local0";
  settings_["severity_on_failure"] = "err";
  settings_["tag"] = "jobs";
  ASSERT_TRUE(processor_->process(execution("a\n\nb\n", false), settings_));
  EXPECT_TRUE(receive().starts_with("<131>"));
  EXPECT_TRUE(receive().ends_with("]: b\n"));
  EXPECT_EQ(receive(), "");
}

TEST_F(SyslogTest, a_tag_cannot_forge_a_message) {
  settings_["tag"] = "a\n<0>b: \x1b";
  ASSERT_TRUE(processor_->process(execution(), settings_));
  EXPECT_NE(receive().find(" a\\n<0>b__\\x1b["), std::string::npos);
}

TEST(SyslogMessages, fit_after_the_daemon_has_escaped_them_and_hold_whole_characters) {
  std::string output;
  for (int i = 0; i < 5000; ++i) output += "\xE2\x82\xAC\n";
  std::string joined;
  for (const std::string& message : syslog_messages("<78>h: ", output, false)) {
    EXPECT_LE(frame_by_newline(message).size(), kSyslogMessageBytes);
    EXPECT_FALSE(find_invalid_utf8(message));
    const std::size_t start = message.find(") ") + 2;
    joined += message.substr(start, message.size() - start - 1);
  }
  EXPECT_EQ(joined + "\n", output);
  EXPECT_EQ(frame_by_length("a\nb\n"), "4 a\nb\n");
  EXPECT_EQ(frame_by_newline("a\nb\n"), "a#012b\n");
}

TEST(Processors, warn_about_every_setting_that_has_no_effect) {
  std::vector<std::unique_ptr<Processor>> all;
  all.push_back(make_files_processor());
  all.push_back(make_syslog_processor());
  const Processors processors(std::move(all));
  using Texts = std::vector<std::string>;
  EXPECT_EQ(processors.warnings("file", {}),
            Texts{"unknown processor file is ignored (did you mean \"files\"?)"});
  EXPECT_EQ(processors.warnings("files", {{"logdir", "/x"}, {"forward", "yes"}}),
            (Texts{"processor files: `forward` must be true or false, not \"yes\"",
                   "processor files: unknown setting \"logdir\" is ignored (did you mean "
                   "\"log_dir\"?)"}));
  const Settings wrong = {
      {"address", "h:514"}, {"severity", "error"}, {"split", "line"}, {"tag", "a b"}};
  EXPECT_EQ(processors.warnings("syslog", wrong).size(), 4U);
  EXPECT_TRUE(processors.check("syslog", {{"address", "udp://h"}, {"order", "1"}}));
}

TEST_F(SyslogTest, without_a_daemon_it_fails) {
  EXPECT_FALSE(processor_->process(execution(), {{"address", "unix:///nowhere/log"}}));
  settings_["facility"] = "nonsense";
  EXPECT_FALSE(processor_->process(execution(), settings_));
}

TEST(FluentProcessor, sends_a_record_by_the_forward_protocol) {
  UniqueFd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  ASSERT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(listener.get(), 1), 0);
  ASSERT_EQ(::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  const auto processor =
      make_fluent_processor({{"FLUENTBIT_HOST", "127.0.0.1"},
                             {"FLUENTBIT_PORT", std::to_string(ntohs(address.sin_port))},
                             {"FLUENTBIT_TAG", "jobs"}});
  ASSERT_TRUE(processor->process(execution(std::string("\0\xff", 2)), {}));
  const UniqueFd connection(::accept(listener.get(), nullptr, nullptr));
  std::string bytes(1000, '\0');
  bytes.resize(static_cast<std::size_t>(::recv(connection.get(), bytes.data(), bytes.size(), 0)));
  codec::MsgpackReader reader(bytes);
  EXPECT_EQ(reader.list(), 4U);
  EXPECT_EQ(reader.raw(), "jobs");
  EXPECT_EQ(reader.signed_number(), 1'766'000'001);
  EXPECT_EQ(reader.map(), 3U);
  EXPECT_EQ(reader.raw(), "host");
  EXPECT_EQ(reader.raw(), "n/1");
  reader.skip();
  EXPECT_EQ(reader.raw(), "j");
  EXPECT_EQ(reader.raw(), "message");
  EXPECT_EQ(reader.raw(), std::string("\0\xff", 2));
  EXPECT_EQ(reader.map(), 0U);
  EXPECT_FALSE(reader.failed());
}

TEST(FluentProcessor, says_when_nobody_told_where_it_is) {
  EXPECT_FALSE(make_fluent_processor({})->process(execution(), {}));
}

}  // namespace
}  // namespace dkron::processor
