#include "extensions/executor/shell/shell_words.h"

#include <algorithm>
#include <cctype>

#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

enum class Quote { None, Single, Double, Back, BackDouble, BackSingle, Dollar };

// Whether a shell would find another command in `rest`, which starts with an operator.
bool has_further_command(std::string_view rest) {
  char quote = 0;
  for (std::size_t i = 0; i < rest.size(); ++i) {
    const char c = rest[i];
    if (c == '\\' && quote != '\'') {
      ++i;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if ((c == '>' || c == '<') && rest.substr(i + 1).find_first_of("&|") == 0) {
      ++i;
    } else if (std::string_view(";&|\n").contains(c) && !rest.substr(i).starts_with("&>")) {
      return rest.find_first_not_of(";&| \t\r\n", i) != rest.npos;
    }
  }
  return false;
}

class Splitter {
 public:
  explicit Splitter(bool letters_only) : letters_only_(letters_only) {}

  Result<ShellWords> split(std::string_view line) {
    trailing_blanks_ = line.size() - (line.find_last_not_of(" \t\r\n") + 1);
    for (std::size_t i = 0; i < line.size() && !result_.was_cut; ++i) {
      if (is_escaped_) {
        is_escaped_ = false;
        note_escape(line[i]);
        add(unescaped(line[i]));
        continue;
      }
      if (line[i] == '\\' && !is_single_quoted()) {
        is_escaped_ = true;
        continue;
      }
      note_syntax(line.substr(i));
      if (!take(line[i])) return broken();
      if (result_.was_cut) result_.drops_command = has_further_command(line.substr(i));
    }
    if (is_escaped_ || quote_ != Quote::None) return broken();
    end_word();
    return std::move(result_);
  }

 private:
  static std::unexpected<Error> broken() {
    return fail(ErrorCode::InvalidArgument, "invalid command line string");
  }
  bool is_single_quoted() const { return quote_ == Quote::Single || quote_ == Quote::BackSingle; }

  char unescaped(char c) const {
    if (letters_only_) return c;
    return c == 'n' ? '\n' : c == 't' ? '\t' : c;
  }

  void note(char c) {
    if (result_.literal_syntax.find(c) == std::string::npos) result_.literal_syntax += c;
  }

  void note_escape(char c) {
    const bool is_as_in_shell = quote_ == Quote::Double
                                    ? std::string_view("$`\"\\").find(c) != std::string_view::npos
                                    : std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '\n';
    if (!is_as_in_shell) note('\\');
  }

  // `rest` starts with the next character, which is not escaped.
  void note_syntax(std::string_view rest) {
    if (quote_ != Quote::None && quote_ != Quote::Double) return;
    const char c = rest.front();
    if (std::isalnum(static_cast<unsigned char>(c)) != 0) return;
    const auto following = static_cast<unsigned char>(rest.size() > 1 ? rest[1] : ' ');
    const bool is_expansion =
        std::isalpha(following) != 0 || following == '_' || following == '{' || following == '(';
    if (c == '`' || (c == '$' && is_expansion)) note(quote_ == Quote::Double ? '"' : c);
    if (quote_ == Quote::Double) return;
    const std::string_view ahead = rest.substr(0, c == '{' ? 256 : 0);
    // Stopping at the next brace keeps the time linear.
    const std::string_view start = ahead.substr(0, ahead.find_first_of(" \t\n{}", 1));
    const bool is_in_path = word_.starts_with('/') || word_.starts_with("./");
    if (((c == '?' || c == '[') && is_in_path) ||
        (c == '{' && !word_.starts_with('-') && start.find(',') != start.npos &&
         start.find(':') == start.npos))
      note('*');
    if ((c == '*' && !word_.starts_with('-')) || ((c == '~' || c == '#') && !has_word_)) note(c);
    if (c == '\n' && (has_word_ || !result_.words.empty()) && rest.size() > trailing_blanks_)
      note(c);
    const std::size_t length = std::min(rest.find_first_not_of(";&|<>"), rest.size());
    if (length > 0 && go::trim_space(rest) != ";")
      result_.lossy_operator = rest.substr(0, std::min<std::size_t>(length, 3));
  }

  // False: the line is malformed.
  bool take(char c) {
    switch (quote_) {
      case Quote::None: return take_plain(c);
      case Quote::Single: return take_quoted(c, '\'', Quote::None);
      case Quote::Double: return take_quoted(c, '"', Quote::None);
      case Quote::BackSingle: return take_quoted(c, '\'', Quote::Back);
      case Quote::BackDouble: return take_quoted(c, '"', Quote::Back);
      case Quote::Back: return take_back_quoted(c);
      case Quote::Dollar: return take_substitution(c);
    }
    return false;
  }

  bool take_plain(char c) {
    switch (c) {
      case ' ':
      case '\t':
      case '\r':
      case '\n': end_word(); return true;
      case '\'': quote_ = Quote::Single; return true;
      case '"': quote_ = Quote::Double; return true;
      case '`':
        quote_ = Quote::Back;
        add(c);
        return true;
      case ')': return false;
      case '(':
        if (word_.empty() || word_.back() != '$') return false;
        quote_ = Quote::Dollar;
        add(c);
        return true;
      case ';':
      case '&':
      case '|':
      case '<':
      case '>': cut(c); return true;
      default: add(c); return true;
    }
  }

  bool take_quoted(char c, char end, Quote outside) {
    if (c == end) {
      quote_ = outside;
      has_word_ = true;  // Also '' and "".
    } else {
      add(c);
    }
    return true;
  }

  // Quotes are removed inside back-quotes, the back-quotes stay.
  bool take_back_quoted(char c) {
    if (c == '\'') {
      quote_ = Quote::BackSingle;
    } else if (c == '"') {
      quote_ = Quote::BackDouble;
    } else {
      if (c == '`') quote_ = Quote::None;
      add(c);
    }
    return true;
  }

  bool take_substitution(char c) {
    if (c == '(') return false;
    if (c == ')') quote_ = Quote::None;
    add(c);
    return true;
  }

  void add(char c) {
    word_ += c;
    has_word_ = true;
  }

  void end_word() {
    if (has_word_) result_.words.push_back(std::move(word_));
    word_.clear();
    has_word_ = false;
  }

  void cut(char c) {
    result_.was_cut = true;
    // The number of a descriptor, as in 2>file.
    if (c == '>' && !word_.empty() && word_[0] >= '0' && word_[0] <= '9') {
      word_.clear();
      has_word_ = false;
    }
  }

  bool letters_only_;
  ShellWords result_;
  std::string word_;
  std::size_t trailing_blanks_ = 0;
  bool has_word_ = false;
  bool is_escaped_ = false;
  Quote quote_ = Quote::None;
};

}  // namespace

Result<ShellWords> split_shell_words(std::string_view line, bool letters_only) {
  return Splitter(letters_only).split(line);
}

}  // namespace dkron::executor
