#include "cmd/terminal/rows.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <cstring>
#include <string>
#include <utility>

#include "cmd/terminal/display_width.h"
#include "core/base/check.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

namespace json = boost::json;

bool is_number(const json::value& v) { return v.is_int64() || v.is_uint64() || v.is_double(); }
bool is_scalar(const json::value& v) { return !v.is_object() && !v.is_array(); }

// JSON and YAML must be UTF-8; names and records need not be.
std::string json_quoted(std::string_view text) { return valid_utf8(json::serialize(json::string(text))); }

// Serializes JSON on one line. Boost's serializer would print 12.5 as 1.25E1.
std::string compact(const json::value& v) {
  if (const auto* list = v.if_array()) return "[" + join(*list, ",", compact) + "]";
  if (const auto* map = v.if_object()) {
    return "{" + join(*map, ",", [](const auto& m) { return json_quoted(m.key()) + ":" + compact(m.value()); }) + "}";
  }
  if (v.is_string()) return json_quoted(v.get_string());
  return v.is_double() ? fmt::format("{}", v.get_double()) : json::serialize(v);
}

// Returns the size in bytes of the first character if it must be escaped although JSON allows it, and 0 otherwise. YAML
// parsers reject DEL, the C1 controls, U+FFFE and U+FFFF, and treat U+2028 and U+2029 as line breaks. Terminals
// interpret the C1 controls.
size_t unprintable_size(std::string_view text) {
  if (text[0] == '\x7f') return 1;
  if (text[0] == '\xc2') return text.size() > 1 && (text[1] & 0xE0) == 0x80 ? 2 : 0;
  if (text[0] == '\xe2') return text.starts_with("\xe2\x80\xa8") || text.starts_with("\xe2\x80\xa9") ? 3 : 0;
  return text[0] == '\xef' && (text.starts_with("\xef\xbf\xbe") || text.starts_with("\xef\xbf\xbf")) ? 3 : 0;
}

std::string printable(std::string_view json_text) {
  std::string out;
  while (!json_text.empty()) {
    const size_t size = unprintable_size(json_text);
    if (size == 0) out += json_text[0];
    if (size > 0) each_utf16(json_text.substr(0, size), [&](char16_t c) { out += fmt::format("\\u{:04x}", int{c}); });
    json_text.remove_prefix(std::max<size_t>(size, 1));
  }
  return out;
}

std::string scalar_text(const json::value& v) {
  if (v.is_null()) return "-";
  return v.is_string() ? std::string(v.get_string()) : compact(v);
}

std::string cell_text(const json::value& v) {
  std::string out;
  if (const auto* list = v.if_array()) {
    for (const auto& item : *list) append_separated(out, ",", cell_text(item));
    return out;
  }
  if (const auto* map = v.if_object()) {
    for (const auto& [key, value] : *map) append_separated(out, ",", std::string(key) + "=" + cell_text(value));
    return out;
  }
  return scalar_text(v);
}

std::string title(std::string_view key) {
  std::string out(key);
  for (char& c : out) c = c == '_' ? '-' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return out;
}

// Prints one line per top-level member, and one line per element in an array of objects.
void json_text(std::string& out, const json::value& v, size_t indent) {
  const std::string margin(indent + 2, ' ');
  const char* separator = "\n";
  if (const auto* list = v.if_array(); list != nullptr && !list->empty() && list->front().is_object()) {
    out += "[";
    for (const auto& item : *list) {
      out += std::exchange(separator, ",\n") + margin + compact(item);
    }
    out += "\n" + std::string(indent, ' ') + "]";
  } else if (const auto* map = v.if_object(); map != nullptr && !map->empty() && indent == 0) {
    out += "{";
    for (const auto& [key, value] : *map) {
      out += std::exchange(separator, ",\n") + margin + json_quoted(key) + ": ";
      json_text(out, value, indent + 2);
    }
    out += "\n}";
  } else {
    out += compact(v);
  }
}

