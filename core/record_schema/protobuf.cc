// libprotobuf only parses and checks the schema. Its headers for that are slow to compile.
#include "core/record_schema/protobuf.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <map>
#include <set>

#include "core/base/result.h"
#include "core/bytes/base64.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/guarded_codec.h"
#include "core/record_schema/protobuf_decoder.h"
#include "core/record_schema/protobuf_encoder.h"
#include "core/record_schema/protobuf_imports.h"
#include "core/text/byte_order_mark.h"
#include "core/text/join.h"
#include "core/text/text.h"

// Release 22 replaced the logging and the error collectors' methods.
#define KZ_PROTOBUF_22 (GOOGLE_PROTOBUF_VERSION >= 4022000)

namespace kz::schema {
namespace {

namespace pb = google::protobuf;

// Keeps the first error of the tokenizer, the parser or the descriptor pool.
class FirstProtoError final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
 public:
#if KZ_PROTOBUF_22
  using Text = absl::string_view;
  void RecordError(int line, int, Text message) override { add(fmt::format("line {}", line + 1), message); }
  void RecordError(Text, Text element, const pb::Message*, ErrorLocation, Text message) override {
    add(element, message);
  }
#else
  using Text = const std::string&;
  void AddError(int line, int, Text message) override { add(fmt::format("line {}", line + 1), message); }
  void AddError(Text, Text element, const pb::Message*, ErrorLocation, Text message) override { add(element, message); }
#endif
  std::string text;

 private:
  void add(Text place, Text message) {
    if (text.empty()) text = std::string(place) + ": " + std::string(message);
  }
};

// Ends the text soon after the first error. The parser would go on, with work that the limits do not foresee.
class TextUntilError final : public pb::io::CopyingInputStream {
 public:
  TextUntilError(std::string_view text, const FirstProtoError& error) : rest_(text), error_(error) {}
  int Read(void* buffer, int size) override {
    const size_t count = error_.text.empty() ? rest_.copy(static_cast<char*>(buffer), static_cast<size_t>(size)) : 0;
    rest_.remove_prefix(count);
    return static_cast<int>(count);
  }

 private:
  std::string_view rest_;
  const FirstProtoError& error_;
};

// Parses the files of one schema, and limits what reaches libprotobuf. Its parser and its descriptor pool recurse
// without a limit, and take quadratic time or worse for some input.
class ProtoFileParser {
 public:
  struct File {
    pb::FileDescriptorProto proto{};
    bool is_text = false;
  };

  Fallible<File> parse(std::string_view text) {
    KZ_RETURN_IF_ERROR(check_schema_bytes(bytes_ += text.size()));
    File file;
    const auto serialized = from_base64(text);
    if (serialized) KZ_RETURN_IF_ERROR(count_tokens(serialized->size() / 4));
    file.is_text = !serialized || !file.proto.ParseFromString(*serialized);
    if (file.is_text) {
      KZ_TRY(const std::string checked, check_tokens(text));
      KZ_TRY(file.proto, parse_text(checked));
    }
    file.proto.clear_source_code_info();
    if (std::ranges::count(file.proto.package(), '.') > kNestingMax) return failure("a name is too long");
    KZ_RETURN_IF_ERROR(apply_limits(file.proto, file.proto.package().size()));
    return file;
  }

 private:
  static constexpr int kNestingMax = 32;
  static constexpr size_t kTokensMax = 150'000;
  static constexpr size_t kNameBytesMax = 512;  // of a full name, which each field stores
  static constexpr size_t kRangeComparisonsMax = 1'000'000;
  // Newer parsers reject the option map_entry, which registries have written. It has this name while they run.
  static constexpr const char* kMapEntryAlias = "explicit_map_entry";

  Fallible<void> count_tokens(size_t count) {
    if ((tokens_ += count) <= kTokensMax) return {};
    return failure("the schema has too many definitions");
  }

