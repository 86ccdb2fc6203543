#include <algorithm>
#include <charconv>
#include <optional>

#include "extensions/notify/template.h"
#include "lib/base/text/numbers.h"

namespace dkron::notify {
namespace {

constexpr std::string_view kSpace = " \t\r\n";

struct Token {
  enum class Kind { End, Word, Field, Variable, Literal, Mark };
  Kind kind = Kind::End;
  std::string text;  // A field without its point; a mark as it stands.
  Value literal;
  bool is_joined = false;  // Nothing stands between it and the token before.
};

bool is_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

class Lexer {
 public:
  explicit Lexer(std::string_view text) : rest_(text) {}

  Result<std::vector<Token>> read() {
    std::vector<Token> tokens;
    while (true) {
      const std::size_t blank = std::min(rest_.find_first_not_of(kSpace), rest_.size());
      rest_.remove_prefix(blank);
      if (rest_.empty()) break;
      auto token = next();
      if (!token) return fail(token.error());
      token->is_joined = blank == 0 && !tokens.empty();
      tokens.push_back(std::move(*token));
    }
    tokens.emplace_back();
    return tokens;
  }

 private:
  std::string take_word() {
    std::size_t end = 0;
    while (end < rest_.size() && is_word(rest_[end])) ++end;
    std::string word(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return word;
  }

  Result<Token> next() {
    const char c = rest_[0];
    if (c == '"') return quoted();
    if (c == '`') return raw();
    const bool is_number = (c >= '0' && c <= '9') ||
                           (c == '-' && rest_.size() > 1 && rest_[1] >= '0' && rest_[1] <= '9');
    if (is_number) return number();
    if (c == '.' || c == '$') {
      rest_.remove_prefix(1);
      return Token{c == '.' ? Token::Kind::Field : Token::Kind::Variable, take_word(), {}, false};
    }
    if (is_word(c)) return Token{Token::Kind::Word, take_word(), {}, false};
    const std::size_t length = rest_.starts_with(":=") ? 2 : 1;
    if (length == 1 && std::string_view("|(),=").find(c) == std::string_view::npos)
      return fail(ErrorCode::InvalidArgument,
                  "unexpected \"" + std::string(1, c) + "\" in command");
    Token mark{Token::Kind::Mark, std::string(rest_.substr(0, length)), {}, false};
    rest_.remove_prefix(length);
    return mark;
  }

  Result<Token> number() {
    std::size_t end = 1;
    const auto is_exponent_sign = [this](std::size_t at) {
      return (rest_[at] == '+' || rest_[at] == '-') &&
             (rest_[at - 1] == 'e' || rest_[at - 1] == 'E');
    };
    while (end < rest_.size() &&
           (is_word(rest_[end]) || rest_[end] == '.' || is_exponent_sign(end)))
      ++end;
    std::string text(rest_.substr(0, end));
    std::erase(text, '_');
    rest_.remove_prefix(end);
    if (const auto whole = whole_number<std::int64_t>(text))
      return Token{Token::Kind::Literal, {}, Value(*whole), false};
    if (const auto real = whole_number<double>(text))
      return Token{Token::Kind::Literal, {}, Value(*real), false};
    return fail(ErrorCode::InvalidArgument, "bad number syntax: \"" + text + "\"");
  }

  Result<Token> raw() {
    const std::size_t end = rest_.find('`', 1);
    if (end == rest_.npos)
      return fail(ErrorCode::InvalidArgument, "unterminated raw quoted string");
    Token token{Token::Kind::Literal, {}, Value(rest_.substr(1, end - 1)), false};
    rest_.remove_prefix(end + 1);
    return token;
  }

  Result<Token> quoted() {
    std::string text;
    for (std::size_t i = 1; i < rest_.size(); ++i) {
      if (rest_[i] == '"') {
        rest_.remove_prefix(i + 1);
        return Token{Token::Kind::Literal, {}, Value(std::move(text)), false};
      }
      if (rest_[i] != '\\') {
        text += rest_[i];
        continue;
      }
      if (++i == rest_.size()) break;
      static constexpr std::string_view kNames = "abfnrtv\\\"'";
      static constexpr std::string_view kMeant = "\a\b\f\n\r\t\v\\\"'";
      if (const std::size_t at = kNames.find(rest_[i]); at != kNames.npos) {
        text += kMeant[at];
        continue;
      }
      const std::size_t digits = rest_[i] == 'x'   ? 2
                                 : rest_[i] == 'u' ? 4
                                 : rest_[i] == 'U' ? 8
                                                   : 0;
      std::uint32_t code = 0;
      const std::string_view hex = rest_.substr(i + 1, digits);
      const auto read = std::from_chars(hex.data(), hex.data() + hex.size(), code, 16);
      if (digits == 0 || hex.size() != digits || read.ptr != hex.data() + digits)
        return fail(ErrorCode::InvalidArgument, "invalid syntax in a quoted string");
      if (digits == 2) {
        text += static_cast<char>(code);
      } else {
        text += utf8(code);
      }
      i += digits;
    }
    return fail(ErrorCode::InvalidArgument, "unterminated quoted string");
  }

  std::string_view rest_;
};

}  // namespace

class TemplateParser {
 public:
  explicit TemplateParser(std::string_view text) : text_(text) {}

