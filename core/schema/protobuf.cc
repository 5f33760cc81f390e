// The only file that includes libprotobuf's headers, which are slow to compile.
#include "core/schema/protobuf.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>

#include "core/base/result.h"
#include "core/bytes/base64.h"
#include "core/kafka/json_text.h"
#include "core/schema/exact_json.h"
#include "core/schema/logical_types.h"
#include "core/schema/protobuf_imports.h"
#include "core/schema/protobuf_wire.h"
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

// libprotobuf's parser recurses without a limit.
bool is_nested_too_deeply(std::string_view text) {
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  FirstProtoError ignored;
  pb::io::Tokenizer tokens(&input, &ignored);
  for (std::string closers; tokens.Next();) {
    const std::string& token = tokens.current().text;
    if (token == "{" || token == "<") closers += token == "{" ? '}' : '>';
    if (token.size() == 1 && closers.ends_with(token)) closers.pop_back();
    if (closers.size() > kDepthMax) return true;
  }
  return false;
}

std::optional<pb::FileDescriptorProto> serialized_proto_file(std::string_view text) {
  pb::FileDescriptorProto file;
  const auto bytes = from_base64(text);
  if (!bytes || !file.ParseFromString(*bytes)) return std::nullopt;
  return file;
}

SchemaResult<pb::FileDescriptorProto> parse_proto_file(std::string_view text) {
  if (auto file = serialized_proto_file(text)) return std::move(*file);
  if (is_nested_too_deeply(text)) return std::unexpected(fmt::format("nested more than {} levels deep", kDepthMax));
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  FirstProtoError error;
  pb::io::Tokenizer tokens(&input, &error);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  pb::FileDescriptorProto file;
  if (!parser.Parse(&tokens, &file) || !error.text.empty()) return std::unexpected(error.text);
  return file;
}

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

// Writes a message as JSON. libprotobuf's own printer has no limits, drops unknown fields and is several times slower.
// The methods return false after they have set error_.
class ProtobufPrinter {
 public:
  explicit ProtobufPrinter(pb::DynamicMessageFactory& factory) : factory_(factory) {}

  SchemaResult<std::string> run(const pb::Descriptor& type, std::string_view data) {
    if (!parse_and_print(type, data, 0)) return std::unexpected(error_.text());
    return std::move(out_);
  }

 private:
  using Field = pb::FieldDescriptor;

  bool reject(std::string message) {
    error_.message = std::move(message);
    return false;
  }

  bool parse_and_print(const pb::Descriptor& type, std::string_view data, int depth) {
    pb::Message* parsed = factory_.GetPrototype(&type)->New(&arena_);
    if (parsed->ParseFromArray(data.data(), static_cast<int>(data.size()))) return message(*parsed, depth);
    return reject("the data is not a valid " + std::string(type.full_name()));
  }

  bool message(const pb::Message& m, int depth) {
    if (depth > kDepthMax) return reject(fmt::format("nested more than {} levels deep", kDepthMax));
    const pb::Descriptor& type = *m.GetDescriptor();
    const pb::Reflection& reflection = *m.GetReflection();
    if (has_special_form(type)) return special_form(m, depth);
    out_ += '{';
    for (int i = 0; i < type.field_count(); ++i) {
      const Field& f = *type.field(i);
      if (f.has_presence() && !reflection.HasField(m, &f)) continue;
      if (!member(m, f, f.name(), depth)) return false;
    }
    std::vector<const Field*> present;
    if (type.extension_range_count() > 0) reflection.ListFields(m, &present);
    for (const Field* f : present) {
      if (f->is_extension() && !member(m, *f, "[" + std::string(f->full_name()) + "]", depth)) return false;
    }
    if (!unknown_fields(reflection.GetUnknownFields(m))) return false;
    out_ += '}';
    return true;
  }

  bool member(const pb::Message& m, const Field& f, std::string_view name, int depth) {
    append_json_comma(out_);
    out_.append(1, '"').append(name).append("\":");
    return field(m, f, depth) || error_.in_member(name);
  }

