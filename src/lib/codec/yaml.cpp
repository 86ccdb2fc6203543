// YAML. The tree is built from yaml-cpp's events, because its own tree has no merge keys and no
// limit on what aliases expand to.
#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <istream>
#include <map>
#include <set>
#include <utility>

#include "lib/codec/formats.h"
#include "lib/codec/source_text.h"
#include "lib/codec/yaml_input.h"

namespace dkron::codec {
namespace {

// What anchors and aliases may copy: a fixed amount, and a share for each byte of the file.
constexpr std::size_t kAliasValues = 100'000;
constexpr std::size_t kAliasTextBytes = std::size_t{8} * 1024 * 1024;
constexpr std::size_t kAliasTextPerByte = 16;

// A value takes over a hundred bytes of memory, and as few as two of the file.
constexpr std::size_t kYamlValues = 30'000;
constexpr std::size_t kYamlBytesPerValue = 8;

struct Extent {
  std::size_t values = 0;
  std::size_t text_bytes = 0;
  std::size_t depth = 0;
};

void measure_node(const Node& node, std::size_t depth, Extent* extent) {
  ++extent->values;
  extent->text_bytes += node.key.size() + node.text.size();
  extent->depth = std::max(extent->depth, depth);
  for (const Node& child : node.children) measure_node(child, depth + 1, extent);
}

std::size_t offset_of(const YAML::Mark& mark) {
  return static_cast<std::size_t>(std::max(mark.pos, 0));
}

// yaml-cpp reads an unclosed string to the end of the file without an error.
bool is_unclosed_string(std::string_view text) {
  if (!text.starts_with('"') && !text.starts_with('\'')) return false;
  for (std::size_t at = 1; at < text.size(); ++at) {
    const bool is_escape = text[0] == '"' ? text[at] == '\\' : text.substr(at).starts_with("''");
    if (is_escape) {
      ++at;
    } else if (text[at] == text[0]) {
      return false;
    }
  }
  return true;
}

// A real comment has a blank after its '#', unlike "issue #12" or "post to #ops".
bool is_cut_by_comment(std::string_view source, std::string_view value) {
  if (value.find(' ') == value.npos || !source.starts_with(value)) return false;
  source.remove_prefix(value.size());
  return source.size() > 2 && source.starts_with(" #") &&
         static_cast<unsigned char>(source[2]) > ' ' && source[2] != '#';
}

// Stops the parser by throwing an Error, which read_yaml() catches.
class TreeBuilder final : public YAML::EventHandler {
 public:
  TreeBuilder(std::string_view text, YamlInput* input, Documents* documents)
      : text_(text), positions_(text), input_(input), documents_(documents) {}

  void OnDocumentStart(const YAML::Mark& mark) override {
    // At a stray token, yaml-cpp reports empty documents forever.
    if (std::exchange(document_offset_, mark.pos) == mark.pos)
      stop(position_of(mark), "unexpected text; if it is part of a value, put the value in quotes");
    anchors_.clear();
  }
  void OnDocumentEnd() override {
    if (unclosed_string_) stop(*unclosed_string_, "the closing quote of this string is missing");
  }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const TextPosition position = position_of(mark);
    if (anchor != YAML::NullAnchor) {
      documents_->warnings.add(position,
                               "this is a YAML anchor on an empty value; if the '&' is part of the "
                               "value, put the value in quotes");
    }
    add({ValueKind::Null, position}, anchor);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    const TextPosition position = position_of(mark);
    const std::string_view source = text_.substr(std::min(offset_of(mark), text_.size()));
    if (tag.starts_with('!') && source.starts_with('!')) {
      documents_->warnings.add(position,
                               "a YAML tag is ignored; if the '!' is part of the value, "
                               "put the value in quotes");
    }
    if (tag == "?" && is_cut_by_comment(source, value)) {
      documents_->warnings.add(position,
                               "a YAML comment starts at '#'; if it is part of the value, put the "
                               "value in quotes");
    }
    if (tag == "!" && is_unclosed_string(source)) unclosed_string_ = position;
    add({ValueKind::String, position, {}, value, {}, tag == "?"}, anchor);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const TextPosition position = position_of(mark);
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) stop(position, "this alias refers to a value that contains it");
    Node node = copy_within_limits(found->second, position);
    node.position = position;
    add(std::move(node), YAML::NullAnchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open(ValueKind::List, mark, anchor);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open(ValueKind::Map, mark, anchor);
  }
  void OnSequenceEnd() override { close(); }
  void OnMapEnd() override { close(); }

 private:
  struct Open {
    Node node;
    YAML::anchor_t anchor = YAML::NullAnchor;
    std::optional<Node> key{};   // Waits for its value.
    std::vector<Node> merged{};  // The entries that `<<` brings in.
  };

  [[noreturn]] static void stop(TextPosition position, std::string_view cause) {
    throw Error(invalid_at(position, cause).error());
  }
  // Every event with a mark comes through here.
  TextPosition position_of(const YAML::Mark& mark) {
    input_->on_parsed(offset_of(mark));
    return positions_.at(offset_of(mark));
  }

