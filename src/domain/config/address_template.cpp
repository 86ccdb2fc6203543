#include "domain/config/address_template.h"

#include <net/if.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::config {
namespace {

using Interfaces = std::vector<InterfaceAddress>;
constexpr std::int64_t kMostAdded = std::int64_t{1} << 32;

using Words = std::vector<std::string>;  // A function's name and its arguments.

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (const auto part : split_at(text, separator)) parts.emplace_back(go::trim_space(part));
  return parts;
}

// The stages between the bars. Texts stand in double quotes with escapes, or in backquotes.
Result<std::vector<Words>> read_stages(std::string_view text) {
  std::vector<Words> stages(1);
  for (std::size_t i = 0; i < text.size();) {
    const char c = text[i];
    if (c == '|') stages.emplace_back();
    if (c == '|' || c == ' ' || c == '\t') {
      ++i;
      continue;
    }
    std::string word;
    const char end = c == '"' || c == '`' ? c : '\0';
    if (end != '\0') ++i;
    while (i < text.size() && (end != '\0' ? text[i] != end : text.find_first_of(" \t|", i) != i)) {
      if (end == '"' && text[i] == '\\' && i + 1 < text.size()) ++i;
      word += text[i++];
    }
    if (end != '\0' && i++ == text.size()) return invalid("unterminated quoted string");
    stages.back().push_back(std::move(word));
  }
  const bool has_gap = std::any_of(stages.begin(), stages.end(), [](auto& s) { return s.empty(); });
  if (has_gap) return invalid("missing value for command");
  return stages;
}

// ---- Choosing

bool has_flags(const InterfaceAddress& address, std::string_view wanted) {
  const auto has = [&address](const std::string& flag) {
    const std::pair<std::string_view, unsigned> flags[] = {{"up", IFF_UP},
                                                           {"broadcast", IFF_BROADCAST},
                                                           {"loopback", IFF_LOOPBACK},
                                                           {"multicast", IFF_MULTICAST},
                                                           {"pointtopoint", IFF_POINTOPOINT}};
    for (const auto& [name, bit] : flags) {
      if (flag == name) return (address.flags & bit) != 0;
    }
    return flag == "forwardable" && address.is_forwardable();
  };
  const auto flags = split(wanted, '|');
  return std::all_of(flags.begin(), flags.end(), has);
}

using Test = std::function<bool(const InterfaceAddress&)>;

Result<Test> make_test(const std::string& selector, const std::string& value) {
  if (selector == "name" || selector == "address") {
    const auto expression = std::make_shared<RE2>(value, RE2::Quiet);
    if (!expression->ok()) return invalid("invalid regular expression " + go::quote(value));
    return [expression, by_name = selector == "name"](const InterfaceAddress& a) {
      return RE2::PartialMatch(by_name ? a.interface : a.ip.text(), *expression);
    };
  }
  if (selector == "network")
    return [value](const InterfaceAddress& a) { return is_in_network(a.ip, value); };
  if (selector == "flags" || selector == "flag")
    return [value](const InterfaceAddress& a) { return has_flags(a, value); };
  if (selector == "type") {
    const std::string type = ascii_lower(value);
    if (type != "ip" && type != "ipv4" && type != "ipv6") return invalid("unknown type " + value);
    return [type](const InterfaceAddress& a) {
      return type == "ip" || a.ip.is_v6 == (type == "ipv6");
    };
  }
  if (selector == "size") {
    const std::string bits = value.starts_with('/') ? value.substr(1) : value;
    return [bits](const InterfaceAddress& a) { return std::to_string(a.prefix) == bits; };
  }
  if (selector == "rfc") {
    const auto rfcs = split(value, '|');
    for (const std::string& rfc : rfcs) {
      if (!is_in_rfc({}, rfc)) return invalid("unknown RFC " + go::quote(rfc));
    }
    return [rfcs](const InterfaceAddress& a) {
      return std::any_of(rfcs.begin(), rfcs.end(),
                         [&a](const std::string& rfc) { return is_in_rfc(a.ip, rfc) == true; });
    };
  }
  return invalid("invalid selector " + go::quote(selector));
}

using Key = std::function<int(const InterfaceAddress&, const InterfaceAddress&)>;

int compare(auto a, auto b) {
  return a < b ? -1 : b < a ? 1 : 0;
}