  bool unknown_fields(const pb::UnknownFieldSet& fields) {
    std::string data;
    if (fields.empty() || !fields.SerializeToString(&data)) return true;
    const auto object = decode_protobuf_by_number(data);
    if (!object) return reject("the fields that the schema lacks cannot be shown");
    append_json_comma(out_);
    out_.append(*object, 1, object->size() - 2);
    return true;
  }

  bool field(const pb::Message& m, const Field& f, int depth) {
    if (!f.is_repeated()) return value(m, f, -1, depth);
    out_ += f.is_map() ? '{' : '[';
    for (int i = 0, count = m.GetReflection()->FieldSize(m, &f); i < count; ++i) {
      append_json_comma(out_);
      if (f.is_map() ? map_entry(m.GetReflection()->GetRepeatedMessage(m, &f, i), depth) : value(m, f, i, depth))
        continue;
      return error_.in_element(static_cast<size_t>(i));
    }
    out_ += f.is_map() ? '}' : ']';
    return true;
  }

  bool map_entry(const pb::Message& entry, int depth) {
    const size_t start = out_.size();
    if (!value(entry, *entry.GetDescriptor()->map_key(), -1, depth)) return false;
    if (out_[start] != '"') out_.insert(start, 1, '"') += '"';
    out_ += ':';
    return value(entry, *entry.GetDescriptor()->map_value(), -1, depth);
  }

  // `index` is -1 unless the field is repeated.
  bool value(const pb::Message& m, const Field& f, int index, int depth) {
    const pb::Reflection& r = *m.GetReflection();
#define KZ_GET(Type) (index < 0 ? r.Get##Type(m, &f) : r.GetRepeated##Type(m, &f, index))
    switch (f.cpp_type()) {
      case Field::CPPTYPE_INT32:
        kafka::json_number(out_, int64_t{KZ_GET(Int32)});
        break;
      case Field::CPPTYPE_UINT32:
        kafka::json_number(out_, int64_t{KZ_GET(UInt32)});
        break;
      case Field::CPPTYPE_INT64:
        kafka::json_string(out_, std::to_string(KZ_GET(Int64)));
        break;
      case Field::CPPTYPE_UINT64:
        kafka::json_string(out_, std::to_string(KZ_GET(UInt64)));
        break;
      case Field::CPPTYPE_FLOAT:
        append_json_float(out_, KZ_GET(Float));
        break;
      case Field::CPPTYPE_DOUBLE:
        append_json_float(out_, KZ_GET(Double));
        break;
      case Field::CPPTYPE_BOOL:
        out_ += KZ_GET(Bool) ? "true" : "false";
        break;
      case Field::CPPTYPE_ENUM:
        enum_value(*f.enum_type(), KZ_GET(EnumValue));
        break;
      case Field::CPPTYPE_STRING:
        kafka::json_string(out_, f.type() == Field::TYPE_BYTES ? to_base64(KZ_GET(String)) : KZ_GET(String));
        break;
      case Field::CPPTYPE_MESSAGE:
        if (!message(KZ_GET(Message), depth + 1)) return false;
        break;
    }
#undef KZ_GET
    return out_.size() <= kJsonBytesMax || reject(fmt::format("more than {} bytes of JSON", kJsonBytesMax));
  }

  void enum_value(const pb::EnumDescriptor& type, int number) {
    if (type.full_name() == "google.protobuf.NullValue") {
      out_ += "null";
    } else if (const pb::EnumValueDescriptor* known = type.FindValueByNumber(number)) {
      kafka::json_string(out_, known->name());
    } else {
      kafka::json_number(out_, int64_t{number});
    }
  }

  static bool has_special_form(const pb::Descriptor& type) {
    return type.well_known_type() != pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
  }

  bool special_form(const pb::Message& m, int depth) {
    const pb::Descriptor& type = *m.GetDescriptor();
    switch (type.well_known_type()) {
      case pb::Descriptor::WELLKNOWNTYPE_ANY:
        return any(m, depth);
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
        return timestamp(m);
      case pb::Descriptor::WELLKNOWNTYPE_DURATION:
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK: {
        std::string text;
        const auto status = pb::util::MessageToJsonString(m, &text);
        out_ += text;
        return status.ok() || reject(std::string(status.message()));
      }
      case pb::Descriptor::WELLKNOWNTYPE_VALUE: {
        const Field* kind = m.GetReflection()->GetOneofFieldDescriptor(m, type.oneof_decl(0));
        return field(m, kind != nullptr ? *kind : *type.field(0), depth);
      }
      default:  // Struct, ListValue and the wrappers are their only field
        return field(m, *type.field(0), depth);
    }
  }