// Omits the quotes only if both YAML 1.1 and 1.2 parse the plain scalar as this same string.
std::string yaml_string(std::string_view text) {
  static constexpr std::string_view kWords[] = {"true", "false", "yes", "no", "on", "off", "null", "y", "n"};
  const std::string lowercase = lower(text);
  const auto letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const bool plain =
      !lowercase.empty() && letter(lowercase[0]) &&
      std::find(std::begin(kWords), std::end(kWords), lowercase) == std::end(kWords) &&
      std::all_of(lowercase.begin(), lowercase.end(), [&](char c) {
        return letter(c) || (c >= '0' && c <= '9') || std::string_view("._-/").find(c) != std::string_view::npos;
      });
  return plain ? std::string(text) : printable(json_quoted(text));
}

// Arrays of scalars and empty collections use flow style.
void yaml_text(std::string& out, const json::value& v, size_t indent) {
  const auto* map = v.if_object();
  const auto* list = v.if_array();
  if (map != nullptr && !map->empty()) {
    bool first = true;
    for (const auto& [key, value] : *map) {
      if (!std::exchange(first, false)) out.append(indent, ' ');
      out += yaml_string(key) + ":";
      const bool block = (value.is_object() && !value.get_object().empty()) ||
                         (value.is_array() && !value.get_array().empty() && !is_scalar(value.get_array().front()));
      out += block ? "\n" + std::string(indent + 2, ' ') : " ";
      yaml_text(out, value, indent + 2);
    }
  } else if (list != nullptr && !list->empty() && !is_scalar(list->front())) {
    bool first = true;
    for (const auto& item : *list) {
      if (!std::exchange(first, false)) out.append(indent, ' ');
      out += "- ";
      yaml_text(out, item, indent + 2);
    }
  } else {
    out += (v.is_string() ? yaml_string(v.get_string()) : printable(compact(v))) + "\n";
  }
}

std::string toned(Tone tone, std::string_view text) {
  static constexpr const char* kCodes[] = {"", "\x1b[32m", "\x1b[33m", "\x1b[31m", "\x1b[2m"};
  if (tone == Tone::kPlain) return std::string(text);
  return kCodes[static_cast<size_t>(tone)] + std::string(text) + "\x1b[0m";
}

// A table cell. Cells are packed into a string as: tone (1 byte), size (4 bytes), text.
struct Cell {
  Tone tone;
  std::string_view text;
};
void put_cell(std::string& cells, const Cell& cell) {
  const auto size = static_cast<uint32_t>(cell.text.size());
  cells += static_cast<char>(cell.tone);
  cells.append(reinterpret_cast<const char*>(&size), sizeof size);
  cells += cell.text;
}
Cell take_cell(std::string_view& cells) {
  Cell cell{static_cast<Tone>(cells[0]), {}};
  uint32_t size;
  std::memcpy(&size, cells.data() + 1, sizeof size);
  cell.text = cells.substr(1 + sizeof size, size);
  cells.remove_prefix(1 + sizeof size + size);
  return cell;
}

}  // namespace

Format format_of(std::string_view name) {
  static constexpr std::pair<std::string_view, Format> kFormats[] = {{"table", Format::kTable},
                                                                     {"wide", Format::kWide},
                                                                     {"json", Format::kJson},
                                                                     {"jsonl", Format::kJsonLines},
                                                                     {"yaml", Format::kYaml}};
  for (const auto& [known, format] : kFormats) {
    if (name == known) return format;
  }
  return Format::kClassic;
}

bool use_color(int fd) {
  const char* off = std::getenv("NO_COLOR");
  const char* terminal = std::getenv("TERM");
  return (off == nullptr || *off == '\0') && isatty(fd) == 1 && terminal != nullptr &&
         std::string_view(terminal) != "dumb";
}

void put_toned(Output& out, Tone tone, std::string_view text) {
  use_color() ? out.put_verbatim(toned(tone, escape_controls(text))) : out.put(text);
}

std::string escape_to_one_line(std::string text) {
  const char* const end = text.data() + text.size();
  for (const char* p = text.data(); p != end; ++p) {
    const auto c = static_cast<unsigned char>(*p);
    if (c < ' ' || (c >= 0x7f && unprintable_size({p, end}) > 0))
      return escape_controls(printable(json::serialize(json::string(text))));
  }
  return escape_controls(text);
}

std::string progress_bar(int64_t percent) {
  constexpr int64_t kWidth = 10;
  const auto done = static_cast<size_t>(std::clamp<int64_t>(percent, 0, 100) * kWidth / 100);
  return std::string(done, '#') + std::string(kWidth - done, '-') + fmt::format(" {:>3}", percent);
}

