#include <algorithm>
#include <utility>

#include "extensions/notify/json_payload.h"
#include "extensions/notify/methods.h"
#include "extensions/notify/template.h"
#include "lib/base/log.h"

namespace dkron::notify {
namespace {

// The work of one rendering is counted in bytes that it copies or compares, plus a fixed amount for
// each step. That bounds its time and its memory, and gives the same result on every machine.
constexpr std::size_t kWorkLimitBytes = std::size_t{64} << 20;
constexpr std::size_t kStepBytes = 64;
// Of blocks and template calls together.
constexpr int kRunDepthLimit = 256;

std::unexpected<Error> too_long() {
  return invalid("the output exceeds the limit of 4 MiB");
}

std::unexpected<Error> too_much_work() {
  return invalid("the template exceeds the limit of a million steps or 64 MiB of values");
}

class Renderer {
 public:
  Renderer(const std::map<std::string, std::vector<Node>>& named, const Value& data)
      : named_(named) {
    variables_.emplace_back("", data);
  }

  Result<std::string> render(const Value& data, Escaping escaping) {
    auto flow = run(named_.at(""), data);
    if (!flow) return fail(flow.error());
    if (escaping == Escaping::Json) {
      if (auto json = escape_json_payload(output_, insertions_)) output_ = std::move(*json);
    }
    if (output_.size() > Template::kOutputLimitBytes) return too_long();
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

  // Counts one step. Returns false once the limit is exceeded.
  bool spend(std::size_t bytes) {
    work_bytes_ += kStepBytes + bytes;
    return work_bytes_ <= kWorkLimitBytes;
  }

  // An error ends the rendering, so it need not restore the depth.
  Result<Flow> run(const std::vector<Node>& nodes, const Value& dot) {
    if (++run_depth_ > kRunDepthLimit)
      return invalid("blocks and template calls are nested more than 256 deep");
    const Scope scope(variables_);
    Result<Flow> flow = Flow::On;
    for (const Node& node : nodes) {
      flow = run(node, dot);
      if (!flow || *flow != Flow::On) break;
      if (output_.size() > Template::kOutputLimitBytes) return too_long();
    }
    --run_depth_;
    return flow;
  }

  Result<Flow> run(const Node& node, const Value& dot) {
    if (!spend(node.text.size())) return too_much_work();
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
      if (!node.pipeline.variables.empty()) return Flow::On;
      const std::string text = value->print();
      insertions_.push_back(
          {output_.size(), text.size(), value->is_escaped, value->is_url_encoded, value->verbs});
      output_ += text;
      return Flow::On;
    }
    const Scope scope(variables_);
    const auto value = evaluate(node.pipeline, dot, node.kind == Node::Kind::Range);
    if (!value) return fail(value.error());
    if (node.kind == Node::Kind::Range) return run_range(node, dot, *value);
    if (!value->is_true()) return run_else(node, dot);
    return run(node.body, node.kind == Node::Kind::With ? *value : dot);
  }

  Result<Flow> run_else(const Node& node, const Value& dot) {
    for (const Node& branch : node.else_branches) {
      const auto value = evaluate(branch.pipeline, dot, false);
      if (!value) return fail(value.error());
      if (value->is_true()) return run(branch.body, branch.kind == Node::Kind::With ? *value : dot);
    }
    return run(node.otherwise, dot);
  }