  // Returns the text for the parser: the tokens on their original lines.
  Fallible<std::string> check_tokens(std::string_view text) {
    text = without_byte_order_mark(text);
    FirstProtoError error;
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&input, &error);
    std::string out;
    // For each open block, how often an optional field has each name. The parser takes cubic time for duplicates.
    std::vector<std::map<std::string, int>> blocks(1);
    bool in_optional = false;
    for (int line = 0; tokens.Next() && error.text.empty();) {
      KZ_RETURN_IF_ERROR(count_tokens(1));
      const std::string &token = tokens.current().text, &previous = tokens.previous().text;
      if (token == "{") blocks.emplace_back();
      if (token == "}" && previous != "=" && blocks.size() > 1) blocks.pop_back();  // "default = }" is a value
      if (std::ssize(blocks) > kNestingMax) return failure(fmt::format("nested more than {} levels deep", kNestingMax));
      if (previous == ";" || previous == "{" || previous == "}") in_optional = token == "optional";
      if (token == "=" && std::exchange(in_optional, false) && ++blocks.back()[lower(previous)] > 4) {
        return failure(fmt::format("line {}: {} is already defined", line + 1, previous));
      }
      for (; line < tokens.current().line; ++line) out += '\n';
      out.append(previous == "option" && token == "map_entry" ? kMapEntryAlias : token).append(1, ' ');
    }
    if (!error.text.empty()) return failure(error.text);
    // Without a syntax, newer parsers write a warning to standard error.
    return trim(out).starts_with("syntax") || trim(out).starts_with("edition") ? out : "syntax = \"proto2\"; " + out;
  }

  static Fallible<pb::FileDescriptorProto> parse_text(std::string_view text) {
    constexpr int kBlockBytes = 256;
    FirstProtoError error;
    TextUntilError source(text, error);
    pb::io::CopyingInputStreamAdaptor input(&source, kBlockBytes);
    pb::io::Tokenizer tokens(&input, &error);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&error);
    pb::FileDescriptorProto file;
    if (!parser.Parse(&tokens, &file) || !error.text.empty()) return failure(error.text);
    return file;
  }

  // The options that affect the data, or whether the schema is valid.
  static bool is_needed_option(std::string_view name) {
    constexpr std::string_view kNeeded[] = {
        "allow_alias", "deprecated_legacy_json_field_conflicts", "features", "map_entry", "message_set_wire_format",
        "packed"};
    return std::ranges::find(kNeeded, name) != std::end(kNeeded);
  }

  static void drop_other_options(pb::Message& options) {
    const pb::Reflection& reflection = *options.GetReflection();
    reflection.MutableUnknownFields(&options)->Clear();
    std::vector<const pb::FieldDescriptor*> fields;
    reflection.ListFields(options, &fields);
    for (const pb::FieldDescriptor* f : fields) {
      if (f->name() != "uninterpreted_option") {
        if (!is_needed_option(f->name())) reflection.ClearField(&options, f);
        continue;
      }
      for (int i = reflection.FieldSize(options, f); i-- > 0;) {
        auto& option = static_cast<pb::UninterpretedOption&>(*reflection.MutableRepeatedMessage(&options, f, i));
        auto& name = *option.mutable_name();
        const bool is_plain = (name.size() == 1 || name.size() == 2) &&
                              std::ranges::none_of(name, [](const auto& part) { return part.is_extension(); });
        if (is_plain && name[0].name_part() == kMapEntryAlias) {
          name[0].set_name_part("map_entry");
          // Newer descriptor pools decide what is a map before they interpret options.
          const pb::FieldDescriptor* map_entry = options.GetDescriptor()->FindFieldByName("map_entry");
          if (map_entry != nullptr) reflection.SetBool(&options, map_entry, option.identifier_value() == "true");
        }
        if (is_plain && is_needed_option(name[0].name_part())) continue;
        reflection.SwapElements(&options, f, i, reflection.FieldSize(options, f) - 1);
        reflection.RemoveLast(&options, f);
      }
    }
  }

  // Applies the limits to any part of a FileDescriptorProto. `scope_bytes` is the length of the enclosing names.
  Fallible<void> apply_limits(pb::Message& part, size_t scope_bytes) {
    const pb::Reflection& reflection = *part.GetReflection();
    std::vector<const pb::FieldDescriptor*> fields;
    reflection.ListFields(part, &fields);  // "name" is the first
    size_t ranges = 0, members = 0;
    for (const pb::FieldDescriptor* f : fields) {
      const std::string_view name = f->name();
      const int count = f->is_repeated() ? reflection.FieldSize(part, f) : 1;
      (name.ends_with("_range") ? ranges : members) += static_cast<size_t>(count);
      for (int i = 0; i < count; ++i) {
        if (f->message_type() != nullptr) {
          pb::Message& inner =
              f->is_repeated() ? *reflection.MutableRepeatedMessage(&part, f, i) : *reflection.MutableMessage(&part, f);
          if (name == "options") drop_other_options(inner);
          KZ_RETURN_IF_ERROR(apply_limits(inner, scope_bytes));
        } else if (f->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING && name != "default_value") {
          const size_t bytes =
              (f->is_repeated() ? reflection.GetRepeatedString(part, f, i) : reflection.GetString(part, f)).size();
          if (name == "name") scope_bytes += bytes + 1;
          if (std::max(bytes, scope_bytes) > kNameBytesMax) return failure("a name is too long");
        }
      }
    }
    if ((range_comparisons_ += ranges * (ranges + members)) <= kRangeComparisonsMax) return {};
    return failure("the schema has too many reserved or extension ranges");
  }

  size_t bytes_ = 0, tokens_ = 0, range_comparisons_ = 0;
};

