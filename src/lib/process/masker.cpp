#include "lib/process/masker.h"

#include <algorithm>
#include <set>

#include "lib/base/text/go_text.h"
#include "lib/process/escaped_forms.h"

namespace dkron::process {
namespace {

void add_escaped_forms(std::vector<std::string_view> texts, std::set<std::string>* patterns) {
  // A text counts even if it has no other form, because finding that out takes time.
  constexpr std::size_t kLeastCostPerByte = 4;
  std::ranges::stable_sort(texts, {}, &std::string_view::size);
  std::size_t used_bytes = 0;
  for (const std::string_view text : texts) {
    used_bytes += kLeastCostPerByte * text.size();
    if (used_bytes > kEscapedFormsLimitBytes) return;
    for (const std::string& form : escaped_forms(text)) {
      if (used_bytes > kEscapedFormsLimitBytes) return;
      if (form.size() >= kShortestMaskedBytes && patterns->insert(form).second)
        used_bytes += form.size();
    }
  }
}

}  // namespace

std::vector<std::string> mask_patterns(const std::vector<std::string>& values) {
  std::set<std::string> patterns;
  std::vector<std::string_view> texts;
  for (const std::string& value : values) {
    std::string_view rest = go::trim_space(value);
    if (rest.size() < kShortestMaskedBytes) continue;
    if (patterns.emplace(rest).second) texts.push_back(rest);
    const std::string quoted = go::quote(rest);
    patterns.insert(quoted.substr(1, quoted.size() - 2));
    while (!rest.empty()) {
      const std::size_t end = std::min(rest.find('\n'), rest.size() - 1) + 1;
      const std::string_view line = go::trim_space(rest.substr(0, end));
      if (line.size() >= kShortestMaskedLineBytes && patterns.emplace(line).second)
        texts.push_back(line);
      rest.remove_prefix(end);
    }
  }
  add_escaped_forms(std::move(texts), &patterns);
  return {patterns.begin(), patterns.end()};
}

Masker::Masker(const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns) add_pattern(pattern);
  link_fallbacks();
}

void Masker::add_pattern(std::string_view pattern) {
  State state = 0;
  for (const char byte : pattern) {
    State child = child_of(state, byte);
    if (child == 0) {
      child = static_cast<State>(nodes_.size());
      nodes_.push_back({0, nodes_[state].first_child, 0, nodes_[state].depth + 1, 0, byte});
      nodes_[state].first_child = child;
      if (state == 0) root_children_[static_cast<unsigned char>(byte)] = child;
    }
    state = child;
  }
  nodes_[state].match_bytes = nodes_[state].depth;
}

// Breadth first, because a node's fallback is nearer to the root than the node.
void Masker::link_fallbacks() {
  for (std::deque<State> queue{0}; !queue.empty(); queue.pop_front()) {
    const State parent = queue.front();
    for (State at = nodes_[parent].first_child; at != 0; at = nodes_[at].next_sibling) {
      Node& node = nodes_[at];
      if (parent != 0) node.fallback = next_state(nodes_[parent].fallback, node.byte);
      node.match_bytes = std::max(node.match_bytes, nodes_[node.fallback].match_bytes);
      queue.push_back(at);
    }
  }
}

Masker::State Masker::child_of(State state, char byte) const {
  if (state == 0) return root_children_[static_cast<unsigned char>(byte)];
  State child = nodes_[state].first_child;
  while (child != 0 && nodes_[child].byte != byte) child = nodes_[child].next_sibling;
  return child;
}

Masker::State Masker::next_state(State state, char byte) const {
  for (;; state = nodes_[state].fallback) {
    const State child = child_of(state, byte);
    if (child != 0 || state == 0) return child;
  }
}

std::string Masker::feed(std::string_view bytes) {
  std::uint64_t position = released_bytes_ + held_.size();
  for (const char byte : bytes) {
    state_ = next_state(state_, byte);
    ++position;
    if (const std::uint32_t size = nodes_[state_].match_bytes; size > 0)
      hide({position - size, position});
  }
  held_ += bytes;
  // A match that cannot grow needs no further byte.
  while (state_ != 0 && nodes_[state_].first_child == 0) state_ = nodes_[state_].fallback;
  return release(held_.size() - nodes_[state_].depth);
}

std::string Masker::finish() {
  state_ = 0;
  return release(held_.size());
}

void Masker::hide(Span span) {
  while (!hidden_.empty() && hidden_.back().end >= span.begin) {
    span.begin = std::min(span.begin, hidden_.back().begin);
    hidden_.pop_back();
  }
  hidden_.push_back(span);
}

std::string Masker::release(std::size_t size_bytes) {
  std::string output;
  const std::uint64_t end = released_bytes_ + size_bytes;
  for (std::uint64_t at = released_bytes_; at < end;) {
    const bool is_hidden = !hidden_.empty() && hidden_.front().begin <= at;
    std::uint64_t to = end;
    if (!hidden_.empty())
      to = std::min(to, is_hidden ? hidden_.front().end : hidden_.front().begin);
    if (!is_hidden) output.append(held_, at - released_bytes_, to - at);
    if (is_hidden && !ends_with_mask_) output += kMaskText;
    if (is_hidden && to == hidden_.front().end) hidden_.pop_front();
    ends_with_mask_ = is_hidden;
    at = to;
  }
  held_.erase(0, size_bytes);
  released_bytes_ = end;
  return output;
}

std::string mask_text(const std::vector<std::string>& patterns, std::string_view text) {
  // Most texts are short error messages, which need no automaton for a long value.
  std::vector<std::string> fitting;
  for (const std::string& pattern : patterns) {
    if (pattern.size() <= text.size()) fitting.push_back(pattern);
  }
  if (fitting.empty()) return std::string(text);
  Masker masker(fitting);
  std::string masked = masker.feed(text);
  return masked.append(masker.finish());
}

}  // namespace dkron::process
