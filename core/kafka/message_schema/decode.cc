#include "core/base/broker_ids.h"
#include "core/bytes/reader.h"
#include "core/kafka/decode_request.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema {
namespace {

// A handler typically builds an object for each array entry, often with a copy of the enclosing names, such as the
// topic name for each partition. Each entry is charged for that, however small it is on the wire.
constexpr size_t kEntryWeight = 128;

class Decoder {
 public:
  Decoder(const Message& message, Reader& r, int16_t version, const RequestDecoding& limits)
      : message_(message), r_(r), version_(version), flexible_(message.is_flexible(version)), limits_(limits) {}

  size_t weight() const { return weight_; }

  // Responses are exempt from the limit, because their size follows from the client's own request.
  bool too_heavy() const {
    return weight_ > limits_.weight_max && !std::string_view(message_.name).ends_with("Response");
  }

  void object(const Struct& fields, std::byte* at) {
    for (const Field& f : fields.fields) {
      if (f.in.has(version_)) value(*f.type, at + f.offset, f.in);
    }
    if (flexible_) tags(fields, at);
  }

 private:
  void tags(const Struct& fields, std::byte* at) {
    for (uint32_t count = r_.uvarint(); count > 0 && r_.ok(); --count) {
      const uint32_t tag = r_.uvarint();
      const size_t size = r_.uvarint();
      if (size > r_.remaining()) return r_.set_failed();
      const size_t end = r_.position() + size;
      if (const Field* f = find(fields, tag))
        value(*f->type, at + f->offset, f->in);
      else
        r_.skip(size);
      if (r_.ok() && r_.position() != end) r_.set_failed();
    }
  }
  const Field* find(const Struct& fields, uint32_t tag) const {
    for (const Field& f : fields.tagged) {
      if (f.tag == tag && f.in.has(version_)) return &f;
    }
    return nullptr;
  }

