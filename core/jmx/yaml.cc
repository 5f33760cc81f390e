// The only file that includes libyaml.
#include "core/jmx/yaml.h"

#include <fmt/format.h>
#include <yaml.h>

#include <algorithm>
#include <map>

#include "core/base/check.h"
#include "core/base/result.h"
#include "core/text/unicode.h"

namespace kz::jmx {
namespace {

class YamlReader {
 public:
  explicit YamlReader(std::string_view text) {
    const int initialized = yaml_parser_initialize(&parser_);
    KZ_ASSERT_MSG(initialized != 0, "out of memory");
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const yaml_char_t*>(text.empty() ? "" : text.data()),
                                 text.size());
  }
  ~YamlReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;

  Fallible<YamlNode> document() {
    KZ_RETURN_IF_ERROR(next());  // the start of the stream
    KZ_RETURN_IF_ERROR(next());
    if (event_.type == YAML_STREAM_END_EVENT) return YamlNode();
    KZ_RETURN_IF_ERROR(next());
    KZ_TRY(YamlNode root, node(0));
    KZ_RETURN_IF_ERROR(next());  // the end of the document
    KZ_RETURN_IF_ERROR(next());
    if (event_.type != YAML_STREAM_END_EVENT) return problem("the file has a second document");
    return root;
  }

 private:
  using Kind = YamlNode::Kind;
  static constexpr size_t kDepthMax = 16;
  static constexpr size_t kNodeBytes = 16;  // what a node counts, besides its text

  static std::string text_of(const yaml_char_t* text) { return text ? reinterpret_cast<const char*>(text) : ""; }
  std::unexpected<Failure> problem(std::string_view what) const {
    return failure(fmt::format("line {}: {}", event_.start_mark.line + 1, what));
  }

  Fallible<void> next() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_) != 0) return {};
    return failure(fmt::format("line {}: invalid YAML: {}", parser_.problem_mark.line + 1,
                               parser_.problem ? parser_.problem : "out of memory"));
  }

  // Counts a copy of the node toward the limits.
  Fallible<void> charge(const YamlNode& copied, size_t depth) {
    bytes_ += kNodeBytes + copied.key.size() + copied.text.size();
    if (depth > kDepthMax) return problem(fmt::format("the nesting is deeper than {} levels", kDepthMax));
    if (bytes_ > kYamlBytesMax)
      return problem(fmt::format("the document expands to more than {} bytes", kYamlBytesMax));
    for (const YamlNode& item : copied.items) KZ_RETURN_IF_ERROR(charge(item, depth + 1));
    return {};
  }

  // Reads the node that the current event starts.
  Fallible<YamlNode> node(size_t depth) {
    YamlNode out{.line = event_.start_mark.line + 1};
    std::string anchor;
    if (event_.type == YAML_ALIAS_EVENT) {
      const auto found = anchors_.find(text_of(event_.data.alias.anchor));
      if (found == anchors_.end()) return problem("the alias refers to no earlier anchor");
      KZ_RETURN_IF_ERROR(charge(found->second, depth));
      return found->second;
    }
    if (event_.type == YAML_SCALAR_EVENT) {
      const auto& scalar = event_.data.scalar;
      out.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
      const bool null = scalar.plain_implicit && (out.text.empty() || out.text == "~" || out.text == "null");
      out.kind = null ? Kind::kNull : Kind::kScalar;
      anchor = text_of(scalar.anchor);
    } else {
      out.kind = event_.type == YAML_MAPPING_START_EVENT ? Kind::kMap : Kind::kList;
      anchor = text_of(out.kind == Kind::kMap ? event_.data.mapping_start.anchor : event_.data.sequence_start.anchor);
    }
    KZ_RETURN_IF_ERROR(charge(out, depth));
    if (out.kind == Kind::kMap || out.kind == Kind::kList) KZ_RETURN_IF_ERROR(read_items(out, depth + 1));
    if (anchor.empty()) return out;
    KZ_RETURN_IF_ERROR(charge(out, depth));
    return anchors_[anchor] = out;
  }

  Fallible<void> read_items(YamlNode& parent, size_t depth) {
    std::map<std::string, YamlNode> entries;
    while (true) {
      KZ_RETURN_IF_ERROR(next());
      if (event_.type == YAML_SEQUENCE_END_EVENT || event_.type == YAML_MAPPING_END_EVENT) break;
      KZ_TRY(YamlNode item, node(depth));
      if (parent.kind == Kind::kList) {
        parent.items.push_back(std::move(item));
        continue;
      }
      KZ_RETURN_IF_ERROR(next());
      KZ_TRY(YamlNode value, node(depth));
      if (item.text != "<<") {
        value.key = item.text;
        value.line = item.line;
        entries[item.text] = std::move(value);
        continue;
      }
      for (const YamlNode& merged : value.kind == Kind::kList ? value.items : std::vector{value}) {
        if (merged.kind != Kind::kMap) return problem("<< must refer to a map");
        for (const YamlNode& entry : merged.items) entries.try_emplace(entry.key, entry);
      }
    }
    for (auto& [key, entry] : entries) parent.items.push_back(std::move(entry));
    return {};
  }

  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::map<std::string, YamlNode> anchors_;
  size_t bytes_ = 0;
};

}  // namespace

Fallible<YamlNode> parse_yaml(std::string_view text) {
  // Like Java's reader, accept a comment in another encoding.
  std::u32string codes = decode_utf8(text);
  std::ranges::replace_if(codes, [](char32_t code) { return code >= 0xDC00 && code <= 0xDCFF; }, U'\uFFFD');
  return YamlReader(encode_utf8(codes)).document();
}

}  // namespace kz::jmx