  bool timestamp(const pb::Message& m) {
    const int64_t seconds = m.GetReflection()->GetInt64(m, m.GetDescriptor()->field(0));
    const int32_t nanos = m.GetReflection()->GetInt32(m, m.GetDescriptor()->field(1));
    auto text = time_text({TimeType::Kind::kLocalTimestamp, 0}, seconds);
    if (!text || nanos < 0 || nanos > 999'999'999) return reject("the timestamp is out of range");
    if (nanos > 0) *text += fmt::format(".{:09}", nanos);
    while (nanos > 0 && text->ends_with("000")) text->resize(text->size() - 3);
    out_.append(1, '"').append(*text).append("Z\"");
    return true;
  }

  // A type that the schema does not import is shown in base64.
  bool any(const pb::Message& m, int depth) {
    const std::string url = m.GetReflection()->GetString(m, m.GetDescriptor()->field(0));
    const std::string data = m.GetReflection()->GetString(m, m.GetDescriptor()->field(1));
    if (url.empty() && data.empty()) {
      out_ += "{}";
      return true;
    }
    any_bytes_ += data.size();  // each level of nesting holds a copy
    if (any_bytes_ > kJsonBytesMax) return reject(fmt::format("more than {} bytes in Any fields", kJsonBytesMax));
    const pb::Descriptor* type =
        m.GetDescriptor()->file()->pool()->FindMessageTypeByName(url.substr(url.rfind('/') + 1));
    const bool is_wrapped = type == nullptr || has_special_form(*type);
    out_ += "{\"@type\":";
    kafka::json_string(out_, url);
    if (is_wrapped) out_ += ",\"value\":";
    const size_t start = out_.size();
    if (type == nullptr) {
      kafka::json_bytes(out_, as_bytes(data));
    } else if (!parse_and_print(*type, data, depth + 1)) {
      return false;
    }
    if (is_wrapped) {
      out_ += '}';
    } else {
      out_.replace(start, 1, out_[start + 1] == '}' ? "" : ",");  // its fields continue this object
    }
    return true;
  }

  pb::DynamicMessageFactory& factory_;
  pb::Arena arena_;
  std::string out_;
  size_t any_bytes_ = 0;
  FieldError error_;
};

class ProtobufCodec final : public Codec {
 public:
  SchemaResult<void> load(std::string_view text, const ImportReader& read_import) {
    counts_map_entries_ = serialized_proto_file(text).has_value();
    KZ_TRY(pb::FileDescriptorProto file, parse_proto_file(text));
    KZ_TRY(file_, build(std::move(file), "(schema)", read_import, 0));
    return {};
  }

  SchemaType type() const override { return SchemaType::kProtobuf; }

  SchemaResult<std::string> decode(std::string_view data, const MessageIndexes& message) const override {
    KZ_TRY(const pb::Descriptor* descriptor, message_at(message));
    return ProtobufPrinter(factory_).run(*descriptor, data);
  }

  SchemaResult<std::string> encode(std::string_view json, const MessageIndexes& message) const override {
    KZ_TRY(const pb::Descriptor* descriptor, message_at(message));
    KZ_RETURN_IF_ERROR(Json::parse(json));  // libprotobuf accepts more than JSON
    const std::unique_ptr<pb::Message> parsed(factory_.GetPrototype(descriptor)->New());
    const auto status = pb::util::JsonStringToMessage(std::string(json), parsed.get());
    if (!status.ok()) return std::unexpected(std::string(trim(std::string(status.message()))));
    if (!parsed->IsInitialized()) return std::unexpected("missing fields: " + parsed->InitializationErrorString());
    return parsed->SerializeAsString();
  }