Result<void> sort(std::string_view by, Interfaces* list) {
  const auto keys = split(by, ',');
  for (auto key = keys.rbegin(); key != keys.rend(); ++key) {
    const bool is_down = key->starts_with('-');
    const std::string name = is_down || key->starts_with('+') ? key->substr(1) : *key;
    const std::pair<std::string_view, Key> orders[] = {
        {"address", [](auto& a, auto& b) { return compare(a.ip, b.ip); }},
        {"name", [](auto& a, auto& b) { return compare(a.interface, b.interface); }},
        {"default", [](auto& a, auto& b) { return compare(!a.is_default, !b.is_default); }},
        {"private",
         [](auto& a, auto& b) {
           return compare(is_in_rfc(a.ip, "6890") != true, is_in_rfc(b.ip, "6890") != true);
         }},
        {"size",
         [](auto& a, auto& b) { return compare(a.prefix, b.prefix); }},  // Large ones first.
        {"type", [](auto& a, auto& b) { return compare(a.ip.is_v6, b.ip.is_v6); }}};
    const auto order = std::find_if(std::begin(orders), std::end(orders),
                                    [&name](const auto& o) { return o.first == name; });
    if (order == std::end(orders)) return invalid("unsupported sort attribute " + go::quote(name));
    std::stable_sort(list->begin(), list->end(), [&](const auto& a, const auto& b) {
      return is_down ? order->second(b, a) < 0 : order->second(a, b) < 0;
    });
  }
  return {};
}

// ---- Showing

Result<std::string> attribute(const InterfaceAddress& a, const std::string& name) {
  if (name == "address" || name == "host") return a.ip.text();
  if (name == "name") return a.interface;
  if (name == "type") return std::string(a.ip.is_v6 ? "IPv6" : "IPv4");
  if (name == "mask_bits") return std::to_string(a.prefix);
  if (name == "network") return a.ip.masked(a.prefix).text();
  if (name == "string") return a.ip.text() + "/" + std::to_string(a.prefix);
  return invalid("unable to find attribute " + go::quote(name));
}

Result<std::string> join(const Interfaces& list, const std::string& name, const std::string& by) {
  std::string text;
  for (const InterfaceAddress& address : list) {
    auto value = attribute(address, name);
    if (!value) return value;
    text += (text.empty() ? "" : by) + *value;
  }
  return text;
}

// ---- Functions

// Usable by others, best first: as GetPrivateInterfaces and GetPublicInterfaces choose.
Interfaces reachable(Interfaces list, bool is_private) {
  std::erase_if(list, [is_private](const InterfaceAddress& a) {
    return !has_flags(a, "up|forwardable") || (is_in_rfc(a.ip, "6890") == true) != is_private;
  });
  [[maybe_unused]] const auto sorted = sort("default,type,size", &list);
  return list;
}

Interfaces of_interface(Interfaces list, const std::string& name) {
  std::erase_if(list, [&name](const InterfaceAddress& a) { return a.interface != name; });
  [[maybe_unused]] const auto sorted = sort("type,size", &list);
  return list;
}

struct Value {
  std::string text;
  Interfaces list;
  bool is_list = false;
};

Result<Value> first_stage(const Words& words, const Interfaces& machine) {
  const std::string& name = words.front();
  const bool by_name = name.starts_with("GetInterfaceIP");
  if (words.size() != (by_name ? 2U : 1U)) return invalid("wrong number of args for " + name);
  if (name == "GetAllInterfaces") return Value{"", machine, true};
  if (name == "GetPrivateInterfaces") return Value{"", reachable(machine, true), true};
  if (name == "GetPublicInterfaces") return Value{"", reachable(machine, false), true};
  if (name == "GetDefaultInterfaces") {
    Interfaces list = machine;
    std::erase_if(list, [](const InterfaceAddress& a) { return !a.is_default; });
    return Value{"", std::move(list), true};
  }
  Interfaces list;
  if (name == "GetPrivateIP" || name == "GetPrivateIPs") {
    list = reachable(machine, true);
  } else if (name == "GetPublicIP" || name == "GetPublicIPs") {
    list = reachable(machine, false);
  } else if (name == "GetInterfaceIP" || name == "GetInterfaceIPs") {
    list = of_interface(machine, words[1]);
  } else {
    return invalid("function " + go::quote(name) + " not defined");
  }
  if (!name.ends_with('s') && list.size() > 1) list.resize(1);
  return Value{*join(list, "address", " "), {}, false};
}

