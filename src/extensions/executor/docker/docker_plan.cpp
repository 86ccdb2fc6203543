#include "extensions/executor/docker/docker_plan.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <climits>
#include <cmath>
#include <utility>

#include "extensions/executor/builtin.h"
#include "extensions/executor/container_settings.h"
#include "extensions/executor/shell/memory_limit.h"
#include "lib/base/checksum.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kJobInContainerNameBytes = 40;
constexpr double kContainerCpuLimit = 4096;
constexpr Duration kDockerGraceLimit = hours(24);

// Nodes of different clusters can share an engine and have the same name.
std::string container_owner(const RunContext& context) {
  std::array<char, HOST_NAME_MAX + 1> host{};
  ::gethostname(host.data(), host.size() - 1);
  std::error_code ignored;
  const Path directory = std::filesystem::absolute(context.spool_path.parent_path(), ignored);
  return fmt::format("{:016x}", checksum64(fmt::format("{}\n{}\n{}", host.data(),
                                                       directory.string(), context.node_name)));
}

Result<void> add_container_program(const RunContext& context, boost::json::object* request) {
  DK_ASSIGN(auto command, read_container_words(context.config, "command"));
  if (context.inputs != nullptr)
    command.insert(command.end(), context.inputs->args.begin(), context.inputs->args.end());
  if (!command.empty()) (*request)["Cmd"] = boost::json::value_from(command);
  DK_ASSIGN(const auto entrypoint, read_container_words(context.config, "entrypoint"));
  if (!entrypoint.empty()) (*request)["Entrypoint"] = boost::json::value_from(entrypoint);
  DK_ASSIGN(const auto environment, container_environment(context));
  (*request)["Env"] = boost::json::value_from(environment);
  (*request)["User"] = find_value(context.config, "user");
  (*request)["WorkingDir"] = find_value(context.config, "workdir");
  return {};
}

Result<void> add_container_labels(const RunContext& context, const DockerIdentity& identity,
                                  boost::json::object* request) {
  DK_ASSIGN(const auto own, read_pairs(context.config, "labels"));
  boost::json::object labels{{kAttemptLabel, identity.attempt_id},
                             {kOwnerLabel, identity.owner},
                             {"dkron.job", context.job_name},
                             {"dkron.group", std::to_string(context.group)},
                             {"dkron.attempt", std::to_string(context.attempt)},
                             {"dkron.node", context.node_name}};
  for (const std::string_view label : own) {
    if (label.starts_with("dkron.")) return invalid("labels: the prefix \"dkron.\" is reserved");
    const std::size_t end = label.find('=');
    labels[label.substr(0, end)] = label.substr(end + 1);
  }
  (*request)["Labels"] = std::move(labels);
  return {};
}

Result<void> add_container_volumes(const Config& config, boost::json::object* request,
                                   boost::json::object* host) {
  static const RE2 kVolume("(?:[^:]+:/[^:]*(?::[^:]+)?|/[^:]*)");
  DK_ASSIGN(const auto volumes, read_list(config, "volumes"));
  boost::json::array binds;
  boost::json::object anonymous;
  for (const std::string& volume : volumes) {
    if (!RE2::FullMatch(volume, kVolume))
      return invalid("volumes: use SOURCE:/PATH or SOURCE:/PATH:MODE, separated by commas");
    if (!volume.contains(':')) {
      anonymous[volume].emplace_object();
    } else {
      binds.emplace_back(volume);
    }
  }
  (*host)["Binds"] = std::move(binds);
  if (!anonymous.empty()) (*request)["Volumes"] = std::move(anonymous);
  return {};
}

Result<void> add_container_resources(const Config& config, boost::json::object* host) {
  if (const std::string_view text = find_value(config, "mem_limit"); !text.empty()) {
    const auto bytes = parse_memory_limit(text);
    if (!bytes) return invalid("mem_limit: " + bytes.error().message);
    (*host)["Memory"] = *bytes;
    (*host)["MemorySwap"] = *bytes;
  }
  if (const std::string_view text = find_value(config, "cpus"); !text.empty()) {
    const double cpus = whole_number<double>(text).value_or(0);
    if (!(cpus >= 0.01 && cpus <= kContainerCpuLimit))
      return invalid("cpus: use a number from 0.01 to 4096, such as 1.5");
    (*host)["NanoCpus"] = std::llround(cpus * 1e9);
  }
  if (const std::string_view network = find_value(config, "network"); !network.empty())
    (*host)["NetworkMode"] = network;
  return {};
}

Result<void> read_docker_image(const Config& config, DockerLaunch* launch) {
  static const RE2 kImage(R"([\w\[][\w.:/@\[\]-]{0,511})");
  launch->image = go::trim_space(find_value(config, "image"));
  if (launch->image.empty()) return invalid("image is empty");
  if (!RE2::FullMatch(launch->image, kImage))
    return invalid("image: use a name such as alpine:3 or registry.example.com/team/app:v1");
  const std::string_view pull = find_value(config, "pull");
  if (pull == "always") {
    launch->pull = DockerLaunch::Pull::Always;
  } else if (pull == "never") {
    launch->pull = DockerLaunch::Pull::Never;
  } else if (!pull.empty() && pull != "missing") {
    return invalid("pull: use missing, always or never");
  }
  launch->registry_auth = find_value(config, "registryAuth");
  if (launch->registry_auth.empty() || launch->registry_auth.contains(':')) return {};
  return invalid("registryAuth: use USER:PASSWORD");
}

}  // namespace

Result<DockerIdentity> read_docker_identity(const RunContext& context) {
  static const RE2 kName(R"([[:alnum:]][\w.-]{1,127})");
  static const RE2 kNotInName(R"([^\w.-])", RE2::Latin1);
  DK_ASSIGN(const auto grace, read_duration(context.config, "kill_grace", kCancelGrace));
  if (grace > kDockerGraceLimit) return invalid("kill_grace: use at most 24h");
  DockerIdentity identity{std::string(find_value(context.config, "name")), attempt_id(context),
                          container_owner(context), std::chrono::ceil<seconds>(grace)};
  if (identity.name.empty()) {
    std::string job = context.job_name.substr(0, kJobInContainerNameBytes);
    RE2::GlobalReplace(&job, kNotInName, "_");
    identity.name = "dkron-" + job + "-" + identity.attempt_id;
  }
  if (RE2::FullMatch(identity.name, kName)) return identity;
  return invalid(
      "name: use 2 to 128 letters, digits, \"_\", \".\" or \"-\", beginning with a letter or "
      "digit");
}

Result<DockerLaunch> read_docker_launch(const RunContext& context, const DockerIdentity& identity) {
  DockerLaunch launch;
  boost::json::object request;
  boost::json::object host;
  DK_ASSIGN(const auto is_privileged,
            read_docker_image(context.config, &launch)
                .and_then([&] { return add_container_program(context, &request); })
                .and_then([&] { return add_container_labels(context, identity, &request); })
                .and_then([&] { return add_container_volumes(context.config, &request, &host); })
                .and_then([&] { return add_container_resources(context.config, &host); })
                .and_then([&] { return read_yes_or_no(context.config, "privileged"); }));
  launch.is_privileged = is_privileged;
  host["Privileged"] = is_privileged;
  request["Image"] = launch.image;
  request["HostConfig"] = std::move(host);
  launch.request = boost::json::serialize(request);
  return launch;
}

}  // namespace dkron::executor
