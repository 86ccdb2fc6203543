#include "tools/cli/conventions/operands.h"

#include <algorithm>
#include <cctype>
#include <span>

#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::cli {
namespace {

// In both tables, a row applies to the commands within its scope, and the first that fits wins.
struct NameRow {
  std::string_view scope;
  std::string_view word;
  std::optional<NameKind> kind;
  NameOperand::Use use = NameOperand::Use::Target;
};

constexpr NameRow kNameRows[] = {
    {"acl policy apply", "NAME", NameKind::Policy, NameOperand::Use::Free},
    {"acl policy apply", "--name", NameKind::Policy, NameOperand::Use::Free},
    {"acl policy", "NAME", NameKind::Policy, NameOperand::Use::Unnamed},
    {"acl policy", "--name", NameKind::Policy, NameOperand::Use::Unnamed},
    {"acl token", "--policy", NameKind::Policy},
    {"acl token", "ACCESSOR", NameKind::Token, NameOperand::Use::Unnamed},
    {"acl token", "--accessor", NameKind::Token, NameOperand::Use::Unnamed},
    {"audit", "--target", NameKind::Job, NameOperand::Use::Free},
    {"calendar set", "NAME", NameKind::Calendar, NameOperand::Use::Free},
    {"calendar", "NAME", NameKind::Calendar},
    {"catch-up", "NAME", NameKind::Job},
    {"context add", "NAME", NameKind::Context, NameOperand::Use::Free},
    {"context", "NAME", NameKind::Context},
    {"init", "--context", std::nullopt},
    {"job backfill", "--from-step", NameKind::Job, NameOperand::Use::Unnamed},
    {"job cancel", "--node", NameKind::Node, NameOperand::Use::Filter},
    {"job create", "NAME", std::nullopt},
    {"job list", "--pool", NameKind::Pool, NameOperand::Use::Filter},
    {"job", "NAME", NameKind::Job},
    {"join-token", "ID", NameKind::JoinToken},
    {"node", "NAME", NameKind::Node},
    {"notify add", "NAME", std::nullopt},
    {"notify list", "--job", NameKind::Job, NameOperand::Use::Filter},
    {"notify unsilence", "ID", NameKind::Silence},
    {"notify", "NAME", NameKind::Destination},
    {"notify", "--destination", NameKind::Destination},
    {"pipeline", "--from", NameKind::Job, NameOperand::Use::Unnamed},
    {"pipeline", "--pipeline", NameKind::Job},
    {"plugins", "NAME", NameKind::Plugin},
    {"pool apply", "NAME", NameKind::Pool, NameOperand::Use::Free},
    {"pool", "NAME", NameKind::Pool},
    {"raft", "--peer-id", NameKind::Peer},
    {"raft", "--to", NameKind::Peer},
    {"recover merge", "NAME", NameKind::Job, NameOperand::Use::Free},
    {"recover", "SERVER", NameKind::FencedServer},
    {"recover", "SERVER|REGION", NameKind::FencedServer},
    {"recover", "--server", NameKind::FencedServer},
    {"region", "NAME", NameKind::Region},
    {"runs", "JOB", NameKind::Job, NameOperand::Use::Filter},
    {"runs", "--node", NameKind::Node, NameOperand::Use::Filter},
    {"secret set", "NAME", NameKind::Secret, NameOperand::Use::Free},
    {"secret", "NAME", NameKind::Secret},
    {"simulate", "--ledger", NameKind::Job, NameOperand::Use::Free},
    {"simulate", "--node", NameKind::Node, NameOperand::Use::Free},
    {"simulate", "--pool", NameKind::Pool, NameOperand::Use::Free},
    {"snapshot calendar", "NAME", NameKind::SavedCalendar},
    {"snapshot", "NAME", NameKind::SavedJob},
    {"", "JOB", NameKind::Job},
    {"", "STEP", NameKind::Job},
    {"", "--context", NameKind::Context},
    {"", "--job", NameKind::Job},
    {"", "--node", NameKind::Node},
    {"", "--pool", NameKind::Pool}};

struct TimeRow {
  std::string_view scope;
  std::string_view word;
  char sign;  // Of an offset that has none.
};

constexpr TimeRow kTimeRows[] = {{"job backfill", "--from", '-'},
                                 {"job backfill", "--to", '-'},
                                 {"job hold", "--until", '+'},
                                 {"simulate", "--from", '+'},
                                 {"simulate", "--to", '+'},
                                 {"simulate", "--outage", '+'},
                                 {"", "--expires", '+'},
                                 {"", "--since", '-'},
                                 {"", "--until", '-'},
                                 {"", "--at", '-'},
                                 {"", "TIME", '-'}};

template <class Rows>
auto find_operand_row(const Rows& rows, const Found& found, std::string_view word) {
  const auto row = std::ranges::find_if(
      rows, [&](const auto& one) { return one.word == word && found.is_within(one.scope); });
  return row == std::end(rows) ? nullptr : row;
}

// Calls `visit` with the word and the value of each argument and flag.
template <class AnyFlags, class Visit>
void visit_operands(const Found& found, AnyFlags& flags, const Visit& visit) {
  for (std::size_t i = 0; i < flags.positional.size(); ++i)
    visit(argument_word(*found.command, i), flags.positional[i]);
  for (auto& [name, values] : flags.given) {
    for (auto& value : values) visit("--" + name, value);
  }
}

// A number without a unit may be a log index. A slash ends the time of TIME/DURATION.
bool is_unsigned_offset(std::string_view text) {
  text = text.substr(0, text.find('/'));
  return parse_duration(text) && std::isdigit(static_cast<unsigned char>(text.front())) != 0 &&
         !config::is_bare_number(text);
}

}  // namespace

