#include "domain/model/jobs/job_order.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace dkron::model {
namespace {

using Number = JobOrder::Number;

// The links between names. Each name is represented by the number of its first definition.
struct JobGraph {
  std::vector<std::pair<Number, Number>> links;  // Parent and child, sorted.
  std::vector<Number> awaited;                   // Parents that are not in the order yet.
  std::vector<Number> roots;
  std::vector<Number> related;  // A union-find forest of the trees.

  Number tree_of(Number job) {
    while (related[job] != job) job = related[job] = related[related[job]];
    return job;
  }
};

JobGraph link_jobs(const JobOrder& order) {
  JobGraph graph;
  graph.awaited.resize(order.size());
  graph.related.resize(order.size());
  std::iota(graph.related.begin(), graph.related.end(), 0U);
  for (Number job = 0; job < order.size(); ++job) {
    const auto definitions = order.find(order.name(job));
    if (definitions.front() != job) continue;
    for (const std::string_view name : order.parents(definitions.back())) {
      const auto parent = order.find(name);
      if (parent.empty()) continue;
      graph.links.emplace_back(parent.front(), job);
      ++graph.awaited[job];
      const Number one = graph.tree_of(job);
      const Number other = graph.tree_of(parent.front());
      graph.related[std::max(one, other)] = std::min(one, other);
    }
    if (graph.awaited[job] == 0) graph.roots.push_back(job);
  }
  std::ranges::sort(graph.links);
  std::ranges::sort(graph.roots, {},
                    [&graph](Number root) { return std::pair(graph.tree_of(root), root); });
  return graph;
}

}  // namespace

void JobOrder::add(std::string_view name, const std::vector<std::string>& parents) {
  const auto add_word = [this](std::string_view text) {
    words_ += text;
    word_starts_.push_back(static_cast<Number>(words_.size()));
  };
  add_word(name);
  std::ranges::for_each(parents, add_word);
  first_words_.push_back(static_cast<Number>(word_starts_.size()) - 1);
}

// Depth first and without recursion, since a chain can be as long as the file.
JobOrder::Arrangement JobOrder::arrange() {
  by_name_.resize(size());
  std::iota(by_name_.begin(), by_name_.end(), 0U);
  std::ranges::sort(by_name_, {}, [this](Number job) { return std::pair(name(job), job); });
  JobGraph graph = link_jobs(*this);
  Arrangement result;
  result.jobs.reserve(size());
  for (std::size_t i = 0; i < graph.roots.size(); ++i) {
    for (std::vector<Number> ready{graph.roots[i]}; !ready.empty();) {
      const Number job = ready.back();
      ready.pop_back();
      for (const Number definition : find(name(job))) result.jobs.push_back(definition);
      const auto links =
          std::ranges::equal_range(graph.links, job, {}, &std::pair<Number, Number>::first);
      for (auto link = links.end(); link != links.begin();) {
        if (--graph.awaited[(--link)->second] == 0) ready.push_back(link->second);
      }
    }
    if (i + 1 == graph.roots.size() ||
        graph.tree_of(graph.roots[i]) != graph.tree_of(graph.roots[i + 1]))
      result.tree_ends.push_back(static_cast<Number>(result.jobs.size()));
  }
  for (Number job = 0; job < size(); ++job) {
    if (graph.awaited[job] == 0) continue;
    for (const Number definition : find(name(job))) result.in_cycles.push_back(definition);
  }
  return result;
}

std::vector<std::string_view> JobOrder::parents(Number job) const {
  std::vector<std::string_view> names;
  for (Number index = first_words_[job] + 1; index < first_words_[job + 1]; ++index)
    names.push_back(word(index));
  return names;
}

std::span<const Number> JobOrder::find(std::string_view wanted) const {
  const auto found =
      std::ranges::equal_range(by_name_, wanted, {}, [this](Number job) { return name(job); });
  return {found.begin(), found.end()};
}

std::string_view JobOrder::word(Number index) const {
  return std::string_view(words_).substr(word_starts_[index],
                                         word_starts_[index + 1] - word_starts_[index]);
}

}  // namespace dkron::model
