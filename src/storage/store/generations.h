// Generations: several states in one store, of which one counts; so a whole state is replaced by
// changing one row.
//
// Nobody above needs to know: a Store from with_generations() (Store::open() gives one) shows the
// rows of the generation that counts under their plain keys. Who prepares or erases another one
// names its rows by in_generation(), or looks through GenerationReader and GenerationBatch. Rows
// under m/, q/ and r/ belong to the group and not to its state: they are the same in all. On disk:
//
//   <key>                      of generation 0, and the rows that all share
//   0xff <generation 4> <key>  of a later one
//   0xff                       the generation that counts (4 bytes); absent: 0
//
// Threads as in store.h.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/store/store.h"

namespace dkron::store {

// The row that says which generation counts. Scans of plain keys do not show it.
inline constexpr std::string_view kGenerationKey = "\xff";
std::string generation_value(std::uint32_t generation);
Result<std::uint32_t> read_generation(const Reader& reader);

// The address of a row of `generation`, whichever counts; with an empty key that of all its rows.
std::string in_generation(std::uint32_t generation, std::string_view key);
// What in_generation() was given as `key`.
std::string_view key_of_address(std::string_view address);
// The plain key of a stored row, whichever generation it belongs to.
std::string_view without_generation(std::string_view stored_key);

Result<std::unique_ptr<Store>> with_generations(std::unique_ptr<Store> store);

// `generation` as if it counted.
class GenerationReader final : public Reader {
 public:
  GenerationReader(const Reader& reader, std::uint32_t generation)
      : reader_(reader), prefix_(in_generation(generation, "")) {}
  Result<std::optional<std::string>> get(std::string_view key) const override;
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override;

 private:
  const Reader& reader_;
  const std::string prefix_;
};

class GenerationBatch final : public Batch {
 public:
  GenerationBatch(Batch& batch, std::uint32_t generation)
      : batch_(batch), prefix_(in_generation(generation, "")), reader_(batch, generation) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return reader_.get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return reader_.scan(from, to, visit);
  }
  void put(std::string_view key, std::string_view value) override;
  void erase(std::string_view key) override;
  void set_save_point() override { batch_.set_save_point(); }
  void roll_back_to_save_point() override { batch_.roll_back_to_save_point(); }

 private:
  Batch& batch_;
  const std::string prefix_;
  const GenerationReader reader_;
};

}  // namespace dkron::store