Result<void> check_extra_operands(const Found& found, const config::Flags& flags) {
  const Command& command = *found.command;
  const std::string& usage = command.operands.usage;
  if (command.takes != Command::Arguments::Declared || usage.find("...") != usage.npos) return {};
  const std::size_t limit = split_nonempty(usage, ' ').size();
  if (flags.positional.size() <= limit) return {};
  if (command.operands.may_be_secret) return usage_error(command.operands.if_missing);
  return usage_error("unexpected argument " + go::quote(flags.positional[limit]) + ": `" +
                     found.path + "` takes " + (usage.empty() ? "no arguments" : "only " + usage) +
                     (command.argument_advice.empty() ? "" : ". " + command.argument_advice));
}

Result<void> check_required_operands(const Found& found, const config::Flags& flags) {
  const Operands& declared = found.command->operands;
  const std::vector<std::string>& given = flags.positional;
  if (!declared.if_empty.empty() && std::ranges::any_of(given, &std::string::empty))
    return usage_error(declared.if_empty);
  const auto is_set = [&](const std::string& flag) { return found.is_set(flags, flag); };
  if (declared.if_missing.empty() ||
      (given.empty() && std::ranges::any_of(declared.alternatives, is_set)))
    return {};
  const std::string before_bracket = declared.usage.substr(0, declared.usage.find('['));
  const std::size_t required = std::max<std::size_t>(split_nonempty(before_bracket, ' ').size(), 1);
  if (given.size() < required ||
      std::ranges::any_of(std::span(given).first(required), &std::string::empty))
    return usage_error(declared.if_missing);
  return {};
}

std::string argument_word(const Command& command, std::size_t position) {
  const std::vector<std::string> words = split_nonempty(command.operands.usage, ' ');
  if (words.empty() || (position >= words.size() && !words.back().contains("..."))) return "";
  std::string word = words[std::min(position, words.size() - 1)];
  std::erase_if(word, [](char c) { return c == '[' || c == ']' || c == '.'; });
  return word;
}

std::optional<NameOperand> find_name_operand(const Found& found, std::string_view word) {
  const NameRow* row = find_operand_row(kNameRows, found, word);
  if (row == nullptr || !row->kind) return std::nullopt;
  return NameOperand{*row->kind, row->use};
}

std::vector<GivenName> given_names(const Found& found, const config::Flags& flags) {
  std::vector<GivenName> names;
  visit_operands(found, flags, [&](const std::string& word, const std::string& value) {
    if (const auto operand = find_name_operand(found, word); operand && !value.empty())
      names.push_back({*operand, value});
  });
  return names;
}

bool is_time_operand(const Found& found, std::string_view word) {
  return find_operand_row(kTimeRows, found, word) != nullptr;
}

void sign_time_offsets(const Found& found, config::Flags* flags) {
  visit_operands(found, *flags, [&found](const std::string& word, std::string& value) {
    const TimeRow* row = find_operand_row(kTimeRows, found, word);
    if (row == nullptr) return;
    value = joined(split_at(value, ','), ",", [row](std::string_view item) {
      return std::string(is_unsigned_offset(item) ? 1 : 0, row->sign).append(item);
    });
  });
}

}  // namespace dkron::cli