  Result<Flow> run_template(const Node& node, const Value& dot) {
    const auto found = named_.find(node.text);
    if (found == named_.end()) return invalid("template \"" + node.text + "\" not defined");
    if (++depth_ > Template::kDepthLimit) return invalid("exceeded maximum template depth (64)");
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
    if (!spend(value.size_bytes())) return too_much_work();
    std::vector<std::pair<Value, Value>> entries;
    if (const auto* list = value.as<Value::ListPtr>()) {
      for (const Value& one : **list) entries.emplace_back(std::int64_t(entries.size()), one);
    } else if (const auto* object = value.as<Value::ObjectPtr>()) {
      for (const auto& [name, member] : (*object)->members) entries.emplace_back(name, member);
    } else if (!value.is_nil()) {
      return invalid("range can't iterate over " + value.print());
    }
    if (entries.empty()) return run_else(node, dot);
    const auto& names = node.pipeline.variables;
    for (const auto& [key, entry] : entries) {
      if (!spend(names.empty() ? 0 : names.front().size() + names.back().size()))
        return too_much_work();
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
    if (!spend(name.size())) return too_much_work();
    if (pipeline.declares) {
      variables_.emplace_back(name, value);
      return value;
    }
    Value* variable = find_variable(name);
    if (variable == nullptr) return invalid("undefined variable: $" + name);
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
        if (variable == nullptr) return invalid("undefined variable: $" + operand.name);
        value = *variable;
        break;
      }
      case Operand::Kind::Function: return call(operand.name, arguments);
      case Operand::Kind::Group: {
        auto group = evaluate(*operand.group, dot, false);
        if (!group) return group;
        value = std::move(*group);
        break;
      }
    }
    for (std::size_t i = 0; i < operand.fields.size(); ++i) {
      if (!spend(operand.fields[i].size())) return too_much_work();
      const bool is_last = i + 1 == operand.fields.size();
      auto member =
          get_member(value, operand.fields[i], is_last ? arguments : std::vector<Value>());
      if (!member) return member;
      value = std::move(*member);
    }
    if (!arguments.empty() && operand.fields.empty())
      return invalid("can't give argument to non-function");
    const auto* text = value.as<std::string>();  // Lists and objects are shared, not copied.
    if (!spend(text == nullptr ? 0 : text->size())) return too_much_work();
    return value;
  }

  Result<Value> call(const std::string& name, const std::vector<Value>& arguments) {
    std::size_t input_bytes = 0;
    for (const Value& argument : arguments) {
      input_bytes += argument.size_bytes();
      if (input_bytes > Template::kOutputLimitBytes)
        return invalid("the arguments of " + name + " exceed the limit of 4 MiB");
    }
    auto result = call_function(name, arguments);
    if (!result) return result;
    const std::size_t result_bytes = result->size_bytes();
    if (result_bytes > Template::kOutputLimitBytes) return too_long();
    const std::size_t verbs = result->verbs == nullptr ? 0 : result->verbs->size();
    if (!spend(input_bytes + result_bytes + verbs * kStepBytes)) return too_much_work();
    return result;
  }

  static Result<Value> get_member(const Value& value, const std::string& name,
                                  const std::vector<Value>& arguments) {
    if (const auto* object = value.as<Value::ObjectPtr>()) {
      if (!arguments.empty())
        return invalid(name + " has arguments but cannot be invoked as function");
      const auto member = (*object)->members.find(name);
      if (member != (*object)->members.end()) return member->second;
      if (!(*object)->is_structure) return Value();
    }
    return call_method(value, name, arguments);
  }

  Value* find_variable(const std::string& name) {
    work_bytes_ += variables_.size() * (name.size() + 1);  // The next step checks the limit.
    const auto found =
        std::find_if(variables_.rbegin(), variables_.rend(),
                     [&name](const auto& variable) { return variable.first == name; });
    return found == variables_.rend() ? nullptr : &found->second;
  }

  const std::map<std::string, std::vector<Node>>& named_;
  std::vector<std::pair<std::string, Value>> variables_;  // Innermost last; "" is `$`.
  std::string output_;
  std::vector<Insertion> insertions_;
  std::size_t work_bytes_ = 0;
  int depth_ = 0;  // Of template calls.
  int run_depth_ = 0;
};

}  // namespace

Result<std::string> Template::render(const Value& data, Escaping escaping) const {
  return Renderer(named_, data).render(data, escaping);
}

std::string render_or_say_why(std::string_view text, const Value& data, Escaping escaping) {
  const auto parsed = Template::parse(text);
  if (!parsed) {
    log::error("notifier: error parsing template", {{"error", parsed.error()}});
    return "Failed to parse template: " + parsed.error().message;
  }
  auto rendered = parsed->render(data, escaping);
  if (rendered) return std::move(*rendered);
  log::error("notifier: error executing template", {{"error", rendered.error()}});
  return "Failed to execute template:" + rendered.error().message;
}

}  // namespace dkron::notify