Result<void> calculate(const std::string& what, const std::string& how, Interfaces* list) {
  const char* start = how.c_str() + (how.starts_with('+') || how.starts_with('/') ? 1 : 0);
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(start, how.c_str() + how.size(), number);
  const bool is_number = error == std::errc() && *end == '\0' && std::abs(number) <= kMostAdded;
  if (!is_number) return invalid("invalid operation " + go::quote(how));
  for (InterfaceAddress& a : *list) {
    if (what == "address") {
      a.ip = a.ip.plus(number);
    } else if (what == "network") {
      a.ip = a.ip.masked(a.prefix).plus(number);
    } else if (what == "mask" && number >= 0) {
      a.prefix = std::min(static_cast<std::size_t>(number), a.ip.bits());
      a.ip = a.ip.masked(a.prefix);
    } else {
      return invalid("unsupported math operation on " + go::quote(what));
    }
  }
  return {};
}

Result<void> keep_first_of_each(const std::string& name, Interfaces* list) {
  std::vector<std::string> seen;
  Interfaces kept;
  for (InterfaceAddress& address : *list) {
    auto value = attribute(address, name);
    if (!value) return fail(value.error());
    if (std::find(seen.begin(), seen.end(), *value) != seen.end()) continue;
    seen.push_back(std::move(*value));
    kept.push_back(std::move(address));
  }
  *list = std::move(kept);
  return {};
}

Result<void> cut(const std::string& name, const std::string& count, Interfaces* list) {
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(count.data(), count.data() + count.size(), number);
  if (error != std::errc()) return invalid(name + " needs a number");
  number = std::min(number, list->size());
  const auto at = list->begin() + static_cast<std::ptrdiff_t>(number);
  name == "limit" ? list->erase(at, list->end()) : list->erase(list->begin(), at);
  return {};
}

Result<void> next_stage(const Words& words, Value* value) {
  const std::string& name = words.front();
  static constexpr std::pair<std::string_view, std::size_t> kArguments[] = {
      {"include", 2}, {"exclude", 2}, {"sort", 1}, {"unique", 1}, {"limit", 1},
      {"offset", 1},  {"math", 2},    {"attr", 1}, {"join", 2}};
  const auto known = std::find_if(std::begin(kArguments), std::end(kArguments),
                                  [&name](const auto& f) { return f.first == name; });
  if (known == std::end(kArguments)) return invalid("function " + go::quote(name) + " not defined");
  if (words.size() != known->second + 1) return invalid("wrong number of args for " + name);
  if (!value->is_list) return invalid(name + " needs a list of interfaces as its input");
  Interfaces& list = value->list;
  if (name == "sort") return sort(words[1], &list);
  if (name == "unique") return keep_first_of_each(words[1], &list);
  if (name == "limit" || name == "offset") return cut(name, words[1], &list);
  if (name == "math") return calculate(words[1], words[2], &list);
  if (name == "include" || name == "exclude") {
    auto test = make_test(words[1], words[2]);
    if (!test) return fail(test.error());
    std::erase_if(list, [&](const auto& a) { return (*test)(a) != (name == "include"); });
    return {};
  }
  if (name == "attr" && list.size() > 1) list.resize(1);
  auto text = join(list, words[1], name == "join" ? words[2] : "");
  if (!text) return fail(text.error());
  *value = {std::move(*text), {}, false};
  return {};
}

}  // namespace

Result<std::string> evaluate_pipeline(std::string_view pipeline,
                                      const std::vector<InterfaceAddress>& machine) {
  const auto stages = read_stages(pipeline);
  if (!stages) return fail(stages.error());
  auto value = first_stage(stages->front(), machine);
  if (!value) return fail(value.error());
  for (const Words& words : std::span(*stages).subspan(1)) {
    if (auto done = next_stage(words, &*value); !done) return fail(done.error());
  }
  if (value->is_list)
    return invalid(
        "the result is a list of interfaces, not an address: end the pipeline with attr or join");
  return value->text;
}

}  // namespace dkron::config