// Naming the types also makes a static link include their files.
const pb::FileDescriptor* well_known_file(std::string_view name) {
  for (const pb::Descriptor* type :
       {pb::Any::descriptor(), pb::Api::descriptor(), pb::Duration::descriptor(), pb::Empty::descriptor(),
        pb::FieldMask::descriptor(), pb::FileDescriptorProto::descriptor(), pb::SourceContext::descriptor(),
        pb::Struct::descriptor(), pb::Timestamp::descriptor(), pb::Type::descriptor(), pb::BoolValue::descriptor()}) {
    if (type->file()->name() == name) return type->file();
  }
  return nullptr;
}

// Whether the file could define a type google.protobuf.NAME, which nested messages can also do.
bool uses_well_known_package(const pb::FileDescriptorProto& file) {
  return file.package() == "google.protobuf" || std::ranges::any_of(file.message_type(), [&](const auto& message) {
           return file.package().empty() ? message.name() == "google"
                                         : file.package() == "google" && message.name() == "protobuf";
         });
}

class ProtobufCodec final : public Codec {
 public:
  Fallible<void> load(std::string_view text, const ImportReader& read_import) {
    KZ_TRY(auto file, parser_.parse(text));
    KZ_TRY(file_, build(file.proto, "(schema)", read_import, 0));
    for (int i = 0; file.is_text && i < file_->message_type_count(); ++i) {
      find_generated_entries(file.proto.message_type(i), *file_->message_type(i));
    }
    return {};
  }

  SchemaType type() const override { return SchemaType::kProtobuf; }

  Fallible<std::string> decode(std::string_view data, const MessageIndexes& message) const override {
    KZ_TRY(const pb::Descriptor* descriptor, message_at(message));
    return decode_protobuf(*descriptor, data);
  }

  Fallible<std::string> encode(std::string_view json, const MessageIndexes& message) const override {
    KZ_TRY(const pb::Descriptor* descriptor, message_at(message));
    KZ_TRY(const Json value, Json::parse(json));
    return encode_protobuf(*descriptor, value);
  }

  // The rules are options, which the parser has dropped. A schema that has any imports their definitions.
  std::vector<std::string> ignored_rules() const override {
    std::vector<std::string> rules;
    for (const std::string file : {"buf/validate/validate.proto", "validate/validate.proto"}) {
      if (pool_.FindFileByName(file) != nullptr) rules.push_back("the options of " + file);
    }
    return rules;
  }

  Fallible<MessageIndexes> find_message(std::string_view name) const override {
    const pb::Descriptor* found = pool_.FindMessageTypeByName(std::string(name));
    if (found == nullptr) found = pool_.FindMessageTypeByName(std::string(file_->package()) + "." + std::string(name));
    MessageIndexes indexes;
    for (const pb::Descriptor* d = found; d != nullptr; d = d->containing_type()) {
      const auto siblings = messages_in(d->containing_type(), false);
      indexes.insert(indexes.begin(), static_cast<int32_t>(std::ranges::find(siblings, d) - siblings.begin()));
    }
    if (found != nullptr && message_at(indexes) == found) return indexes;
    const auto full_name = [](const pb::Descriptor* d) { return std::string(d->full_name()); };
    return failure(fmt::format("the schema has no message {}; it has {}", name,
                               join(messages_in(nullptr, false), ", ", full_name)));
  }

