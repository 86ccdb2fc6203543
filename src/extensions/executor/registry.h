// Registry: the executors of this node, by name.
//
// A Descriptor says everything about an executor that does not need a running instance: its
// settings, its capabilities and its checks. The instance is created when the first run needs it,
// so an unused executor costs no threads. Descriptors are added at startup and may then be read
// from any thread; get() belongs to the main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "extensions/executor/executor.h"

namespace dkron::executor {

// One key of a job's `executor_config`. Every value is a string; the type says what it holds.
struct Setting {
  enum class Type { Text, MultilineText, Boolean, Integer, Duration };

  // A form always shows required and common settings. The others are under "More settings".
  enum class Use { Required, Common, Rare };

  std::string_view name;
  std::string_view label;  // For forms.
  Type type = Type::Text;
  Use use = Use::Rare;
  std::string_view description;
  std::string_view default_value{};  // Empty: none.
  bool is_secret = false;
  // What other tools call it, separated by spaces. Only for "did you mean".
  std::string_view other_names{};

  // How the value names files of the node, which a confined job may not choose freely.
  enum class Files {
    None,
    Path,
    Mounts,    // A list of SOURCE:TARGET. A directory gives access to all that it contains.
    UrlQuery,  // A URL. The parameters whose names end in "file" are paths.
  };
  Files files = Files::None;
};

// The row of a setting whose value is the path of a file that the node reads.
inline Setting file_setting(std::string_view name, std::string_view label,
                            std::string_view description) {
  return {.name = name, .label = label, .description = description, .files = Setting::Files::Path};
}

std::string_view to_string(Setting::Type type);
std::string_view to_string(Setting::Use use);

struct Capabilities {
  // A run's environment variables reach the work, so they can carry the trace context.
  bool passes_environment = false;
  // A short output is returned in RunResult::output, and the spool file is created only on demand.
  bool returns_output = false;
};

// A part of a job's settings that its runs provably leave out.
struct Dropped {
  std::string setting;
  std::string text;  // What is lost, and how to fix it. It quotes nothing that may be a secret.
  bool is_command = false;  // The run then fails before it starts.
  friend bool operator==(const Dropped&, const Dropped&) = default;
};

struct Descriptor {
  template <class Input>
  using Check = std::function<Result<void>(const Input&)>;

  std::string name;
  std::function<std::unique_ptr<Executor>()> make;
  std::vector<Setting> settings{};
  Capabilities capabilities{};
  // The settings that may come from a secret, each with an example that takes its place in checks.
  // A setting that adopt() needs is not among them, because secrets are never journalled.
  Config secret_examples{};
  bool is_plugin = false;  // Other nodes have it only if they say so.
  // Set for a built-in executor that needs something of its machine. Nodes for which it is true at
  // startup report it like a plugin, and once any node does, runs go only to those.
  std::function<bool()> is_usable_here{};
  // Rewrites settings into the forms that Dkron 4 understands.
  std::function<void(Config*)> simplify = [](Config*) {};

  // True if the four checks below take time only in proportion to the size of the settings. They
  // may then run on the main loop; see is_quick_to_check().
  std::function<bool(const Config&)> has_linear_checks = [](const Config&) { return false; };
  // A job that fails this check is rejected.
  Check<Config> validate = [](const Config&) { return Result<void>(); };
  // A job that fails this check is saved with a warning: Dkron 4 accepts it, but every run fails.
  Check<Config> check_plan = [](const Config&) { return Result<void>(); };
  // A job is rejected if it adds one of these. Those that follow from `settings` are in dropped.h.
  std::function<std::vector<Dropped>(const Config&)> dropped = [](const Config&) {
    return std::vector<Dropped>();
  };
  // Values that a run would read in a surprising way, each with a suggestion. Warnings are logged,
  // so they must not quote anything that may be a secret.
  std::function<std::vector<std::string>(const Config&)> warnings = [](const Config&) {
    return std::vector<std::string>();
  };
  // Whether a run may be given these inputs in addition to the job's settings.
  Check<model::RunInputs> check_inputs = [](const model::RunInputs&) { return Result<void>(); };
};

class Registry {
 public:
  // The name must not be registered yet.
  void add(Descriptor descriptor);

  // Null when this node has no such executor.
  const Descriptor* find(std::string_view name) const;
  // Ordered by name.
  std::vector<const Descriptor*> descriptors() const;

  // The node setting executors-allow. It limits what runs here, not what jobs may name.
  void allow_only(std::vector<std::string> names) { allowed_ = std::move(names); }
  bool is_allowed(std::string_view name) const;

  // The instance, which lives as long as the registry. Null when this node has no such executor.
  Executor* get(std::string_view name);

 private:
  struct Entry {
    Descriptor descriptor;
    std::unique_ptr<Executor> instance;
  };
  std::map<std::string, Entry, std::less<>> entries_;
  std::optional<std::vector<std::string>> allowed_;  // Not set: all.
};

}  // namespace dkron::executor
