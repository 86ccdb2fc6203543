// Template: Go's text/template, as far as notifications need it (spec notifications 2).
//
// Parsed once, then rendered with any data; a value that threads may share. Nesting, output and
// work are limited, so no template can exhaust the stack, the memory or a thread's time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/notify/value.h"
#include "lib/base/error.h"

namespace dkron::notify {

struct Pipeline;

// One thing that a command is made of, with the names behind it: `$x.Name`, `(index .A 1).B`.
struct Operand {
  enum class Kind { Literal, Dot, Variable, Function, Group };
  Kind kind = Kind::Literal;
  Value literal;
  std::string name;  // Of the variable or function.
  std::shared_ptr<const Pipeline> group;
  std::vector<std::string> fields;
};

struct Pipeline {
  std::vector<std::string> variables;  // That take the result (the last one), two for `range`.
  bool declares = false;               // `:=`, not `=`.
  std::vector<std::vector<Operand>> commands;
};

struct Node {
  enum class Kind { Text, Action, If, With, Range, Template, Break, Continue };
  Kind kind = Kind::Text;
  std::string text;  // Or the template's name.
  Pipeline pipeline;
  std::vector<Node> body;
  std::vector<Node> else_branches;  // `else if` and `else with`: a list, so that it adds no depth.
  std::vector<Node> otherwise;
};

enum class Escaping {
  None,
  Json,  // If the output is JSON, values inside its strings are escaped (notify/json_payload.h).
};

class Template {
 public:
  static constexpr std::size_t kTextLimitBytes = std::size_t{1} << 20;
  // Also of each intermediate value. A job's whole output fits, however it is escaped.
  static constexpr std::size_t kOutputLimitBytes = std::size_t{4} << 20;
  // Of blocks, of parentheses, and of template calls.
  static constexpr int kDepthLimit = 64;

  static Result<Template> parse(std::string_view text);
  Result<std::string> render(const Value& data, Escaping escaping = Escaping::None) const;

 private:
  friend class TemplateParser;
  std::map<std::string, std::vector<Node>> named_;  // "" is the text itself.
};

// With the texts that Go's users see in place of a payload that failed.
std::string render_or_say_why(std::string_view text, const Value& data,
                              Escaping escaping = Escaping::None);

// The functions that templates can call, `and` and `or` aside.
Result<Value> call_function(std::string_view name, const std::vector<Value>& arguments);
bool is_function(std::string_view name);
// fmt.Sprintf; the first argument is the format.
Result<Value> print_formatted(const std::vector<Value>& arguments);

}  // namespace dkron::notify
