// Orders jobs so that each can be stored: parents before their children.
//
// Jobs are numbered from 0 as they are added. Only names are kept, with a few bytes per job, so
// that a large restore needs less memory for this than for its text. Used by one thread at a time.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::model {

class JobOrder {
 public:
  using Number = std::uint32_t;

  struct Arrangement {
    // Tree by tree, where a tree is all jobs that are connected through parents. Definitions of the
    // same name follow each other, and the parents of the last one count.
    std::vector<Number> jobs;
    std::vector<Number> tree_ends;  // Indexes into `jobs`.
    std::vector<Number> in_cycles;  // Jobs that are their own ancestors, and their descendants.
  };

  void add(std::string_view name, const std::vector<std::string>& parents);
  // Call this once, after the last add().
  Arrangement arrange();

  Number size() const { return static_cast<Number>(first_words_.size()) - 1; }
  std::string_view name(Number job) const { return word(first_words_[job]); }
  std::vector<std::string_view> parents(Number job) const;
  // The jobs with that name, in the order in which they were added. Requires arrange().
  std::span<const Number> find(std::string_view wanted) const;

 private:
  std::string_view word(Number index) const;

  // A job's words are its name and then those of its parents.
  std::string words_;
  std::vector<Number> word_starts_{0};
  std::vector<Number> first_words_{0};
  std::vector<Number> by_name_;
};

}  // namespace dkron::model
