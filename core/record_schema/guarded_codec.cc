#include "core/record_schema/guarded_codec.h"

#include <fmt/format.h>

#include "core/base/result.h"
#include "core/record_schema/exact_json.h"

namespace kz::schema {
namespace {

template <class Call>
auto call_guarded(const Call& call) -> decltype(call()) {
  try {
    auto result = call();
    if (!result) return failure(shortened(result.error().text(), kErrorBytesMax));
    return result;
  } catch (const std::bad_alloc&) {
    return failure("there is not enough memory for it");
  } catch (const std::exception& e) {  // a failed check in libprotobuf 3.21
    return failure("internal error: " + shortened(e.what(), kErrorBytesMax));
  }
}

class GuardedCodec final : public Codec {
 public:
  explicit GuardedCodec(std::unique_ptr<Codec> codec) : codec_(std::move(codec)) {}
  SchemaType type() const override { return codec_->type(); }

  Fallible<std::string> decode(std::string_view data, const MessageIndexes& message) const override {
    if (data.size() > kJsonBytesMax) return failure(fmt::format("more than {} bytes of data", kJsonBytesMax));
    return call_guarded([&] { return codec_->decode(data, message); });
  }
  Fallible<std::string> encode(std::string_view json, const MessageIndexes& message) const override {
    if (json.size() > kJsonBytesMax) return failure(fmt::format("more than {} bytes of JSON", kJsonBytesMax));
    return call_guarded([&] { return codec_->encode(json, message); });
  }
  std::vector<std::string> ignored_rules() const override { return codec_->ignored_rules(); }
  Fallible<MessageIndexes> find_message(std::string_view name) const override {
    return call_guarded([&] { return codec_->find_message(name); });
  }
  std::string message_name(const MessageIndexes& message) const override { return codec_->message_name(message); }
  void mark_branches(Json& value) const override { codec_->mark_branches(value); }

 private:
  std::unique_ptr<Codec> codec_;
};

}  // namespace

Fallible<void> check_schema_bytes(size_t bytes) {
  if (bytes <= kSchemaBytesMax) return {};
  return failure(fmt::format("the schema and its references have more than {} bytes", kSchemaBytesMax));
}

Fallible<std::unique_ptr<Codec>> compile_guarded(std::string_view text, std::span<const NamedSchema> references,
                                                 const std::function<Fallible<std::unique_ptr<Codec>>()>& compile) {
  size_t bytes = text.size();
  for (const NamedSchema& reference : references) bytes += reference.text.size();
  KZ_RETURN_IF_ERROR(check_schema_bytes(bytes));
  KZ_TRY(auto codec, call_guarded(compile));
  return std::make_unique<GuardedCodec>(std::move(codec));
}

}  // namespace kz::schema