  void open(ValueKind kind, const YAML::Mark& mark, YAML::anchor_t anchor) {
    if (open_.size() == kDocumentDepthLimit)
      throw Error(nested_too_deeply(position_of(mark)).error());
    open_.push_back({{kind, position_of(mark)}, anchor});
  }

  void close() {
    Open done = std::move(open_.back());
    open_.pop_back();
    if (done.node.kind == ValueKind::Map) remove_duplicate_keys(&done.node, &documents_->warnings);
    if (!done.merged.empty()) {
      // A map's own keys take precedence, and then the earlier of the merged ones.
      std::set<std::string> keys;
      for (const Node& entry : done.node.children) keys.insert(entry.key);
      for (Node& entry : done.merged) {
        entry.is_merged = true;
        if (keys.insert(entry.key).second) done.node.children.push_back(std::move(entry));
      }
    }
    add(std::move(done.node), done.anchor);
  }

  void add(Node node, YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) anchors_[anchor] = copy_within_limits(node, node.position);
    if (open_.empty()) {
      if (node.kind != ValueKind::Null) {
        documents_->roots.push_back(std::move(node));
      } else if (documents_->roots.empty()) {
        documents_->starts_empty = true;
      }
      return;
    }
    Open& parent = open_.back();
    if (parent.node.kind == ValueKind::Map) {
      if (!parent.key) {
        parent.key = std::move(node);
        return;
      }
      node.key = std::move(parent.key->text);
      node.position = parent.key->position;
      parent.key.reset();
      if (node.key == "<<" && merge(&node, &parent.merged)) return;
    }
    count_value(node.position);
    parent.node.children.push_back(std::move(node));
  }

  void count_value(TextPosition position) {
    const std::size_t limit = kYamlValues + text_.size() / kYamlBytesPerValue;
    if (++values_ <= limit) return;
    throw Error{ErrorCode::TooLarge,
                fmt::format("{}: more than {} values, the limit for a YAML file of this size",
                            position.to_string(), limit)};
  }

  // False, and nothing is merged, unless the value is a map or a list of maps.
  static bool merge(Node* value, std::vector<Node>* entries) {
    const auto is_map = [](const Node& node) { return node.kind == ValueKind::Map; };
    if (is_map(*value)) {
      for (Node& entry : value->children) entries->push_back(std::move(entry));
      return true;
    }
    if (value->is_scalar() || !std::ranges::all_of(value->children, is_map)) return false;
    for (Node& map : value->children) merge(&map, entries);
    return true;
  }

  Node copy_within_limits(const Node& node, TextPosition position) {
    copied_.depth = 0;
    measure_node(node, open_.size(), &copied_);
    if (copied_.depth > kDocumentDepthLimit) throw Error(nested_too_deeply(position).error());
    const std::size_t values = kAliasValues + text_.size();
    const std::size_t text_bytes = kAliasTextBytes + kAliasTextPerByte * text_.size();
    if (copied_.values > values || copied_.text_bytes > text_bytes) {
      stop(position, fmt::format("aliases expand to more than {} values or {} bytes, the limit for "
                                 "a file of this size",
                                 values, text_bytes));
    }
    return node;
  }

  std::string_view text_;
  PositionFinder positions_;
  YamlInput* input_;
  Documents* documents_;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, Node> anchors_;
  Extent copied_;
  std::size_t values_ = 0;
  int document_offset_ = -1;
  std::optional<TextPosition> unclosed_string_;
};

std::string_view yaml_syntax_hint(std::string_view text, std::size_t offset) {
  if (text.find(":\xc2\xa0") < offset) return "replace the no-break space after a colon";
  const std::size_t start = text.substr(0, offset).rfind('\n') + 1;
  const std::string_view line = text.substr(start, text.find('\n', start) - start);
  if (line.substr(0, line.find_first_not_of(" \t")).find('\t') != line.npos)
    return "indent with spaces, not tabs";
  if (line.find('\\') != line.npos) return "put a value that has backslashes in single quotes";
  return "check the indentation, and quote a value that starts with one of {[*&!@%` or contains "
         "\": \"";
}

}  // namespace

Result<void> read_yaml(const std::string& text, Documents* documents) {
  try {
    YamlInput input(text);
    std::istream stream(&input);
    YAML::Parser parser(stream);
    TreeBuilder builder(text, &input, documents);
    while (parser.HandleNextDocument(builder)) {
    }
    return {};
  } catch (const Error& error) {
    return fail(error);
  } catch (const YAML::Exception& error) {
    const std::size_t offset = error.mark.is_null() ? text.size() : offset_of(error.mark);
    return invalid_at(position_in(text, offset), escape_control_characters(error.msg) + "; " +
                                                     std::string(yaml_syntax_hint(text, offset)));
  }
}

}  // namespace dkron::codec