  std::string message_name(const MessageIndexes& message) const override {
    const auto descriptor = message_at(message);
    return descriptor ? std::string((*descriptor)->full_name()) : "";
  }

 private:
  void find_generated_entries(const pb::DescriptorProto& parsed, const pb::Descriptor& built) {
    // An option that the text spells out is also among the uninterpreted ones.
    if (parsed.options().map_entry() && parsed.options().uninterpreted_option().empty())
      generated_entries_.insert(&built);
    for (int i = 0; i < built.nested_type_count(); ++i) {
      find_generated_entries(parsed.nested_type(i), *built.nested_type(i));
    }
  }

  Fallible<const pb::FileDescriptor*> build(pb::FileDescriptorProto& file, const std::string& name,
                                            const ImportReader& read_import, int depth) {
    if (depth > kDepthMax) return failure("the imports form a cycle");
    // The codec relies on the fields of the well-known types.
    if (well_known_file(name) == nullptr && uses_well_known_package(file)) {
      return failure("a schema must not define types in the package google.protobuf");
    }
    for (const std::string& import : file.dependency()) {
      if (pool_.FindFileByName(import) != nullptr) continue;
      KZ_TRY(pb::FileDescriptorProto imported, read_proto_import(import, read_import));
      KZ_RETURN_IF_ERROR(build(imported, import, read_import, depth + 1));
    }
    file.set_name(name);
    FirstProtoError error;
    if (const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &error)) return built;
    return failure(error.text);
  }

  Fallible<pb::FileDescriptorProto> read_proto_import(const std::string& name, const ImportReader& read) {
    if (const pb::FileDescriptor* known = well_known_file(name)) {
      pb::FileDescriptorProto file;
      known->CopyTo(&file);
      return file;
    }
    auto text = read(name);
    if (!text) text = common_proto_file(name);
    if (!text) return failure("the import " + name + " was not found");
    KZ_TRY(auto file, with_context(parser_.parse(*text), name));
    return std::move(file.proto);
  }

  // The messages in `parent`, or at the top level if that is null.
  std::vector<const pb::Descriptor*> messages_in(const pb::Descriptor* parent, bool with_generated) const {
    std::vector<const pb::Descriptor*> messages;
    for (int i = 0; i < (parent ? parent->nested_type_count() : file_->message_type_count()); ++i) {
      const pb::Descriptor* d = parent ? parent->nested_type(i) : file_->message_type(i);
      if (with_generated || !generated_entries_.contains(d)) messages.push_back(d);
    }
    return messages;
  }

  Fallible<const pb::Descriptor*> message_at(const MessageIndexes& indexes) const {
    const pb::Descriptor* found = nullptr;
    for (const int32_t index : indexes) {
      auto messages = messages_in(found, false);
      if (index >= std::ssize(messages)) messages = messages_in(found, true);
      found = index >= 0 && index < std::ssize(messages) ? messages[static_cast<size_t>(index)] : nullptr;
      if (found == nullptr) break;
    }
    if (found != nullptr) return found;
    return failure(fmt::format("the schema has no message at [{}]", fmt::join(indexes, ", ")));
  }

  pb::DescriptorPool pool_;
  const pb::FileDescriptor* file_ = nullptr;
  ProtoFileParser parser_;
  // The nested messages that stand for the map<> fields of a text. Message indexes do not count them.
  std::set<const pb::Descriptor*> generated_entries_;
};

}  // namespace

Fallible<std::unique_ptr<Codec>> compile_protobuf(std::string_view text, const ImportReader& read_import) {
#if !KZ_PROTOBUF_22
  [[maybe_unused]] static const auto kPreviousHandler = pb::SetLogHandler(nullptr);  // errors are returned instead
#endif
  return compile_guarded(text, {}, [&]() -> Fallible<std::unique_ptr<Codec>> {
    auto codec = std::make_unique<ProtobufCodec>();
    KZ_RETURN_IF_ERROR(codec->load(text, read_import));
    return codec;
  });
}

}  // namespace kz::schema
