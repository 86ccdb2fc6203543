// `dkron doc`: a Markdown page for each command, as the reference's for its web site (spec
// cli 10.6).
#include <algorithm>
#include <array>
#include <cstdio>

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "tools/cli/commands.h"
#include "tools/cli/help/examples.h"
#include "tools/cli/usage.h"

namespace dkron::cli {
namespace {

using config::Option;

constexpr std::array kDocOptions{
    Option{"dir", config::Type::String, "/tmp/dkrondoc/", "Directory to write the pages to"}};

std::string slug_of(std::string path) {
  std::replace(path.begin(), path.end(), ' ', '_');
  return path;
}

std::string link_to(const std::string& path, const Command& command) {
  return "* [" + path + "](/cli/" + ascii_lower(slug_of(path)) + "/) - " + command.summary + "\n";
}

std::string block(const std::string& text) {
  return "```\n" + text + (text.ends_with('\n') ? "" : "\n") + "```\n\n";
}

std::string page_of(const Found& found, const Found* parent) {
  const Command& command = *found.command;
  const std::string slug = slug_of(found.path);
  std::string text = "---\ndate: " + format_rfc3339(system_clock().wall()).substr(0, 10) +
                     "\ntitle: \"" + found.path + "\"\nslug: " + slug + "\nurl: /cli/" +
                     ascii_lower(slug) + "/\n---\n## " + found.path + "\n\n" + command.summary +
                     "\n\n### Synopsis\n\n" +
                     (command.description.empty() ? command.summary : command.description) +
                     "\n\n" + block(usage_line(found)) + "### Examples\n\n" +
                     block(examples_text(found, "")) + "### Options\n\n" +
                     block(config::describe_flags(found.own_options(), command.name));
  if (!found.inherited.empty()) {
    text += "### Options inherited from parent commands\n\n" +
            block(config::describe_flags(found.inherited, ""));
  }
  text += "### See also\n\n";
  if (parent != nullptr) text += link_to(parent->path, *parent->command);
  for (const Command& sub : command.commands) {
    if (!sub.is_hidden) text += link_to(found.path + " " + sub.name, sub);
  }
  return text;
}

Result<void> write_pages(const Command& root, std::vector<std::string> words, const Found* parent,
                         const Path& directory) {
  const std::vector<std::string> path = words;
  const Found found = find_command(root, &words);
  auto written =
      write_file_durably(directory / (slug_of(found.path) + ".md"), page_of(found, parent), 0644);
  for (const Command& sub : found.command->commands) {
    if (!written) break;
    if (sub.is_hidden) continue;
    std::vector<std::string> below = path;
    below.push_back(sub.name);
    written = write_pages(root, std::move(below), &found, directory);
  }
  return written;
}

}  // namespace

Command doc_command(const Command& root) {
  Command command;
  command.name = "doc";
  command.summary = "Generate a Markdown page for each command";
  command.description =
      "Generates a Markdown page for each command, with front matter for static site\n"
      "generators.";
  command.options = kDocOptions;
  command.reads_config = false;
  command.run = [&root](const config::Flags& flags) -> Result<Reply> {
    const std::string directory = flags.get("dir", kDocOptions);
    std::error_code error;
    if (!std::filesystem::exists(directory, error)) {
      std::printf("Directory %s does not exist, creating...\n", directory.c_str());
      if (auto made = make_directories(directory); !made) return fail(made.error());
    }
    std::printf("Generating Dkron command-line documentation in %s ...\n", directory.c_str());
    if (auto written = write_pages(root, {}, nullptr, directory); !written)
      return fail(written.error());
    return Reply{.data = boost::json::object{{"directory", directory}}, .text = "Done."};
  };
  return command;
}

}  // namespace dkron::cli
