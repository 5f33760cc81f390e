#include "cmd/kafka/records/payloads.h"

#include <algorithm>

#include "core/base/error_text.h"
#include "core/text/java_regex.h"
#include "core/text/utf8.h"
#include "storage/fs.h"

namespace kz::cmd {

namespace {
constexpr size_t kLetters = size_t{4} << 20;
}

Payloads Payloads::of_size(size_t bytes, int64_t seed) {
  Payloads p(seed);
  p.size_ = bytes;
  p.letters_.resize(std::max(kLetters, bytes + 1));
  for (char& c : p.letters_) c = static_cast<char>('A' + p.random_.next_int(26));
  return p;
}

Payloads Payloads::of_numbers() {
  Payloads p(0);
  p.number_ = 0;
  return p;
}

std::expected<Payloads, ToolError> Payloads::of_file(const std::string& path, const std::string& delimiter,
                                                     int64_t seed) {
  const auto invalid = [](std::string message, std::string hint_text) {
    return std::unexpected(ToolError("java.lang.IllegalArgumentException", std::move(message), std::move(hint_text)));
  };
  auto text = storage::posix_fs().read_file(path, kBytesMax);
  if (!text || text->empty()) {
    return invalid("File does not exist or empty file provided.",
                   path + (text ? " is empty" : " cannot be read: " + error_text(text.error())) +
                       "; --payload-file takes a text file with one record per line");
  }
  const auto regex = JavaRegex::compile(delimiter);
  if (!regex) return invalid(delimiter + ": " + regex.error().text(), "--payload-delimiter is a regular expression");
  std::string repaired;
  if (repair_utf8(*text, repaired)) *text = std::move(repaired);
  Payloads p(seed);
  for (const std::string_view line : regex->split(*text)) p.lines_.emplace_back(line);
  if (p.lines_.empty()) return invalid("bound must be positive", "the file contains only delimiters");
  return p;
}

Bytes Payloads::next() {
  if (number_) {
    letters_ = std::to_string((*number_)++);
    return as_bytes(letters_);
  }
  if (!lines_.empty()) {
    return as_bytes(lines_[static_cast<size_t>(random_.next_int(static_cast<int32_t>(lines_.size())))]);
  }
  if (at_ + size_ > letters_.size()) at_ = ++round_ % std::max<size_t>(1, letters_.size() - size_);
  const Bytes out = as_bytes(std::string_view(letters_).substr(at_, size_));
  at_ += size_;
  return out;
}

}  // namespace kz::cmd
