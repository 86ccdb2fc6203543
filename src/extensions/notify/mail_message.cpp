#include "extensions/notify/mail_message.h"

#include <algorithm>

#include "extensions/notify/time_format.h"
#include "lib/base/text/go_text.h"

namespace dkron::notify {
namespace {

constexpr std::size_t kLineBytes = 76;
// An encoded word of this length fits on a line after "Subject: ".
constexpr std::size_t kEncodedWordBytes = 66;
// RFC 5322 limits a line to 998 bytes. Longer text is encoded, which allows folding anywhere.
constexpr std::size_t kPlainHeaderBytes = 400;

void append_escape(std::string* out, char c) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  const auto byte = static_cast<unsigned char>(c);
  *out += '=';
  *out += kDigits[byte >> 4];
  *out += kDigits[byte & 15];
}

bool is_mail_alphanumeric(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool is_atom_character(char c) {
  return is_mail_alphanumeric(c) ||
         std::string_view("!#$%&'*+-/=?^_`{|}~").find(c) != std::string_view::npos;
}

// Valid UTF-8, with a blank for each control character.
std::string one_line(std::string_view text) {
  std::string line;
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    const char32_t rune = go::decode_rune(text, &size);
    line += rune < 0x20 || (rune >= 0x7f && rune < 0xa0) ? " " : utf8(rune);
  }
  return line;
}

bool needs_encoding(std::string_view text) {
  return text.size() > kPlainHeaderBytes ||
         std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

// RFC 2047: one encoded word per line, each of whole characters.
std::string encode_words(std::string_view text) {
  constexpr std::string_view kStart = "=?UTF-8?q?";
  std::string encoded(kStart);
  std::size_t word_offset = 0;
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    go::decode_rune(text, &size);
    std::string character;
    for (const char c : text.substr(0, size)) {
      if (is_mail_alphanumeric(c) || c == ' ') {
        character += c == ' ' ? '_' : c;
      } else {
        append_escape(&character, c);
      }
    }
    if (encoded.size() - word_offset + character.size() + 2 > kEncodedWordBytes) {
      encoded += "?=\r\n ";
      word_offset = encoded.size();
      encoded += kStart;
    }
    encoded += character;
  }
  return encoded + "?=";
}

// A subject that the operator has already encoded, through the prefix, stays as it is.
std::string format_subject(std::string_view subject) {
  const std::string line = one_line(subject);
  return needs_encoding(line) ? encode_words(line) : line;
}

std::string format_mailbox(const model::MailAddress& mailbox) {
  const std::string name = one_line(mailbox.name);
  if (name.empty()) return mailbox.address;
  const std::string address = " <" + mailbox.address + ">";
  if (needs_encoding(name)) return encode_words(name) + "\r\n" + address;
  if (std::ranges::all_of(name, [](char c) { return c == ' ' || is_atom_character(c); }))
    return name + address;
  return go::quote(name) + address;
}

// "Doe, John <j@x>" is one sender, although a list of recipients would be split at the comma.
std::string format_sender(std::string_view from) {
  const auto parsed = model::parse_mail_addresses(from);
  if (parsed.valid.empty()) return "";
  model::MailAddress sender = parsed.valid.front();
  if (!parsed.invalid.empty() && from.find('<') != from.npos)
    sender.name = go::trim_space(from.substr(0, from.find('<')));
  return format_mailbox(sender);
}

std::string format_recipients(const std::vector<model::MailAddress>& recipients) {
  std::string text;
  for (const model::MailAddress& recipient : recipients) {
    const std::string mailbox = format_mailbox(recipient);
    const bool fits =
        text.size() + mailbox.size() + std::string_view("To: , ").size() <= kLineBytes;
    if (!text.empty()) text += fits ? ", " : ",\r\n ";
    text += mailbox;
  }
  return text;
}

// The ID contains a node's name, which can be any text.
std::string format_message_id(std::string_view id) {
  const std::size_t at = id.rfind('@');
  std::string text;
  for (std::size_t i = 0; i < id.size(); ++i) {
    if (i == at || id[i] == '.' || is_atom_character(id[i])) {
      text += id[i];
    } else {
      append_escape(&text, id[i]);
    }
  }
  return "<" + text + ">";
}

// Mail programs group the replies to one message, even if they do not have that message.
std::string format_thread(std::string_view id) {
  if (id.empty()) return "";
  return "\r\nIn-Reply-To: " + format_message_id(id) + "\r\nReferences: " + format_message_id(id);
}

std::string quoted_printable(std::string_view text) {
  std::string encoded;
  std::size_t line = 0;  // Its beginning.
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\n' || text.substr(i, 2) == "\r\n") {
      i += text[i] == '\r' ? 1 : 0;
      encoded += "\r\n";
      line = encoded.size();
      continue;
    }
    if (encoded.size() - line > kLineBytes - 4) {
      encoded += "=\r\n";
      line = encoded.size();
    }
    const bool ends_line = i + 1 == text.size() || text[i + 1] == '\n' || text[i + 1] == '\r';
    const bool is_blank = text[i] == ' ' || text[i] == '\t';
    const bool is_plain = text[i] > ' ' && text[i] < 0x7f && text[i] != '=';
    if (is_plain || (is_blank && !ends_line)) {
      encoded += text[i];
    } else {
      append_escape(&encoded, text[i]);
    }
  }
  return encoded;
}

}  // namespace

std::string render_mail(const Mail& mail) {
  return "From: " + format_sender(mail.from) + "\r\nTo: " + format_recipients(mail.to) +
         "\r\nSubject: " + format_subject(mail.subject) +
         "\r\nDate: " + format_time({mail.date}, "Mon, 02 Jan 2006 15:04:05 -0700") +
         "\r\nMessage-Id: " + format_message_id(mail.message_id) + format_thread(mail.thread_id) +
         "\r\nMIME-Version: 1.0\r\n"
         "Content-Type: text/plain; charset=UTF-8\r\n"
         "Content-Transfer-Encoding: quoted-printable\r\n"
         "Auto-Submitted: auto-generated\r\n\r\n" +
         quoted_printable(mail.body) + "\r\n";
}

}  // namespace dkron::notify
