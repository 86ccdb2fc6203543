// The steps between fork and exec, some of which posix_spawn does not know.
#pragma once

#include <sys/resource.h>
#include <sys/types.h>

#include <array>
#include <atomic>
#include <optional>
#include <string>
#include <vector>

namespace dkron::process {

struct Identity {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups;
  std::string home{};
};

// Everything that the new process needs: until its exec it only makes system calls.
struct StartPlan {
  const char* path = nullptr;
  char* const* argv = nullptr;
  char* const* environment = nullptr;
  const char* directory = nullptr;  // Null: that of this process.
  const char* fallback_directory = nullptr;  // If the user cannot read `directory`. Null: none.
  std::array<int, 3> files{};       // For its descriptors 0 to 2.
  const Identity* identity = nullptr;
  const rlimit* open_files = nullptr;
  pid_t ends_with = 0;  // This process, if the child must not outlive the starting thread.
};

enum class StartStep { Create, SwitchUser, EnterDirectory, Execute };

struct StartFailure {
  StartStep step = StartStep::Create;
  int errno_value = 0;
};

// Memory that a new process shares with who starts it, until its program begins. For one start
// after the other.
class Handshake {
 public:
  struct Shared {
    std::atomic<pid_t> pid{0};  // 0: there is no process.
    std::atomic<bool> is_aborted{false};
    std::atomic<int> errno_value{0};  // Why it has no program.
    std::atomic<StartStep> step{StartStep::Create};  // The last one that it began.
  };

  Handshake();
  ~Handshake();
  Handshake(const Handshake&) = delete;
  Handshake& operator=(const Handshake&) = delete;
  Shared& shared() { return *shared_; }

  // Any thread. Kills the process that is being started; later starts fail with ECANCELED.
  void abort();

 private:
  Shared* shared_;
};

// Returns when the program has begun, or with what failed. The process leads a session, has default
// signal dispositions, an empty signal mask, and no descriptor but the three. It is somebody else
// before it enters the directory and before its environment has any effect.
std::optional<StartFailure> start_process(const StartPlan& plan, Handshake& handshake, pid_t* pid);

}  // namespace dkron::process