  Result<Template> parse() {
    std::vector<Node> nodes;
    auto end = parse_nodes(&nodes);
    if (!end) return fail(end.error());
    if (!end->empty()) return error("unexpected {{" + *end + "}}");
    template_.named_[""] = std::move(nodes);
    return std::move(template_);
  }

 private:
  std::unexpected<Error> error(const std::string& what) const {
    const auto line = 1 + std::count(text_.begin(), text_.begin() + std::ptrdiff_t(begin_), '\n');
    return fail(ErrorCode::InvalidArgument,
                "template: notification:" + std::to_string(line) + ": " + what);
  }

  // Reads up to an action that it does not know how to go on with ("end", "else ..."), and answers
  // that one's text; "" at the end of the text.
  Result<std::string> parse_nodes(std::vector<Node>* nodes) {
    if (++depth_ > Template::kDepthLimit) return error("blocks are nested more than 64 deep");
    while (true) {
      const std::size_t begin = std::min(text_.find("{{", position_), text_.size());
      std::string plain(text_.substr(position_, begin - position_));
      if (std::exchange(trims_, false)) plain.erase(0, plain.find_first_not_of(kSpace));
      begin_ = begin;
      if (begin == text_.size()) {
        add_text(nodes, std::move(plain));
        position_ = begin;
        --depth_;
        return std::string();
      }
      auto action = take_action(begin, &plain);
      if (!action) return fail(action.error());
      add_text(nodes, std::move(plain));
      if (action->starts_with("/*")) continue;
      auto tokens = Lexer(*action).read();
      if (!tokens) return error(tokens.error().message);
      tokens_ = std::move(*tokens);
      at_ = 0;
      const std::string word = peek().kind == Token::Kind::Word ? peek().text : "";
      if (word == "end" || word == "else") {
        --depth_;
        return action;
      }
      if (auto parsed = parse_action(word, nodes); !parsed) return fail(parsed.error());
    }
  }

  static void add_text(std::vector<Node>* nodes, std::string text) {
    if (!text.empty()) nodes->push_back({Node::Kind::Text, std::move(text), {}, {}, {}, {}});
  }

