// `dkron login` and `dkron logout`. The flow is described in api/login_oidc.cpp.
#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>
#include <map>

#include <boost/json.hpp>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "domain/auth/token.h"
#include "domain/config/login_settings.h"
#include "extensions/oidc/encoding.h"
#include "extensions/oidc/pkce.h"
#include "lib/net/http/http_server.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/credentials.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/saved_token.h"

namespace dkron::cli {
namespace {

constexpr Duration kLoginTimeout = minutes(10);
constexpr std::array kLoginOptions{
    kApiAddr,
    Option{"callback-port", Type::Uint16, "",
           "Port of 127.0.0.1 on which to wait for the browser, for example\n"
           "one that SSH forwards. Defaults to any free port."},
    Option{"no-browser", Type::Bool, "", "Only print the address to open"}};

Result<json::object> post_login_step(const ApiClient& client, const std::string& step,
                                     const json::object& body) {
  const auto response = client.ask("POST", "/v1/auth/oidc/" + step, json::serialize(body));
  if (!response) return fail(response.error());
  auto object =
      ApiClient::is_success(*response) ? oidc::parse_object(response->body) : std::nullopt;
  if (object) return std::move(*object);
  return fail(ErrorCode::Unauthenticated,
              "the login failed: " +
                  (response->body.empty() ? ApiClient::error_text(*response) : response->body));
}

// The address has been printed, so a failure needs no report.
void open_in_browser(std::string url) {
  if (std::getenv("DISPLAY") == nullptr && std::getenv("WAYLAND_DISPLAY") == nullptr) return;
  std::string program = "xdg-open";
  const std::array<char*, 3> arguments{program.data(), url.data(), nullptr};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
  posix_spawnp(nullptr, program.c_str(), &actions, nullptr, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
}

class BrowserLogin {
 public:
  explicit BrowserLogin(const ApiClient& client) : client_(client) {}

  // The session that the server has created.
  Result<json::object> run(std::uint16_t port, bool opens_browser) {
    net::HttpServerOptions options;
    options.host = "127.0.0.1";
    options.port = port;
    options.body_limit_bytes = 0;
    auto server = net::HttpServer::listen(
        loop_, options, [this](const net::Request& request, const net::Responder& respond) {
          respond(on_request(request));
        });
    if (!server) return fail(server.error());
    server_ = std::move(*server);
    const auto started = post_login_step(
        client_, "start",
        {{"code_challenge", oidc::challenge_of(verifier_)}, {"port", server_->port()}});
    if (!started) return fail(started.error());
    state_ = text_of(*started, "state");
    const std::string url = text_of(*started, "url");
    if (state_.empty() || !config::is_protected_url(url))
      return fail(ErrorCode::Corrupt, "the server's response has no https address for the login");
    print_line("To log in, open this address in a browser on this machine:\n\n  " + url + "\n\n");
    std::fflush(stdout);
    if (opens_browser) open_in_browser(url);
    timer_->start(kLoginTimeout, [this] { loop_.stop(); });
    loop_.run();
    return session_;
  }

 private:
  // Any page can send requests to this port, so one without the state does not end the login.
  net::Response on_request(const net::Request& request) {
    const auto query = [&request](std::string_view name) {
      const net::QueryParameter* parameter = request.find_query(name);
      return parameter == nullptr ? std::string() : parameter->value;
    };
    net::Response response;
    response.headers = {{"Content-Type", "text/plain; charset=utf-8"}, {"Connection", "close"}};
    if (state_.empty() || request.path != oidc::kLoopbackPath ||
        !auth::is_same_secret(query("state"), state_)) {
      response.status = 404;
      response.body = "This is not the login that the command is waiting for.\n";
      return response;
    }
    state_.clear();
    if (query("error").empty()) {
      session_ = post_login_step(client_, "token",
                                 {{"code", query("code")}, {"code_verifier", verifier_}});
    } else {
      session_ =
          fail(ErrorCode::Unauthenticated,
               "the identity provider refused the login: " + oidc::quote_briefly(query("error")) +
                   " " + oidc::quote_briefly(query("error_description")));
    }
    response.body = session_ ? "You are logged in. You can close this tab.\n"
                             : "The login failed. See the terminal for the reason.\n";
    timer_->start(seconds(1), [this] { loop_.stop(); });
    loop_.post([this] { server_->stop([this] { loop_.stop(); }); });
    return response;
  }

  const ApiClient& client_;
  const std::string verifier_ = oidc::make_verifier();
  std::string state_;
  net::Loop loop_;
  const std::unique_ptr<Timer> timer_ = loop_.make_timer();
  std::unique_ptr<net::HttpServer> server_;
  Result<json::object> session_ =
      fail(ErrorCode::Timeout, "the login was not completed within 10 minutes");
};

Result<Reply> run_login(const Flags& flags) {
  const ApiClient client = client_of(flags);
  const auto port = config::read_int(flags.get("callback-port", kLoginOptions));
  if (port != 0 && port < 1024) return usage_error("--callback-port must be at least 1024");
  const auto session = BrowserLogin(client).run(
      static_cast<std::uint16_t>(port), !config::read_bool(flags.get("no-browser", kLoginOptions)));
  if (!session) return fail(session.error());
  for (const std::string& url : client.base_urls()) {
    if (auto saved = save_token(url, text_of(*session, "secret")); !saved)
      return fail(saved.error());
  }
  Reply reply{.data = json::object{{"name", text_of(*session, "name")},
                                   {"expire_time", text_of(*session, "expire_time")}},
              .text = "Logged in as " + text_of(*session, "name") + " until " +
                      exact_time_of(*session, "expire_time")};
  if (const auto other = read_client_settings(flags);
      other && !(other->token.empty() && other->username.empty()))
    reply.notes = {"warning: a token or password is set, and takes precedence over this login"};
  return reply;
}

// Any one of the servers can do it.
Result<void> revoke_session(const ApiClient& client, const std::string& secret,
                            const std::vector<std::string>& urls) {
  Result<void> revoked;
  for (const std::string& url : urls) {
    ApiClient server = client.pinned_to(url);
    server.set_authorization([&secret](const std::string&) { return "Bearer " + secret; });
    revoked = server.call("POST", "/v1/auth/logout").transform([](const auto&) {});
    if (revoked) break;
  }
  return revoked;
}

// The token stays on disk if it cannot be revoked, so that the command can be repeated.
Result<Reply> run_logout(const Flags& flags) {
  if (flags.has("token"))
    return usage_error("--token is not supported; revoke a token with `dkron acl token delete`");
  const ApiClient client = client_of(flags);
  std::map<std::string, std::vector<std::string>> urls_by_secret;
  for (const std::string& url : client.base_urls()) {
    const auto secret = find_saved_token(url);
    if (!secret) return fail(secret.error());
    if (!secret->empty()) urls_by_secret[*secret].push_back(url);
  }
  for (const auto& [secret, urls] : urls_by_secret) {
    if (auto revoked = revoke_session(client, secret, urls); !revoked) return fail(revoked.error());
    for (const std::string& url : urls) {
      if (auto erased = erase_saved_token(url); !erased) return fail(erased.error());
    }
  }
  const bool was_logged_in = !urls_by_secret.empty();
  return Reply{.data = json::object{{"was_logged_in", was_logged_in}},
               .text = was_logged_in
                           ? "Logged out"
                           : "Not logged in to " + without_credentials(client.base_url())};
}

}  // namespace

Command login_command() {
  Command command;
  command.name = "login";
  command.summary = "Log in with single sign-on";
  command.description =
      "Logs in through the cluster's identity provider in a browser, and saves a session\n"
      "token under ~/.config/dkron/tokens. Commands use it for the same --api-addr when they\n"
      "have no other credentials.";
  command.options = kLoginOptions;
  command.is_ours = true;
  command.run = run_login;
  return command;
}

Command logout_command() {
  Command command;
  command.name = "logout";
  command.summary = "Revoke and delete the token that dkron login saved";
  command.options = kPlainOptions;
  command.is_ours = true;
  command.run = run_logout;
  return command;
}

}  // namespace dkron::cli
