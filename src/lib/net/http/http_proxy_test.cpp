#include "lib/net/http/http_proxy.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace dkron::net {
namespace {

bool is_direct(const std::string& no_proxy, const std::string& url) {
  return choose_proxy({"p:1", "p:1", no_proxy}, url).empty();
}

TEST(HttpProxy, is_chosen_by_the_scheme) {
  EXPECT_EQ(choose_proxy({"a:1", "b:2", ""}, "HTTP://h/"), "http://a:1");
  EXPECT_EQ(choose_proxy({"a:1", "b:2", ""}, "https://h/"), "http://b:2");
  EXPECT_EQ(choose_proxy({"a:1", "", ""}, "https://h/"), "");
  EXPECT_EQ(choose_proxy({"http://u:p@a/", "", ""}, "http://h/"), "http://u:p@a:80");
  EXPECT_EQ(choose_proxy({"u@b:p@a:1", "", ""}, "http://h/"), "http://u%40b:p@a:1");
  EXPECT_EQ(choose_proxy({"socks5://a:9", "", ""}, "http://h/"), "socks5h://a:9");
}

TEST(HttpProxy, is_never_used_for_loopback) {
  for (const char* url : {"http://localhost:1", "http://127.9.9.9/", "https://[::1]:8/"})
    EXPECT_TRUE(is_direct("", url)) << url;
  EXPECT_FALSE(is_direct("", "http://128.0.0.1/"));
}

TEST(HttpProxy, reads_no_proxy_as_go_does) {
  using Case = std::pair<const char*, const char*>;
  for (const auto& [list, url] : {Case{"x, *", "http://h"},
                                  {"Foo.test", "http://foo.test"},
                                  {"foo.test", "http://a.foo.test"},
                                  {"*.foo.test", "http://a.foo.test"},
                                  {"foo.test:443", "https://foo.test"},
                                  {"192.0.2.0/25", "http://192.0.2.127"},
                                  {"192.0.2.1:81", "http://192.0.2.1:81"},
                                  {"2001:db8::/32", "http://[2001:db8::5]"},
                                  {"2001:db8:0::5", "http://[2001:db8::5]"},
                                  {"[2001:db8::5]:80", "http://[2001:db8::5]"}})
    EXPECT_TRUE(is_direct(list, url)) << list << " " << url;
  for (const auto& [list, url] : {Case{".foo.test", "http://foo.test"},
                                  {"foo.test", "http://barfoo.test"},
                                  {"foo.test:443", "http://foo.test"},
                                  {"192.0.2.0/25", "http://192.0.2.128"},
                                  {"192.0.2.0/99,,:80", "http://192.0.2.0"},
                                  {"2.1", "http://192.0.2.1"}})
    EXPECT_FALSE(is_direct(list, url)) << list << " " << url;
}

TEST(HttpProxy, prefers_the_upper_case_variable) {
  ::setenv("HTTP_PROXY", "upper", 1);
  ::setenv("http_proxy", "lower", 1);
  EXPECT_EQ(proxy_settings_from_environment().http, "upper");
  ::setenv("HTTP_PROXY", "", 1);
  EXPECT_EQ(proxy_settings_from_environment().http, "lower");
  ::unsetenv("HTTP_PROXY");
  ::unsetenv("http_proxy");
}

}  // namespace
}  // namespace dkron::net
