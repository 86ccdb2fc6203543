#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "lib/base/clock.h"
#include "lib/process/output_copier.h"
#include "lib/process/output_file.h"
#include "lib/process/process.h"
#include "lib/process/test_support.h"

namespace dkron::process {
namespace {

using testing_support::TemporaryDirectory;
using testing_support::the_reaper;
using testing_support::wait_for_end;

class ProcessTest : public testing::Test {
 protected:
  void run_until(const std::function<bool()>& done) { testing_support::run_until(loop_, done); }
  void wake() { loop_.stop(); }

  Command command(std::vector<std::string> argv) {
    Command c;
    c.argv = std::move(argv);
    c.environment = {"PATH=/usr/bin:/bin"};
    c.output_path = output_path();
    return c;
  }
  Path output_path() const { return directory_.path() / "output"; }
  std::string output() const { return testing_support::output_of(output_path()); }

  struct End {
    std::string error;  // Of the start.
    ExitStatus status;
  };
  // Runs one command to its end.
  End run(Command c) {
    End end;
    bool is_over = false;
    spawner_->spawn(std::move(c), {[&](Result<std::unique_ptr<Child>> started) {
                                     if (started) {
                                       child_ = std::move(*started);
                                       return;
                                     }
                                     end.error = started.error().message;
                                     is_over = true;
                                     wake();
                                   },
                                   [&](const Exit& exit) {
                                     end.status = exit.status;
                                     is_over = true;
                                     wake();
                                   }});
    run_until([&] { return is_over; });
    return end;
  }
  // Starts one command and returns when it runs.
  void start(Command c) {
    exited_ = false;
    spawner_->spawn(std::move(c), {[&](Result<std::unique_ptr<Child>> started) {
                                     child_ = std::move(*started);
                                     wake();
                                   },
                                   [&](const Exit& exit) {
                                     status_ = exit.status;
                                     exited_ = true;
                                     wake();
                                   }});
    run_until([&] { return child_ != nullptr; });
  }
  TemporaryDirectory directory_;
  net::Loop loop_;
  std::unique_ptr<Spawner> make_spawner() {
    return std::make_unique<Spawner>(loop_, the_reaper.connect().value(), [this] { lost_ = true; });
  }
  std::unique_ptr<Spawner> spawner_ = make_spawner();
  bool lost_ = false;
  std::unique_ptr<Child> child_;
  ExitStatus status_;
  bool exited_ = false;
};

TEST_F(ProcessTest, runs_a_program_to_its_end) {
  const End end = run(command({"echo", "hello world"}));
  EXPECT_EQ(end.error, "");
  EXPECT_TRUE(end.status.success());
  EXPECT_EQ(output(), "hello world\n");
}

TEST_F(ProcessTest, tells_the_exit_code_and_the_signal_in_gos_words) {
  EXPECT_EQ(describe(run(command({"sh", "-c", "exit 3"})).status), "exit status 3");
  EXPECT_EQ(describe(run(command({"sh", "-c", "kill -9 $$"})).status), "signal: killed");
  EXPECT_EQ(describe(run(command({"sh", "-c", "kill -15 $$"})).status), "signal: terminated");
  EXPECT_EQ(describe({0, 11, true}), "signal: segmentation fault (core dumped)");
  EXPECT_EQ(describe({0, 31, false}), "signal: signal 31");
  EXPECT_EQ(describe({0, 0, false}), "");
}

TEST_F(ProcessTest, reports_what_cannot_be_started) {
  EXPECT_EQ(run(command({"nope"})).error, "exec: \"nope\": executable file not found in $PATH");
  EXPECT_EQ(run(command({""})).error, "exec: no command");
  EXPECT_EQ(run(command({"/no/such/program"})).error,
            "fork/exec /no/such/program: no such file or directory");
  EXPECT_EQ(run(command({"true", std::string("a\0b", 3)})).error,
            "fork/exec " + *find_program("true") + ": invalid argument");
  EXPECT_EQ(run(command({"true", std::string(3'000'000, 'x')})).error,
            "fork/exec " + *find_program("true") + ": argument list too long");
  Command bad_environment = command({"true"});
  bad_environment.environment.push_back(std::string("A=\0", 3));
  EXPECT_EQ(run(std::move(bad_environment)).error, "exec: environment variable contains NUL");
}

TEST_F(ProcessTest, reports_an_output_file_that_cannot_be_written) {
  Command c = command({"true"});
  c.output_path = "/no/such/dir/output";
  EXPECT_EQ(run(std::move(c)).error.substr(0, 28), "cannot open the output file:");
}

TEST_F(ProcessTest, gives_environment_and_working_directory_and_nothing_else) {
  Command c = command({"sh", "-c", "pwd; env | sort"});
  c.environment = {"PATH=/usr/bin:/bin", "B=two words"};
  c.working_directory = "/usr";
  run(std::move(c));
  EXPECT_EQ(output(), "/usr\nB=two words\nPATH=/usr/bin:/bin\nPWD=/usr\n");
}

TEST_F(ProcessTest, passes_no_descriptor_but_the_three) {
  // Deliberately without close-on-exec, as a careless library would leave it.
  const int leaked = ::open("/dev/zero", O_RDONLY);
  run(command({"sh", "-c", "cd /proc/$$/fd && echo *"}));
  ::close(leaked);
  // The shell may hold one of its own above 9.
  EXPECT_EQ(output().substr(0, 5), "0 1 2");
  EXPECT_EQ(output().find(" " + std::to_string(leaked) + " "), std::string::npos);
}

TEST_F(ProcessTest, resets_signals_and_leads_its_own_session) {
  ::signal(SIGPIPE, SIG_IGN);
  run(command({"sh", "-c",
               "read -r a b c d pgrp session rest < /proc/$$/stat; "
               "test $pgrp = $$ && test $session = $$ && echo leads; "
               "grep -E 'Sig(Blk|Ign)' /proc/self/status"}));
  ::signal(SIGPIPE, SIG_DFL);
  const std::string text = output();
  EXPECT_EQ(text.substr(0, 31), "leads\nSigBlk:\t0000000000000000\n");
  // Above 31 are the C library's own ones.
  EXPECT_EQ(std::stoull(text.substr(text.find("SigIgn:") + 8), nullptr, 16) & 0x7fffffffU, 0U);
}

TEST_F(ProcessTest, gives_a_megabyte_of_input_then_end_of_file) {
  Command c = command({"wc", "-c"});
  c.input = std::string(1'000'000, 'x');
  run(std::move(c));
  EXPECT_EQ(output(), "1000000\n");
  EXPECT_TRUE(run(command({"cat"})).status.success());  // No input: the end of file at once.
}

TEST_F(ProcessTest, does_not_wait_for_a_reader_of_the_input) {
  Command c = command({"true"});
  c.input = std::string(1'000'000, 'x');
  EXPECT_TRUE(run(std::move(c)).status.success());
}

TEST_F(ProcessTest, appends_to_the_output_and_can_leave_out_stderr) {
  std::ofstream(output_path()) << "before\n";
  Command c = command({"sh", "-c", "echo out; echo err >&2"});
  c.discard_stderr = true;
  run(std::move(c));
  EXPECT_EQ(output(), "before\nout\n");
  run(command({"sh", "-c", "echo err >&2"}));
  EXPECT_EQ(output(), "before\nout\nerr\n");
}

TEST_F(ProcessTest, an_output_can_be_opened_again_by_its_name) {
  run(command({"sh", "-c", "echo 1; echo 2 > /dev/stderr; echo 3 > /dev/stdout; echo 4 >&2"}));
  EXPECT_EQ(output(), "1\n2\n3\n4\n");
}

TEST_F(ProcessTest, of_a_long_output_the_last_part_stays_where_it_was) {
  constexpr std::uint64_t kWritten = 100'000'000;
  run(command({"sh", "-c", "head -c 99999996 /dev/zero | tr '\\0' x; echo END"}));
  const std::string end = output().substr(kWritten - OutputFile::kKeptBytes);
  EXPECT_EQ(end, std::string(OutputFile::kKeptBytes - 4, 'x') + "END\n");
  struct stat status {};
  ASSERT_EQ(::stat(output_path().c_str(), &status), 0);
  EXPECT_EQ(static_cast<std::uint64_t>(status.st_size), kWritten);
  EXPECT_LE(static_cast<std::uint64_t>(status.st_blocks) * 512, OutputFile::kLimitBytes + 65'536);
}

TEST_F(ProcessTest, what_the_disk_does_not_take_is_dropped_and_the_output_is_marked) {
  run(command({"sh", "-c", "echo $PPID"}));
  EXPECT_FALSE(has_gap(output_path()));
  const pid_t reaper = std::stoi(output());
  // As on a full disk, writes fail from here on.
  rlimit before{};
  ASSERT_EQ(::prlimit(reaper, RLIMIT_FSIZE, nullptr, &before), 0);
  const rlimit tight{1'000'000, before.rlim_max};
  ASSERT_EQ(::prlimit(reaper, RLIMIT_FSIZE, &tight, nullptr), 0);
  const End end = run(command({"sh", "-c", "head -c 3000000 /dev/zero && echo done > /dev/null"}));
  EXPECT_TRUE(end.status.success());
  EXPECT_EQ(output().size(), 1'000'000U);
  EXPECT_TRUE(has_gap(output_path()));
  EXPECT_EQ(::prlimit(reaper, RLIMIT_FSIZE, &before, nullptr), 0);
}

TEST_F(ProcessTest, a_start_that_hangs_holds_up_neither_other_starts_nor_the_news_of_ends) {
  const Path fifo = directory_.path() / "go";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  start(command({"sh", "-c", "read -r code < " + fifo.string() + "; exit $code"}));
  const Path program = directory_.path() / "slow";
  std::ofstream(program) << "#!/bin/sh\nexit 5\n";
  ::chmod(program.c_str(), 0700);
  // The kernel has an exec wait until this lease is given back.
  const UniqueFd lease(::open(program.c_str(), O_RDONLY));
  ASSERT_EQ(::fcntl(lease.get(), F_SETSIG, SIGURG), 0);
  ASSERT_EQ(::fcntl(lease.get(), F_SETLEASE, F_WRLCK), 0);
  std::unique_ptr<Child> slow;
  std::optional<Exit> slow_end;
  Command c = command({program});
  c.output_path += "-slow";
  spawner_->spawn(std::move(c),
                  {[&](Result<std::unique_ptr<Child>> started) { slow = std::move(*started); },
                   [&](const Exit& exit) {
                     slow_end = exit;
                     wake();
                   }});
  std::ofstream(fifo) << "7\n";
  run_until([&] { return exited_; });
  EXPECT_EQ(status_.code, 7);
  EXPECT_TRUE(run(command({"true"})).status.success());
  EXPECT_EQ(slow, nullptr);
  ASSERT_EQ(::fcntl(lease.get(), F_SETLEASE, F_UNLCK), 0);
  run_until([&] { return slow_end.has_value(); });
  EXPECT_EQ(slow_end->status.code, 5);
}

TEST_F(ProcessTest, a_background_grandchild_does_not_delay_the_end) {
  const End end = run(command({"sh", "-c", "sleep 1000 & echo $!"}));
  EXPECT_TRUE(end.status.success());
  const pid_t grandchild = testing_support::number_in(output_path());
  EXPECT_TRUE(child_->signal_group(0));
  EXPECT_TRUE(child_->signal_group(SIGKILL));
  EXPECT_TRUE(wait_for_end(grandchild));
}

TEST_F(ProcessTest, signals_the_whole_group) {
  start(command({"sh", "-c", "sleep 1000 & sleep 1000"}));
  EXPECT_NE(child_->id().start_time_ticks, 0U);
  EXPECT_TRUE(child_->signal_group(SIGTERM));
  run_until([&] { return exited_; });
  EXPECT_EQ(describe(status_), "signal: terminated");
}

TEST_F(ProcessTest, knows_that_a_group_is_gone) {
  run(command({"true"}));
  EXPECT_TRUE(child_->signal_group(0));  // Its exit may be written down nowhere yet.
  child_->release();
  EXPECT_TRUE(wait_for_end(child_->id().pid));
  while (::kill(child_->id().pid, 0) == 0) {
  }
  EXPECT_FALSE(child_->signal_group(0));
  EXPECT_FALSE(child_->signal_group(SIGKILL));
}

TEST_F(ProcessTest, runs_two_hundred_at_once) {
  constexpr int kCount = 200;
  int ended = 0;
  std::vector<std::unique_ptr<Child>> children;
  for (int i = 0; i < kCount; ++i) {
    Command c = command({"sh", "-c", "exit 7"});
    c.output_path += std::to_string(i);
    spawner_->spawn(std::move(c), {[&](Result<std::unique_ptr<Child>> started) {
                                     ASSERT_TRUE(started);
                                     children.push_back(std::move(*started));
                                   },
                                   [&](const Exit& exit) {
                                     EXPECT_EQ(exit.status.code, 7);
                                     if (++ended == kCount) wake();
                                   }});
  }
  run_until([&] { return ended == kCount; });
}

TEST_F(ProcessTest, an_exit_outlives_the_spawner) {
  const Path fifo = directory_.path() / "go";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  start(command({"sh", "-c", "read -r code < " + fifo.string() + "; echo late; exit $code"}));
  const ProcessId id = child_->id();
  child_.reset();
  spawner_.reset();
  std::optional<std::optional<Exit>> end;
  auto adopted = adopt(loop_, id, output_path(), [&](std::optional<Exit> exit) {
    end = exit;
    wake();
  });
  ASSERT_NE(adopted, nullptr);
  std::ofstream(fifo) << "7\n";
  run_until([&] { return end.has_value(); });
  ASSERT_TRUE(*end);
  EXPECT_EQ(describe((*end)->status), "exit status 7");
  EXPECT_EQ(output(), "late\n");
  EXPECT_LT(system_clock().wall() - (*end)->at, seconds(30));
  EXPECT_FALSE(exited_);
  EXPECT_EQ(adopt(loop_, id, output_path(), {}), nullptr);  // Gone, and not without a trace.
  EXPECT_EQ(read_exit(output_path())->status.code, 7);
}

TEST_F(ProcessTest, an_exit_that_was_not_released_is_left_behind) {
  run(command({"sh", "-c", "exit 3"}));
  const pid_t pid = child_->id().pid;
  EXPECT_FALSE(read_exit(output_path()));
  spawner_.reset();
  while (::kill(pid, 0) == 0) {
  }
  EXPECT_EQ(read_exit(output_path())->status.code, 3);

  spawner_ = make_spawner();
  Command c = command({"true"});
  c.output_path += "2";
  run(c);
  child_.reset();          // Released.
  run(command({"true"}));  // Behind the release.
  EXPECT_FALSE(std::filesystem::exists(exit_path(c.output_path)));
}

TEST_F(ProcessTest, an_exit_is_not_left_behind_for_an_output_that_was_removed) {
  run(command({"true"}));
  const pid_t pid = child_->id().pid;
  std::filesystem::remove(output_path());
  spawner_.reset();
  while (::kill(pid, 0) == 0) {
  }
  EXPECT_FALSE(std::filesystem::exists(exit_path(output_path())));
}

TEST_F(ProcessTest, adopts_only_what_is_still_the_same) {
  EXPECT_EQ(adopt(loop_, {::getpid(), 1}, output_path(), {}), nullptr);
  EXPECT_EQ(adopt(loop_, {}, output_path(), {}), nullptr);
  std::ofstream(exit_path(output_path()));  // As a power cut may leave it.
  EXPECT_FALSE(read_exit(output_path()));
}

TEST_F(ProcessTest, the_reaper_keeps_the_guard_until_nothing_more_is_started) {
  const Path lock = directory_.path() / "LOCK";
  auto guard = lock_file(lock);
  spawner_ = std::make_unique<Spawner>(loop_, the_reaper.connect(guard->get()).value());
  run(command({"true"}));
  guard->reset();
  EXPECT_FALSE(lock_file(lock, Duration(0)));
  spawner_.reset();
  EXPECT_TRUE(lock_file(lock));
}

TEST_F(ProcessTest, knows_the_age_of_a_process) {
  start(command({"sleep", "1000"}));
  const Duration age = age_of(child_->id());
  EXPECT_LT(age, seconds(20));
  EXPECT_GT(age_of({1, 1}), age);
  child_->signal_group(SIGKILL);
}

TEST_F(ProcessTest, the_child_may_be_destroyed_in_its_own_callback) {
  bool ended = false;
  std::unique_ptr<Child> child;
  spawner_->spawn(command({"true"}),
                  {[&](Result<std::unique_ptr<Child>> started) { child = std::move(*started); },
                   [&](const Exit&) {
                     child.reset();
                     ended = true;
                     wake();
                   }});
  run_until([&] { return ended; });
}

TEST_F(ProcessTest, a_spawner_that_ends_calls_back_no_more) {
  auto counted = std::make_shared<int>(0);
  for (int i = 0; i < 50; ++i) {
    spawner_->spawn(command({"true"}), {[counted](Result<std::unique_ptr<Child>>) { ++*counted; },
                                        [counted](const Exit&) { ++*counted; }});
  }
  spawner_.reset();
  loop_.post([this] { wake(); });
  loop_.run();
  EXPECT_EQ(*counted, 0);
  EXPECT_EQ(counted.use_count(), 1);
}

TEST(FindProgram, follows_path) {
  TemporaryDirectory directory;
  const Path program = directory.path() / "tool";
  std::ofstream(program) << "#!/bin/sh\n";
  const std::string old_path = std::getenv("PATH");
  ::setenv("PATH", (directory.path().string() + ":/usr/bin").c_str(), 1);
  EXPECT_FALSE(find_program("tool"));  // Not executable.
  ::chmod(program.c_str(), 0700);
  EXPECT_EQ(*find_program("tool"), program.string());
  EXPECT_EQ(*find_program("./tool"), "./tool");
  EXPECT_FALSE(find_program("."));
  ::setenv("PATH", "", 1);
  EXPECT_FALSE(find_program("tool"));
  const Path before = std::filesystem::current_path();
  std::filesystem::current_path(directory.path());
  ::setenv("PATH", ":/nowhere", 1);
  EXPECT_EQ(find_program("tool").error().message,
            "exec: \"tool\": cannot run executable found relative to current directory");
  std::filesystem::current_path(before);
  ::setenv("PATH", old_path.c_str(), 1);
}

}  // namespace
}  // namespace dkron::process
