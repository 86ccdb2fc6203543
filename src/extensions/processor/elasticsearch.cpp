// The elasticsearch processor: one document for each attempt, in Elasticsearch or OpenSearch.
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "domain/model/unicode.h"
#include "extensions/notify/time_format.h"
#include "extensions/processor/http_delivery.h"
#include "extensions/processor/pro_processors.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::processor {
namespace {

constexpr std::size_t kSearchServersLimit = 16;
constexpr std::size_t kIndexNameLimitBytes = 255;

struct SearchTarget {
  std::vector<std::string> urls;
  std::string index;
  config::ProcessorEntry entry;
};

Result<std::vector<std::string>> read_search_urls(std::string_view list) {
  std::vector<std::string> urls;
  for (std::string_view url : split_trimmed(list, ',')) {
    if (!url.starts_with("http://") && !url.starts_with("https://"))
      return invalid("each `url` must start with http:// or https://");
    if (url.find_first_of("?#") != std::string_view::npos)
      return invalid("a `url` must not have a query or a fragment");
    while (url.ends_with('/')) url.remove_suffix(1);
    urls.emplace_back(url);
  }
  if (urls.empty() || urls.size() > kSearchServersLimit)
    return invalid("`url` must list 1 to 16 servers");
  return urls;
}

Result<std::string> index_name(const config::ProcessorEntry& entry, Instant time) {
  std::string name(setting(entry, "index"));
  if (name.empty()) name = "dkron_logs";
  // A layout may contain the name of a month.
  if (const std::string_view layout = setting(entry, "index_date_format"); !layout.empty())
    name += "-" + ascii_lower(notify::format_time({time}, layout));
  const bool is_valid = name == ascii_lower(name) && name.size() <= kIndexNameLimitBytes &&
                        name.find_first_of("\\/*?\"<>| ,#:") == std::string::npos &&
                        name.find_first_of("-_+") != 0 && name != "." && name != "..";
  if (is_valid) return name;
  return invalid(go::quote(name.substr(0, kIndexNameLimitBytes)) +
                 " is not an index name; use lower-case letters, digits, hyphens and underscores");
}

class ElasticsearchProcessor final : public Processor {
 public:
  ElasticsearchProcessor(EntriesPtr entries, std::string node_name)
      : entries_(std::move(entries)), node_name_(std::move(node_name)) {}

  std::string_view name() const override { return "elasticsearch"; }
  std::vector<std::string_view> setting_names() const override {
    return {"config", "url", "index"};
  }

  // It is logged, so it has no credentials.
  std::string destination(const Settings& settings) const override {
    const std::string_view entry = setting(settings, "config");
    const std::string_view url = setting(settings, "url");
    return entry.empty() ? std::string(url.substr(url.rfind('@') + 1)) : ascii_lower(entry);
  }

  std::vector<std::string> warnings(const Settings& settings) const override {
    const auto target = find_target(settings, Instant::from_unix(0));
    if (!target) return {target.error().message};
    if (setting(settings, "config").empty() ||
        (setting(settings, "url").empty() && setting(settings, "index").empty()))
      return {};
    return {"`url` and `index` are ignored, because `config` is set"};
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    constexpr int kAlreadyStored = 409;
    DK_ASSIGN(auto target, find_target(settings, execution.finished_at));
    const std::string path = "/" + net::encode_segment(target.index) + "/_create/" +
                             net::encode_segment(attempt_key(execution));
    for (std::string& url : target.urls) url += path;
    DK_ASSIGN(const auto response,
              deliver(request_for(execution, target.entry), target.urls, true, retry_wait()));
    if (response.status / 100 != 2 && response.status != kAlreadyStored)
      return fail(refusal_in(response));
    return "Output in the Elasticsearch index " + target.index;
  }

 private:
  // A job cannot mix the two forms, which would send an entry's credentials to its own URL.
  Result<SearchTarget> find_target(const Settings& settings, Instant time) const {
    DK_ASSIGN(const auto entry,
              setting(settings, "config").empty()
                  ? config::ProcessorEntry{{"url", std::string(setting(settings, "url"))},
                                           {"index", std::string(setting(settings, "index"))}}
                  : entries_->find(name(), settings, "config"));
    const std::string_view list = setting(entry, "url");
    const auto urls = read_search_urls(list.empty() ? "http://localhost:9200" : list);
    const auto index = index_name(entry, time);
    if (!urls || !index) return fail(urls ? index.error() : urls.error());
    return SearchTarget{*urls, *index, entry};
  }

  net::FetchOptions request_for(const model::Execution& e,
                                const config::ProcessorEntry& entry) const {
    net::FetchOptions request;
    request.method = "PUT";
    request.ca_file = setting(entry, "ca_file");
    if (entry.contains("api_key")) {
      request.headers.emplace_back("Authorization", "ApiKey " + entry.at("api_key"));
    } else if (entry.contains("username")) {
      const std::string pair = entry.at("username") + ":" + std::string(setting(entry, "password"));
      request.headers.emplace_back("Authorization", "Basic " + encode_base64(pair));
    }
    const Instant started_at = e.started_at.is_zero() ? e.finished_at : e.started_at;
    request.body = boost::json::serialize(
        boost::json::object{{"@timestamp", format_rfc3339(e.finished_at)},
                            {"job_name", e.job_name},
                            {"node_name", e.node_name},
                            {"reporting_node", node_name_},
                            {"group", e.group},
                            {"attempt", e.attempt},
                            {"success", e.success},
                            {"started_at", format_rfc3339(started_at)},
                            {"finished_at", format_rfc3339(e.finished_at)},
                            {"duration_ms", (e.finished_at - started_at) / milliseconds(1)},
                            {"output", model::to_valid_utf8(e.output)}});
    return request;
  }

  const EntriesPtr entries_;
  const std::string node_name_;
};

}  // namespace

std::unique_ptr<Processor> make_elasticsearch_processor(EntriesPtr entries, std::string node_name) {
  return std::make_unique<ElasticsearchProcessor>(std::move(entries), std::move(node_name));
}

}  // namespace dkron::processor