  void value(const Type& type, std::byte* at, const Versions& in) {
    switch (type.kind) {
      case Kind::kBool:
        value_at<bool>(at) = r_.boolean();
        return;
      case Kind::kInt8:
        value_at<int8_t>(at) = r_.i8();
        return;
      case Kind::kInt16:
        value_at<int16_t>(at) = r_.i16();
        return;
      case Kind::kInt32:
        value_at<int32_t>(at) = r_.i32();
        return;
      case Kind::kInt64:
        value_at<int64_t>(at) = r_.i64();
        return;
      case Kind::kDouble:
        value_at<double>(at) = r_.f64();
        return;
      case Kind::kErrorCode:
        value_at<ErrorCode>(at) = static_cast<ErrorCode>(r_.i16());
        return;
      case Kind::kUuid:
        value_at<Uuid>(at).high = r_.u64();
        value_at<Uuid>(at).low = r_.u64();
        return;
      case Kind::kString:
      case Kind::kBytes:
      case Kind::kArray:
        return sized(type, at, length(type), in);
      case Kind::kRecords: {
        const int64_t n = length(type);
        value_at<RecordsOut>(at) = n < 0 ? RecordsOut() : RecordsOut(r_.slice(static_cast<size_t>(n)));
        return;
      }
      case Kind::kBrokerIds:
        return broker_ids(value_at<BrokerIds>(at), length(type));
      case Kind::kStruct:
        return object(*type.fields, at);
      case Kind::kOptional: {
        if (type.element->kind == Kind::kStruct) {  // a negative presence byte means null (KIP-893)
          if (std::byte* present = type.renew(at, r_.i8() < 0 ? 0 : 1)) object(*type.element->fields, present);
          return;
        }
        const int64_t n = length(*type.element);
        if (n >= 0) return sized(*type.element, type.renew(at, 1), n, in);
        if (!in.nullable(version_)) return r_.set_failed();
        type.renew(at, 0);
        return;
      }
    }
  }
  // Decodes a string, bytes or array value of length `n`. A negative length (null) is invalid here.
  void sized(const Type& type, std::byte* at, int64_t n, const Versions& in) {
    if (n < 0) return r_.set_failed();
    const auto count = static_cast<size_t>(n);
    if (count <= r_.remaining() &&
        (type.kind == Kind::kString || (type.kind == Kind::kBytes && !limits_.share_frame))) {
      weight_ += count;
      if (too_heavy()) return r_.set_failed();
    }
    if (type.kind == Kind::kString) {
      value_at<std::string>(at).assign(as_text(r_.raw(count)));
      names_ = {names_.bytes + count, true};
    } else if (type.kind == Kind::kBytes) {
      value_at<Slice>(at) = limits_.share_frame ? r_.slice(count) : Slice::copy_of(r_.raw(count));
    } else {
      elements(type, at, count, in);
    }
  }
  void elements(const Type& type, std::byte* at, size_t count, const Versions& in) {
    const Type& element = *type.element;
    // Reject a count that the remaining bytes cannot hold before allocating memory for it. A short array costs less
    // than this check, and fails when its elements are read.
    constexpr size_t kShortArray = 8;
    if ((count > kShortArray && count > r_.remaining() / bytes_min(element)) || !weigh(element, count)) {
      type.renew(at, 0);
      return r_.set_failed();
    }
    std::byte* each = type.renew(at, count);
    const Names outer = names_;
    for (size_t i = 0; i < count && r_.ok(); ++i, each += element.size) {
      names_ = {outer.bytes, false};
      value(element, each, in);
    }
    names_ = outer;
  }
  bool weigh(const Type& element, size_t count) {
    // An int32 array next to a name is a partition list, and each element is charged as an entry. Other int32 arrays,
    // such as replica lists, are charged at their actual size.
    weight_ += count * (element.kind != Kind::kInt32 || names_.own ? kEntryWeight + names_.bytes : sizeof(int32_t));
    return !too_heavy();
  }
  void broker_ids(BrokerIds& ids, int64_t n) {
    if (n < 0 || static_cast<size_t>(n) > r_.remaining() / sizeof(BrokerId)) return r_.set_failed();
    weight_ += static_cast<size_t>(n) * sizeof(BrokerId);
    ids.reset(static_cast<size_t>(n));
    for (BrokerId& id : ids) id = r_.i32();
  }
  // Returns the minimum encoded size of one value in this version.
  size_t bytes_min(const Type& type) const {
    switch (type.kind) {
      case Kind::kStruct: {
        const size_t n = size_of(*type.fields, type.fields->defaults, version_, flexible_);
        return n > 0 ? n : 1;
      }
      case Kind::kString:
      case Kind::kBytes:
      case Kind::kRecords:
      case Kind::kBrokerIds:
      case Kind::kArray:
      case Kind::kOptional:
        return flexible_ ? 1 : 2;
      default:
        return type.size;  // numbers and UUIDs have the same size on the wire and in memory
    }
  }
  // Reads a length, where -1 means null. An invalid length fails the reader and returns 0.
  int64_t length(const Type& type) {
    const bool is_string = type.kind == Kind::kString;
    const int64_t n = flexible_ ? int64_t{r_.uvarint()} - 1 : is_string ? r_.i16() : r_.i32();
    if (r_.ok() && n >= -1 && n <= (is_string ? static_cast<int64_t>(kStringBytesMax) : INT32_MAX)) return n;
    r_.set_failed();
    return 0;
  }

  // The total size of the strings decoded so far in the current entry and the entries that enclose it.
  struct Names {
    size_t bytes = 0;
    bool own = false;  // the current entry itself has a string
  };

  const Message& message_;
  Reader& r_;
  int16_t version_;
  bool flexible_;
  const RequestDecoding limits_;
  Names names_;
  size_t weight_ = 0;
};

}  // namespace

Status decode_body(const Message& message, std::byte* value, Reader& reader, int16_t version) {
  RequestDecoding decoding{.share_frame = true};
  return decode_request_body(message, value, reader, version, decoding);
}

Status decode_request_body(const Message& message, std::byte* value, Reader& reader, int16_t version,
                           RequestDecoding& decoding) {
  if (!message.has(version)) return fail(Errc::kUnsupportedVersion, message.name, version);
  Decoder decoder(message, reader, version, decoding);
  decoder.object(*message.fields, value);
  decoding.weight = decoder.weight();
  if (decoder.too_heavy())
    return fail(Errc::kTooLarge, "the decoded message would use too much memory: send fewer entries per request",
                static_cast<int64_t>(decoding.weight_max));
  if (!reader.ok()) return fail(Errc::kMalformed, message.name, version);
  return {};
}

Result<int16_t> decode_version(const Message& message, Reader& reader) {
  const int16_t version = reader.i16();
  if (!reader.ok()) return fail(Errc::kMalformed, message.name);
  return version;
}

}  // namespace kz::kafka::schema
