#include "domain/auth/definition_limits.h"

#include <algorithm>

#include "domain/model/mail_addresses.h"
#include "domain/model/news.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::auth {
namespace {

std::string value_in(const model::StringMap& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? "" : found->second;
}

std::string one_of(const std::vector<Glob>& globs) {
  return joined(globs, " or ", &Glob::text);
}

// A wildcard must not reach into the group, or `billing*` would allow `billing:root`.
bool allows_user(const std::vector<Glob>& users, std::string_view su) {
  if (su.contains('\0')) return false;
  const std::size_t colon = su.find(':');
  if (colon == std::string_view::npos) return matches_any(users, su);
  const auto names_both = [su](const Glob& glob) {
    return glob.text().contains(':') && glob.matches(su);
  };
  return std::ranges::any_of(users, names_both) ||
         (matches_any(users, su.substr(0, colon)) && matches_any(users, su.substr(colon + 1)));
}

// A shell job without `su` runs as the node's user, who is root wherever `su` works.
std::string find_user_violation(const std::vector<Glob>& users, const model::Job& job) {
  if (job.secrets.config.contains("su")) return "may not take su from a secret";
  const std::string su = job.executor_config ? value_in(*job.executor_config, "su") : "";
  if ((su.empty() && job.executor != "shell") || allows_user(users, su)) return {};
  if (!su.empty()) return "may not set su to " + go::quote(su);
  return users.empty() ? "may not use the executor \"shell\"" : "must set su to " + one_of(users);
}

std::string find_recipient_violation(const std::vector<Glob>& recipients, const model::Job& job) {
  std::vector<std::string> lists{job.owner_email};
  if (const auto email = job.processors.find("email"); email != job.processors.end())
    lists.push_back(value_in(email->second, "emails"));
  for (const std::string& list : lists) {
    const model::MailAddresses addresses = model::parse_mail_addresses(list);
    // A server of another release might read it as an address.
    if (!addresses.invalid.empty())
      return "may not send email to " + go::quote(addresses.invalid.front());
    for (const model::MailAddress& one : addresses.valid) {
      if (!matches_any(recipients, ascii_lower(one.address)))
        return "may not send email to " + go::quote(one.address);
    }
  }
  return {};
}

std::string find_processor_violation(const std::vector<Glob>& processors, const model::Job& job) {
  for (const auto& [name, settings] : job.processors) {
    if (!matches_any(processors, name)) return "may not use the processor " + go::quote(name);
  }
  // Like a processor, a job's own webhook makes the leader send its output somewhere.
  const bool has_webhook = job.metadata && job.metadata->contains(model::kWebhookKey);
  return has_webhook && !matches_any(processors, "webhook") ? "may not set notify_webhook" : "";
}

std::string find_secret_violation(const std::vector<Glob>& secrets, const model::Job& job) {
  for (const model::StringMap* references : {&job.secrets.env, &job.secrets.config}) {
    for (const auto& [key, name] : *references) {
      if (!matches_any(secrets, name)) return "may not use the secret " + go::quote(name);
    }
  }
  return {};
}

std::string find_pool_violation(const std::vector<Glob>& pools, const model::Job& job) {
  if (pools.empty()) return job.pool.empty() ? "" : "may not use a pool";
  if (!job.pool.empty() && matches_any(pools, job.pool)) return {};
  return "must set pool to " + one_of(pools);
}

}  // namespace

bool matches_any(const std::vector<Glob>& globs, std::string_view text) {
  const Glob::Text indexed(text);
  return std::ranges::any_of(globs, [&indexed](const Glob& glob) { return glob.matches(indexed); });
}

std::string find_receiver_violation(const JobRule& rule,
                                    const std::optional<std::string>& recipients) {
  if (!recipients) {
    const bool is_allowed = !rule.processors || matches_any(*rule.processors, "webhook");
    return is_allowed ? ""
                      : "may not send to a URL, because its policy lacks the processor \"webhook\"";
  }
  model::Job job;
  job.owner_email = *recipients;
  return rule.recipients ? find_recipient_violation(*rule.recipients, job) : "";
}

std::string find_violation(const JobRule& rule, const model::Job& job) {
  if (rule.executors && !matches_any(*rule.executors, job.executor))
    return "may not use the executor " + go::quote(job.executor);
  for (const auto& [allowed, find] :
       {std::pair(&rule.processors, &find_processor_violation),
        std::pair(&rule.secrets, &find_secret_violation),
        std::pair(&rule.pools, &find_pool_violation), std::pair(&rule.users, &find_user_violation),
        std::pair(&rule.recipients, &find_recipient_violation)}) {
    if (!*allowed) continue;
    if (std::string violation = find(**allowed, job); !violation.empty()) return violation;
  }
  for (const auto& [key, values] : rule.tags) {
    const bool has_tag = job.tags && job.tags->contains(key);
    const auto filter = model::parse_tag_filter(has_tag ? job.tags->at(key) : "");
    if (!has_tag || !filter || !matches_any(values, filter->value))
      return "must set the tag " + go::quote(key) + " to " + one_of(values);
  }
  return {};
}

}  // namespace dkron::auth