  // What stands between the braces, without trim markers, which act on the texts beside it.
  Result<std::string> take_action(std::size_t begin, std::string* before) {
    const std::size_t end = find_end(begin + 2);
    if (end == text_.npos) return error("unclosed action");
    std::string_view action = text_.substr(begin + 2, end - begin - 2);
    position_ = end + 2;
    if (action.size() > 1 && action[0] == '-' && kSpace.find(action[1]) != kSpace.npos) {
      before->erase(before->find_last_not_of(kSpace) + 1);
      action.remove_prefix(1);
    }
    if (action.size() > 1 && action.back() == '-' &&
        kSpace.find(action[action.size() - 2]) != kSpace.npos) {
      trims_ = true;
      action.remove_suffix(1);
    }
    const std::size_t first = std::min(action.find_first_not_of(kSpace), action.size());
    const std::size_t last = action.find_last_not_of(kSpace);
    return std::string(first == action.size() ? "" : action.substr(first, last - first + 1));
  }

  // Braces in strings do not count.
  std::size_t find_end(std::size_t from) const {
    char quote = 0;
    for (std::size_t i = from; i + 1 < text_.size(); ++i) {
      if (quote != 0) {
        if (text_[i] == '\\' && quote == '"')
          ++i;
        else if (text_[i] == quote)
          quote = 0;
      } else if (text_[i] == '"' || text_[i] == '`') {
        quote = text_[i];
      } else if (text_.substr(i, 2) == "}}") {
        return i;
      }
    }
    return text_.npos;
  }

  const Token& peek(std::size_t ahead = 0) const {
    return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
  }
  bool take_mark(std::string_view mark) {
    if (peek().kind != Token::Kind::Mark || peek().text != mark) return false;
    ++at_;
    return true;
  }

  Result<void> parse_action(const std::string& word, std::vector<Node>* nodes) {
    if (word == "if" || word == "with" || word == "range") {
      ++at_;
      return parse_block(word, nodes);
    }
    if (word == "define" || word == "block") return parse_named(word == "block", nodes);
    if (word == "break" || word == "continue") {
      nodes->push_back(
          {word == "break" ? Node::Kind::Break : Node::Kind::Continue, {}, {}, {}, {}, {}});
      return {};
    }
    Node node;
    node.kind = Node::Kind::Action;
    if (word == "template") {
      ++at_;
      node.kind = Node::Kind::Template;
      const std::string* name = peek().literal.as<std::string>();
      if (name == nullptr) return error("missing template name");
      node.text = *name;
      ++at_;
      if (peek().kind == Token::Kind::End) {
        nodes->push_back(std::move(node));
        return {};
      }
    }
    if (auto read = parse_pipeline(&node.pipeline); !read) return read;
    nodes->push_back(std::move(node));
    return {};
  }

  // A condition and its body. Returns the action that ends it, as parse_nodes() does.
  Result<std::string> parse_branch(const std::string& word, Node* node) {
    node->kind = word == "if"     ? Node::Kind::If
                 : word == "with" ? Node::Kind::With
                                  : Node::Kind::Range;
    if (auto read = parse_pipeline(&node->pipeline); !read) return fail(read.error());
    return parse_nodes(&node->body);
  }

  Result<void> parse_block(const std::string& word, std::vector<Node>* nodes) {
    Node node;
    auto end = parse_branch(word, &node);
    while (end && end->starts_with("else") && *end != "else") {
      const std::string next = peek(1).text;
      if (next != "if" && next != "with") return error("unexpected {{" + *end + "}}");
      at_ = 2;
      end = parse_branch(next, &node.else_branches.emplace_back());
    }
    if (end && *end == "else") end = parse_nodes(&node.otherwise);
    if (!end) return fail(end.error());
    if (*end != "end")
      return error(end->empty() ? "unexpected EOF" : "unexpected {{" + *end + "}}");
    nodes->push_back(std::move(node));
    return {};
  }

  Result<void> parse_named(bool is_shown, std::vector<Node>* nodes) {
    ++at_;
    const std::string* name = peek().literal.as<std::string>();
    if (name == nullptr || name->empty()) return error("missing template name");
    Node call;
    call.kind = Node::Kind::Template;
    call.text = *name;
    ++at_;
    if (is_shown) {
      if (auto read = parse_pipeline(&call.pipeline); !read) return read;
    }
    std::vector<Node> body;
    auto end = parse_nodes(&body);
    if (!end) return fail(end.error());
    if (*end != "end") return error("unexpected EOF");
    template_.named_[call.text] = std::move(body);
    if (is_shown) nodes->push_back(std::move(call));
    return {};
  }