Rows::Rows(Format format, std::span<const Column> columns)
    : format_(format), columns_(columns), terminal_(isatty(STDOUT_FILENO) == 1) {
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (!columns_[i].wide || format_ == Format::kWide) shown_.push_back({i, std::string_view(columns_[i].key).size()});
  }
}

// Returns the chunk to which the next row is appended.
std::string& Rows::text() {
  constexpr size_t kPart = 16 << 10;
  if (text_.empty() || text_.back().size() >= kPart) text_.emplace_back().reserve(kPart + kPart / 8);
  return text_.back();
}

void Rows::add_values(json::array row) {
  KZ_ASSERT(row.size() == columns_.size());
  ++count_;
  std::string& text = this->text();
  if (format_ <= Format::kWide) return store_cells(text, row);
  json::object object;
  for (size_t i = 0; i < columns_.size(); ++i) object.emplace(columns_[i].key, std::move(row[i]));
  const json::value item(std::move(object));
  if (format_ == Format::kYaml) {
    text += "- ";
    yaml_text(text, item, 2);
  } else if (format_ == Format::kJson) {
    text += (count_ == 1 ? "[\n  " : ",\n  ") + compact(item);
  } else {
    text += compact(item) + "\n";
  }
  if (early_ != nullptr) flush_rows(*early_);
}

void Rows::store_cells(std::string& cells, const json::array& row) {
  for (TableColumn& s : shown_) {
    const Column& column = columns_[s.index];
    const json::value& value = row[s.index];
    const bool bar = terminal_ && column.bar && value.is_int64();
    std::string text = bar ? progress_bar(value.get_int64()) : escape_to_one_line(cell_text(value));
    if (text.empty()) text = "-";      // keeps the number of fields per line constant for awk
    constexpr size_t kWidthMax = 512;  // one long record must not widen every line
    if (const size_t width = display_width(text); width <= kWidthMax) s.width = std::max(s.width, width);
    const bool estimate = text.size() > 1 && text[0] == '~' && text.find_first_not_of("0123456789", 1) == text.npos;
    s.right = s.right && (is_number(value) || value.is_null() || estimate);
    put_cell(cells, {column.tone == nullptr ? Tone::kPlain : column.tone(value), text});
  }
}

void Rows::flush_rows(Output& out) {
  for (const std::string& part : text_) out.put(part);
  text_.clear();
}

void Rows::print(Output& out) {
  if (format_ <= Format::kWide) return print_table(out);
  flush_rows(out);
  if (format_ == Format::kJson && count_ > 0) out.put("\n]\n");
  if (format_ != Format::kJsonLines && count_ == 0) out.put("[]\n");
}

void Rows::print_table(Output& out) const {
  const bool colored = use_color();
  std::string line;
  const auto print_line = [&](const std::vector<Cell>& cells) {
    line.clear();
    for (size_t i = 0; i < shown_.size(); ++i) {
      const size_t padding = shown_[i].width - std::min(shown_[i].width, display_width(cells[i].text));
      line.append((i == 0 ? 0 : 2) + (shown_[i].right ? padding : 0), ' ');
      line += colored ? std::string_view(toned(cells[i].tone, cells[i].text)) : cells[i].text;
      if (!shown_[i].right && i + 1 < shown_.size()) line.append(padding, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out.put_verbatim(line + "\n");  // escape_to_one_line has escaped the cells
  };
  std::vector<std::string> titles;
  for (const TableColumn& s : shown_) titles.push_back(title(columns_[s.index].key));
  std::vector<Cell> cells;
  for (const std::string& text : titles) cells.push_back({Tone::kDim, text});
  print_line(cells);
  for (std::string_view part : text_) {
    while (!part.empty()) {
      for (Cell& cell : cells) cell = take_cell(part);
      print_line(cells);
    }
  }
}

void print_document(Output& out, Format format, const json::value& document) {
  std::string text;
  if (format == Format::kYaml) {
    yaml_text(text, document, 0);
  } else if (format == Format::kJson) {
    json_text(text, document, 0);
    text += "\n";
  } else if (const auto* list = document.if_array()) {
    for (const auto& item : *list) text += compact(item) + "\n";
  } else {
    text = compact(document) + "\n";
  }
  out.put(text);
}

}  // namespace kz::cmd