  SchemaResult<MessageIndexes> find_message(std::string_view name) const override {
    const pb::Descriptor* found = pool_.FindMessageTypeByName(std::string(name));
    if (found == nullptr) found = pool_.FindMessageTypeByName(std::string(file_->package()) + "." + std::string(name));
    MessageIndexes indexes;
    for (const pb::Descriptor* d = found; d != nullptr; d = d->containing_type()) {
      const auto siblings = messages_in(d->containing_type(), counts_map_entries_);
      indexes.insert(indexes.begin(), static_cast<int32_t>(std::ranges::find(siblings, d) - siblings.begin()));
    }
    if (found != nullptr && message_at(indexes) == found) return indexes;
    const auto full_name = [](const pb::Descriptor* d) { return std::string(d->full_name()); };
    return std::unexpected(fmt::format("the schema has no message {}; it has {}", name,
                                       join(messages_in(nullptr, false), ", ", full_name)));
  }

  std::string message_name(const MessageIndexes& message) const override {
    const auto descriptor = message_at(message);
    return descriptor ? std::string((*descriptor)->full_name()) : "";
  }

 private:
  SchemaResult<const pb::FileDescriptor*> build(pb::FileDescriptorProto file, const std::string& name,
                                                const ImportReader& read_import, int depth) {
    if (depth > kDepthMax) return std::unexpected("the imports form a cycle");
    // The printer relies on the fields of the well-known types.
    if (well_known_file(name) == nullptr && uses_well_known_package(file)) {
      return std::unexpected("a schema must not define types in the package google.protobuf");
    }
    for (const std::string& import : file.dependency()) {
      if (pool_.FindFileByName(import) != nullptr) continue;
      KZ_TRY(pb::FileDescriptorProto imported, read_proto_import(import, read_import));
      KZ_RETURN_IF_ERROR(build(std::move(imported), import, read_import, depth + 1));
    }
    file.set_name(name);
    FirstProtoError error;
    if (const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &error)) return built;
    return std::unexpected(error.text);
  }

  static SchemaResult<pb::FileDescriptorProto> read_proto_import(const std::string& name, const ImportReader& read) {
    if (const pb::FileDescriptor* known = well_known_file(name)) {
      pb::FileDescriptorProto file;
      known->CopyTo(&file);
      return file;
    }
    auto text = read(name);
    if (!text) text = common_proto_file(name);
    if (!text) return std::unexpected("the import " + name + " was not found");
    auto file = parse_proto_file(*text);
    if (!file) return std::unexpected(name + ": " + file.error());
    return file;
  }

  // The messages in `parent`, or at the top level if that is null.
  std::vector<const pb::Descriptor*> messages_in(const pb::Descriptor* parent, bool with_map_entries) const {
    std::vector<const pb::Descriptor*> messages;
    for (int i = 0; i < (parent ? parent->nested_type_count() : file_->message_type_count()); ++i) {
      const pb::Descriptor* d = parent ? parent->nested_type(i) : file_->message_type(i);
      if (with_map_entries || !d->options().map_entry()) messages.push_back(d);
    }
    return messages;
  }

  SchemaResult<const pb::Descriptor*> message_at(const MessageIndexes& indexes) const {
    const pb::Descriptor* found = nullptr;
    for (const int32_t index : indexes) {
      auto messages = messages_in(found, counts_map_entries_);
      if (index >= std::ssize(messages)) messages = messages_in(found, true);
      found = index >= 0 && index < std::ssize(messages) ? messages[static_cast<size_t>(index)] : nullptr;
      if (found == nullptr) break;
    }
    if (found != nullptr) return found;
    return std::unexpected(fmt::format("the schema has no message at [{}]", fmt::join(indexes, ", ")));
  }

  pb::DescriptorPool pool_;
  mutable pb::DynamicMessageFactory factory_{&pool_};
  const pb::FileDescriptor* file_ = nullptr;
  // Each map field has a hidden nested message. Clients that register a descriptor count these in message indexes,
  // and those that register text do not.
  bool counts_map_entries_ = false;
};

}  // namespace

SchemaResult<std::unique_ptr<Codec>> compile_protobuf(std::string_view text, const ImportReader& read_import) {
#if !KZ_PROTOBUF_22
  [[maybe_unused]] static const auto kPreviousHandler = pb::SetLogHandler(nullptr);  // errors are returned instead
#endif
  auto codec = std::make_unique<ProtobufCodec>();
  KZ_RETURN_IF_ERROR(codec->load(text, read_import));
  return codec;
}

}  // namespace kz::schema