  Result<void> parse_pipeline(Pipeline* pipeline) {
    parse_variables(pipeline);
    do {
      std::vector<Operand> command;
      while (true) {
        auto operand = parse_operand();
        if (!operand) return fail(operand.error());
        if (!*operand) break;
        command.push_back(std::move(**operand));
      }
      if (command.empty()) return error("missing value for command");
      pipeline->commands.push_back(std::move(command));
    } while (take_mark("|"));
    const bool is_over = peek().kind == Token::Kind::End;
    if (!is_over && groups_ == 0) return error("unexpected \"" + peek().text + "\" in command");
    return {};
  }

  // `$x :=`, `$x =`, `$i, $x :=`.
  void parse_variables(Pipeline* pipeline) {
    const auto is_mark = [this](std::size_t ahead, std::string_view mark) {
      return peek(ahead).kind == Token::Kind::Mark && peek(ahead).text == mark;
    };
    if (peek().kind != Token::Kind::Variable) return;
    const std::size_t count = is_mark(1, ",") && peek(2).kind == Token::Kind::Variable ? 2 : 1;
    const std::size_t mark = count * 2 - 1;
    if (!is_mark(mark, ":=") && !is_mark(mark, "=")) return;
    pipeline->declares = is_mark(mark, ":=");
    for (std::size_t i = 0; i < count; ++i) pipeline->variables.push_back(peek(i * 2).text);
    at_ += mark + 1;
  }

  // Nullopt where the command ends.
  Result<std::optional<Operand>> parse_operand() {
    Operand operand;
    const Token& token = peek();
    switch (token.kind) {
      case Token::Kind::End: return std::nullopt;
      case Token::Kind::Literal:
        operand.literal = token.literal;
        operand.literal.is_escaped = true;
        break;
      case Token::Kind::Variable:
        operand.kind = Operand::Kind::Variable;
        operand.name = token.text;
        break;
      case Token::Kind::Field:
        operand.kind = Operand::Kind::Dot;
        if (!token.text.empty()) operand.fields.push_back(token.text);
        break;
      case Token::Kind::Word: {
        if (token.text == "true" || token.text == "false") {
          operand.literal = Value(token.text == "true");
        } else if (token.text != "nil") {
          if (!is_function(token.text)) return error("function \"" + token.text + "\" not defined");
          operand.kind = Operand::Kind::Function;
          operand.name = token.text;
        }
        break;
      }
      case Token::Kind::Mark: {
        if (!take_mark("(")) return std::nullopt;
        auto group = std::make_shared<Pipeline>();
        ++groups_;
        if (groups_ > Template::kDepthLimit)
          return error("parentheses are nested more than 64 deep");
        if (auto read = parse_pipeline(group.get()); !read) return fail(read.error());
        --groups_;
        if (peek().kind != Token::Kind::Mark || peek().text != ")")
          return error("unclosed left paren");
        operand.kind = Operand::Kind::Group;
        operand.group = std::move(group);
        break;
      }
    }
    ++at_;
    while (peek().kind == Token::Kind::Field && peek().is_joined && !peek().text.empty()) {
      operand.fields.push_back(peek().text);
      ++at_;
    }
    return operand;
  }

  std::string_view text_;
  std::size_t position_ = 0;
  std::size_t begin_ = 0;  // Of the action that is read.
  bool trims_ = false;     // The text behind it.
  int depth_ = 0;
  int groups_ = 0;
  std::vector<Token> tokens_;  // Of the action.
  std::size_t at_ = 0;
  Template template_;
};

Result<Template> Template::parse(std::string_view text) {
  if (text.size() > kTextLimitBytes)
    return invalid("template: the text exceeds the limit of 1 MiB");
  return TemplateParser(text).parse();
}

}  // namespace dkron::notify
