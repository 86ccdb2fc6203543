#include <algorithm>
#include <optional>
#include <utility>

#include "base/log.h"
#include "notify/template.h"

namespace dkron::notify {
namespace {

tl::unexpected<Error> cannot(std::string why) {
  return fail(ErrorCode::InvalidArgument, std::move(why));
}

// The methods of time.Duration; nullopt: there is none of that name.
Result<std::optional<Value>> call_method(Duration duration, const std::string& name,
                                         const std::vector<Value>& arguments) {
  const auto in = [duration](double unit) {
    return std::optional(Value(double(duration.count()) / unit));
  };
  if (name == "Round" || name == "Truncate") {
    const auto* number = arguments.size() == 1 ? arguments[0].as<std::int64_t>() : nullptr;
    if (number == nullptr) return cannot("wrong arguments for " + name + ": want nanoseconds");
    if (*number <= 0) return std::optional(Value(duration));
    const std::int64_t half = name == "Round" ? *number / 2 : 0;
    return std::optional(Value(Duration((duration.count() + half) / *number * *number)));
  }
  if (!arguments.empty()) return cannot("wrong number of args for " + name + ": want 0");
  if (name == "Hours") return in(3600e9);
  if (name == "Minutes") return in(60e9);
  if (name == "Seconds") return in(1e9);
  if (name == "Milliseconds")
    return std::optional(Value(std::int64_t{duration.count() / 1'000'000}));
  if (name == "Microseconds") return std::optional(Value(std::int64_t{duration.count() / 1'000}));
  if (name == "Nanoseconds") return std::optional(Value(std::int64_t{duration.count()}));
  if (name == "String") return std::optional(Value(format_duration(duration)));
  return std::optional<Value>();
}

bool compares_times(const std::string& name) {
  return name == "Sub" || name == "Before" || name == "After" || name == "Equal";
}

Result<std::optional<Value>> compare_time(Instant time, const std::string& name,
                                          const std::vector<Value>& arguments) {
  const Instant* other = arguments.size() == 1 ? arguments[0].as<Instant>() : nullptr;
  if (other == nullptr) return cannot("wrong arguments for " + name + ": want a time");
  if (name == "Sub") return std::optional(Value(time - *other));
  return std::optional(Value(name == "Before"  ? time < *other
                             : name == "After" ? time > *other
                                               : time == *other));
}

// The methods of time.Time; nullopt: there is none of that name.
Result<std::optional<Value>> call_method(Instant time, const std::string& name,
                                         const std::vector<Value>& arguments) {
  if (compares_times(name)) return compare_time(time, name, arguments);
  const auto number = [&time](std::string_view layout) {
    return std::optional(Value(std::int64_t{std::stoll(format_time(time, layout))}));
  };
  if (name == "Format") {
    const std::string* layout = arguments.size() == 1 ? arguments[0].as<std::string>() : nullptr;
    if (layout == nullptr) return cannot("wrong arguments for Format: want a layout");
    return std::optional(Value(format_time(time, *layout)));
  }
  if (!arguments.empty()) return cannot("wrong number of args for " + name + ": want 0");
  if (name == "Unix") return std::optional(Value(time.unix_seconds()));
  if (name == "UnixMilli")
    return std::optional(Value(time.unix_seconds() * 1000 + time.nanos() / 1'000'000));
  if (name == "UnixNano") return std::optional(Value(time.unix_nanos()));
  if (name == "Year") return number("2006");
  if (name == "Month") return std::optional(Value(format_time(time, "January")));
  if (name == "Day") return number("2");
  if (name == "Weekday") return std::optional(Value(format_time(time, "Monday")));
  if (name == "YearDay") return number("002");
  if (name == "Hour") return number("15");
  if (name == "Minute") return number("4");
  if (name == "Second") return number("5");
  if (name == "Nanosecond") return std::optional(Value(std::int64_t{time.nanos()}));
  if (name == "IsZero") return std::optional(Value(time.is_zero()));
  if (name == "String") return std::optional(Value(Value(time).print()));
  if (name == "UTC" || name == "Local") return std::optional(Value(time));
  return std::optional<Value>();
}

class Renderer {
 public:
  Renderer(const std::map<std::string, std::vector<Node>>& named, const Value& data)
      : named_(named) {
    variables_.emplace_back("", data);
  }

  Result<std::string> render(const Value& data) {
    auto flow = run(named_.at(""), data);
    if (!flow) return fail(flow.error());
    return std::move(output_);
  }

 private:
  enum class Flow { On, Break, Continue };

  // Variables live to the end of their block.
  struct Scope {
    explicit Scope(std::vector<std::pair<std::string, Value>>& all)
        : all_(all), size_(all.size()) {}
    ~Scope() { all_.resize(size_); }
    std::vector<std::pair<std::string, Value>>& all_;
    std::size_t size_;
  };

  Result<Flow> run(const std::vector<Node>& nodes, const Value& dot) {
    const Scope scope(variables_);
    for (const Node& node : nodes) {
      auto flow = run(node, dot);
      if (!flow || *flow != Flow::On) return flow;
      if (output_.size() > Template::kOutputLimitBytes) return cannot("the output is too long");
    }
    return Flow::On;
  }

  Result<Flow> run(const Node& node, const Value& dot) {
    switch (node.kind) {
      case Node::Kind::Text: output_ += node.text; return Flow::On;
      case Node::Kind::Break: return Flow::Break;
      case Node::Kind::Continue: return Flow::Continue;
      case Node::Kind::Template: return run_template(node, dot);
      default: break;
    }
    if (node.kind == Node::Kind::Action) {
      // `{{$x := 1}}` lives on behind its action.
      const auto value = evaluate(node.pipeline, dot, false);
      if (!value) return fail(value.error());
      if (node.pipeline.variables.empty()) output_ += value->print();
      return Flow::On;
    }
    const Scope scope(variables_);
    const auto value = evaluate(node.pipeline, dot, node.kind == Node::Kind::Range);
    if (!value) return fail(value.error());
    if (node.kind == Node::Kind::Range) return run_range(node, dot, *value);
    if (!value->is_true()) return run(node.otherwise, dot);
    return run(node.body, node.kind == Node::Kind::With ? *value : dot);
  }

  Result<Flow> run_template(const Node& node, const Value& dot) {
    const auto found = named_.find(node.text);
    if (found == named_.end()) return cannot("template \"" + node.text + "\" not defined");
    if (++depth_ > Template::kDepthLimit) return cannot("exceeded maximum template depth");
    Value data;
    if (!node.pipeline.commands.empty()) {
      auto value = evaluate(node.pipeline, dot, false);
      if (!value) return fail(value.error());
      data = std::move(*value);
    }
    auto outside = std::exchange(variables_, {{"", data}});
    auto flow = run(found->second, data);
    variables_ = std::move(outside);
    --depth_;
    return flow ? Result<Flow>(Flow::On) : flow;
  }

  Result<Flow> run_range(const Node& node, const Value& dot, const Value& value) {
    std::vector<std::pair<Value, Value>> entries;
    if (const auto* list = value.as<Value::ListPtr>()) {
      for (const Value& one : **list) entries.emplace_back(std::int64_t(entries.size()), one);
    } else if (const auto* object = value.as<Value::ObjectPtr>()) {
      for (const auto& [name, member] : (*object)->members) entries.emplace_back(name, member);
    } else if (!value.is_nil()) {
      return cannot("range can't iterate over " + value.print());
    }
    if (entries.empty()) return run(node.otherwise, dot);
    const auto& names = node.pipeline.variables;
    for (const auto& [key, entry] : entries) {
      const Scope scope(variables_);
      if (names.size() == 2) variables_.emplace_back(names[0], key);
      if (!names.empty()) variables_.emplace_back(names.back(), entry);
      auto flow = run(node.body, entry);
      if (!flow) return flow;
      if (*flow == Flow::Break) break;
    }
    return Flow::On;
  }

  Result<Value> evaluate(const Pipeline& pipeline, const Value& dot, bool is_range) {
    Value value;
    for (std::size_t i = 0; i < pipeline.commands.size(); ++i) {
      auto next = evaluate(pipeline.commands[i], dot, i == 0 ? nullptr : &value);
      if (!next) return next;
      value = std::move(*next);
    }
    if (is_range || pipeline.variables.empty()) return value;
    const std::string& name = pipeline.variables.back();
    if (pipeline.declares) {
      variables_.emplace_back(name, value);
      return value;
    }
    Value* variable = find_variable(name);
    if (variable == nullptr) return cannot("undefined variable: $" + name);
    *variable = value;
    return value;
  }

  // `final_value` comes from the command before the pipe, and is the last argument.
  Result<Value> evaluate(const std::vector<Operand>& command, const Value& dot,
                         const Value* final_value) {
    const Operand& first = command.front();
    if (first.name == "and" || first.name == "or") {
      if (first.kind == Operand::Kind::Function) return choose(command, dot, final_value);
    }
    std::vector<Value> arguments;
    for (std::size_t i = 1; i < command.size(); ++i) {
      auto argument = evaluate(command[i], dot, {});
      if (!argument) return argument;
      arguments.push_back(std::move(*argument));
    }
    if (final_value != nullptr) arguments.push_back(*final_value);
    return evaluate(first, dot, arguments);
  }

  // The first that decides; the others are not looked at.
  Result<Value> choose(const std::vector<Operand>& command, const Value& dot,
                       const Value* final_value) {
    const bool is_or = command.front().name == "or";
    Value value;
    for (std::size_t i = 1; i < command.size(); ++i) {
      auto next = evaluate(command[i], dot, {});
      if (!next || next->is_true() == is_or) return next;
      value = std::move(*next);
    }
    if (final_value != nullptr) value = *final_value;
    return value;
  }

  Result<Value> evaluate(const Operand& operand, const Value& dot,
                         const std::vector<Value>& arguments) {
    Value value;
    switch (operand.kind) {
      case Operand::Kind::Literal: value = operand.literal; break;
      case Operand::Kind::Dot: value = dot; break;
      case Operand::Kind::Variable: {
        const Value* variable = find_variable(operand.name);
        if (variable == nullptr) return cannot("undefined variable: $" + operand.name);
        value = *variable;
        break;
      }
      case Operand::Kind::Function: return call_function(operand.name, arguments);
      case Operand::Kind::Group: {
        auto group = evaluate(*operand.group, dot, false);
        if (!group) return group;
        value = std::move(*group);
        break;
      }
    }
    for (std::size_t i = 0; i < operand.fields.size(); ++i) {
      const bool is_last = i + 1 == operand.fields.size();
      auto member =
          get_member(value, operand.fields[i], is_last ? arguments : std::vector<Value>());
      if (!member) return member;
      value = std::move(*member);
    }
    if (!arguments.empty() && operand.fields.empty())
      return cannot("can't give argument to non-function");
    return value;
  }

  static Result<Value> get_member(const Value& value, const std::string& name,
                                  const std::vector<Value>& arguments) {
    const Instant* time = value.as<Instant>();
    const Duration* duration = value.as<Duration>();
    if (time != nullptr || duration != nullptr) {
      auto called = time != nullptr ? call_method(*time, name, arguments)
                                    : call_method(*duration, name, arguments);
      if (!called) return fail(called.error());
      if (*called) return std::move(**called);
    } else if (const auto* object = value.as<Value::ObjectPtr>()) {
      if (!arguments.empty())
        return cannot(name + " has arguments but cannot be invoked as function");
      const auto member = (*object)->members.find(name);
      if (member != (*object)->members.end()) return member->second;
      if (!(*object)->is_structure) return Value();
    }
    return cannot("can't evaluate field " + name);
  }

  Value* find_variable(const std::string& name) {
    const auto found =
        std::find_if(variables_.rbegin(), variables_.rend(),
                     [&name](const auto& variable) { return variable.first == name; });
    return found == variables_.rend() ? nullptr : &found->second;
  }

  const std::map<std::string, std::vector<Node>>& named_;
  std::vector<std::pair<std::string, Value>> variables_;  // Innermost last; "" is `$`.
  std::string output_;
  int depth_ = 0;
};

}  // namespace

Result<std::string> Template::render(const Value& data) const {
  return Renderer(named_, data).render(data);
}

std::string render_or_say_why(std::string_view text, const Value& data) {
  const auto parsed = Template::parse(text);
  if (!parsed) {
    log::error("notifier: error parsing template", {{"error", parsed.error()}});
    return "Failed to parse template: " + parsed.error().message;
  }
  auto rendered = parsed->render(data);
  if (rendered) return std::move(*rendered);
  log::error("notifier: error executing template", {{"error", rendered.error()}});
  return "Failed to execute template:" + rendered.error().message;
}

}  // namespace dkron::notify
