#include "tools/jobfile/convert/unit_loader.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace dkron::jobfile {

UnitLoader::UnitLoader(const std::vector<InputFile>& files, Conversion* conversion)
    : conversion_(conversion) {
  // A drop-in overrides its unit, in whichever order they are given.
  for (const bool is_drop_in : {false, true}) {
    for (const InputFile& file : files) {
      if (file.name.ends_with(".conf") == is_drop_in && is_new(file.name))
        read_unit_file(file, &units_, conversion);
    }
  }
}

std::vector<UnitSetting> UnitLoader::load(const std::string& name, const Path& timer_file) {
  if (timer_file.extension() == ".timer") {
    const Path path = timer_file.parent_path() / name;
    if (!units_.contains(name)) add_file(path);
    add_drop_ins(path);
  }
  std::vector<UnitSetting> settings = units_[name];
  const bool has_own_file = std::ranges::any_of(
      settings, [](const UnitSetting& setting) { return !setting.source.file.ends_with(".conf"); });
  const std::size_t at = name.find('@');
  const std::string shared_name = name.substr(0, at + 1) + Path(name).extension().string();
  if (!has_own_file && at != name.npos && shared_name != name) {
    const std::vector<UnitSetting> shared = load(shared_name, timer_file);
    settings.insert(settings.begin(), shared.begin(), shared.end());
  }
  used_.insert(name);
  return settings;
}

void UnitLoader::add_file(const Path& path) {
  if (!is_new(path)) return;
  auto bytes = read_file(path, kConvertedFileLimitBytes);
  if (bytes) return read_unit_file({path.string(), std::move(*bytes)}, &units_, conversion_);
  if (bytes.error().code != ErrorCode::NotFound)
    conversion_->add_error({path.string(), 1}, bytes.error().message);
}

void UnitLoader::add_drop_ins(const Path& unit_file) {
  std::set<Path> drop_ins;
  std::error_code error;
  for (std::filesystem::directory_iterator next(unit_file.string() + ".d", error), end;
       !error && next != end; next.increment(error)) {
    if (next->path().extension() == ".conf") drop_ins.insert(next->path());
  }
  for (const Path& drop_in : drop_ins) add_file(drop_in);
}

}  // namespace dkron::jobfile
