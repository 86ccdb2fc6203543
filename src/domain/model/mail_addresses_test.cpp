#include "domain/model/mail_addresses.h"

#include <gtest/gtest.h>

namespace dkron::model {
namespace {

std::string show_mail_addresses(std::string_view text) {
  const MailAddresses parsed = parse_mail_addresses(text);
  std::string shown;
  for (const MailAddress& one : parsed.valid) shown += one.name + "<" + one.address + ">";
  for (const std::string& one : parsed.invalid) shown += "!" + one;
  return shown;
}

TEST(MailAddresses, are_split_at_every_usual_separator) {
  for (const char* text :
       {"a@b,c@d", " a@b; c@d; ", "a@b\r\nc@d", "a@b c@d", "<a@b> <c@d>", "mailto:a@b,,c@d"})
    EXPECT_EQ(show_mail_addresses(text), "<a@b><c@d>") << text;
  EXPECT_EQ(show_mail_addresses(" "), "");
}

TEST(MailAddresses, may_have_names) {
  EXPECT_EQ(show_mail_addresses(R"("Doe, J; \"x\"" <j@x>; O'Neil <o@x>, p@x (Ops, night))"),
            R"(Doe, J; "x"<j@x>O'Neil<o@x>Ops, night<p@x>)");
  EXPECT_EQ(show_mail_addresses("5\" disk <a@b>, c@d"), "5\" disk<a@b><c@d>");
}

TEST(MailAddresses, name_the_entries_that_are_not_addresses) {
  EXPECT_EQ(show_mail_addresses("Doe, John <j@x>"), "John<j@x>!Doe");
  for (const std::string text : {"ops", "@b", "a@", "a b@c", "<a@b", "a@b/c@d", "a@b and c@d"})
    EXPECT_EQ(show_mail_addresses(text), "!" + text);
}

}  // namespace
}  // namespace dkron::model
