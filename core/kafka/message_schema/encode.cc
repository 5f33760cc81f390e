// Encodes messages. The same traversal computes the size and writes the bytes, so the two cannot disagree.
#include <array>
#include <bit>
#include <concepts>

#include "core/base/broker_ids.h"
#include "core/base/check.h"
#include "core/bytes/writer.h"
#include "core/kafka/header.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema {
namespace {

// Data that is referenced instead of copied. It is inserted after `at` bytes of the block.
struct Link {
  size_t at;
  const Chain* chain;  // if null, `slice` is used
  const Slice* slice;
};

// Counts all bytes, and writes them as long as they fit into the block, like snprintf. Without a block, it only counts.
class Sink {
 public:
  explicit Sink(MutableBytes block = {}) : block_(block) {}
  void number(std::integral auto v) {
    static_assert(std::endian::native == std::endian::little);
    const auto big_endian = std::byteswap(v);
    raw({address_of(big_endian), sizeof v});
  }
  void uvarint(uint64_t v) {
    if (const MutableBytes space = claim(uvarint_size(v)); !space.empty()) Writer(space).uvarint(v);
  }
  void raw(Bytes b) {
    if (const MutableBytes space = claim(b.size()); !space.empty()) std::memcpy(space.data(), b.data(), b.size());
  }
  void link(const Chain& chain) {
    if (fits()) links_.push_back({block_size_, &chain, nullptr});
  }
  void link(const Slice& bytes) {
    linked_ += bytes.size();
    if (fits()) links_.push_back({block_size_, nullptr, &bytes});
  }
  bool fits() const { return block_size_ <= block_.size(); }
  size_t block_size() const { return block_size_; }
  size_t size() const { return block_size_ + linked_; }
  std::vector<Link> take_links() { return std::move(links_); }

 private:
  MutableBytes claim(size_t n) {
    block_size_ += n;
    return fits() ? block_.subspan(block_size_ - n, n) : MutableBytes();
  }

  MutableBytes block_;
  size_t block_size_ = 0;
  size_t linked_ = 0;
  std::vector<Link> links_;
};

class Encoder {
 public:
  Encoder(Sink& sink, int16_t version, bool flexible) : sink_(sink), version_(version), flexible_(flexible) {}

  void object(const Struct& fields, const std::byte* at) {
    for (const Field& f : fields.fields) {
      if (f.in.has(version_)) value(*f.type, at + f.offset, f.in);
    }
    if (flexible_) tags(fields, at);
  }

 private:
  void tags(const Struct& fields, const std::byte* at) {
    uint32_t count = 0;
    for (const Field& f : fields.tagged) count += is_written(fields, f, at);
    sink_.uvarint(count);
    if (count == 0) return;
    for (const Field& f : fields.tagged) {
      if (!is_written(fields, f, at)) continue;
      Sink counter;
      Encoder(counter, version_, flexible_).value(*f.type, at + f.offset, f.in);
      sink_.uvarint(f.tag);
      sink_.uvarint(counter.size());
      value(*f.type, at + f.offset, f.in);
    }
  }
  bool is_written(const Struct& fields, const Field& f, const std::byte* at) const {
    return f.in.has(version_) && !is_default(fields, f, at);
  }

  void value(const Type& type, const std::byte* at, const Versions& in) {
    switch (type.kind) {
      case Kind::kBool:
        return sink_.number(static_cast<int8_t>(value_at<bool>(at)));
      case Kind::kInt8:
        return sink_.number(value_at<int8_t>(at));
      case Kind::kInt16:
        return sink_.number(value_at<int16_t>(at));
      case Kind::kErrorCode:
        return sink_.number(static_cast<int16_t>(value_at<ErrorCode>(at)));
      case Kind::kInt32:
        return sink_.number(value_at<int32_t>(at));
      case Kind::kInt64:
        return sink_.number(value_at<int64_t>(at));
      case Kind::kDouble:
        return sink_.number(std::bit_cast<uint64_t>(value_at<double>(at)));
      case Kind::kUuid:
        sink_.number(value_at<Uuid>(at).high);
        return sink_.number(value_at<Uuid>(at).low);
      case Kind::kString:
        return string(value_at<std::string>(at));
      case Kind::kBytes: {
        constexpr size_t kWorthLinking = 8 << 10;
        const Slice& bytes = value_at<Slice>(at);
        length(bytes.size());
        return bytes.size() < kWorthLinking ? sink_.raw(bytes.bytes()) : sink_.link(bytes);
      }
      case Kind::kRecords:
        return records(value_at<RecordsOut>(at));
      case Kind::kBrokerIds: {
        const auto& ids = value_at<BrokerIds>(at);
        length(ids.size());
        for (const BrokerId id : ids) sink_.number(id);
        return;
      }
      case Kind::kStruct:
        return object(*type.fields, at);
      case Kind::kArray: {
        const Values values = type.values(at);
        length(values.count);
        for (size_t i = 0; i < values.count; ++i) value(*type.element, values.first + i * type.element->size, in);
        return;
      }
      case Kind::kOptional: {
        const Values values = type.values(at);
        if (type.element->kind == Kind::kStruct) {  // a presence byte precedes it (KIP-893)
          sink_.number(static_cast<int8_t>(values.count > 0 ? 1 : -1));
          if (values.count == 0) return;
        }
        return values.count > 0 ? value(*type.element, values.first, in) : null_or_empty(*type.element, in);
      }
    }
  }
  void string(std::string_view v) {
    const std::string_view text = v.substr(0, kStringBytesMax);
    if (flexible_)
      sink_.uvarint(text.size() + 1);
    else
      sink_.number(static_cast<int16_t>(text.size()));
    sink_.raw(as_bytes(text));
  }
  void records(const RecordsOut& v) {
    if (v.is_null()) return null();
    length(v.size());
    if (v.chain().empty())
      sink_.raw(v.slice().bytes());
    else
      sink_.link(v.chain());
  }
  // Writes null, or an empty value in non-nullable versions.
  void null_or_empty(const Type& type, const Versions& in) {
    const bool is_string = type.kind == Kind::kString;
    if (!in.nullable(version_)) return is_string ? string({}) : length(0);
    if (is_string && !flexible_) return sink_.number(int16_t{-1});
    null();
  }
  void length(size_t n) {
    if (flexible_)
      sink_.uvarint(n + 1);
    else
      sink_.number(static_cast<int32_t>(n));
  }
  void null() {
    if (flexible_)
      sink_.uvarint(0);
    else
      sink_.number(int32_t{-1});
  }

  Sink& sink_;
  int16_t version_;
  bool flexible_;
};

void write_request_header(Sink& sink, int16_t header_version, const RequestHeader& header,
                          std::optional<std::string_view> client_id) {
  sink.number(header.api_key);
  sink.number(header.api_version);
  sink.number(header.correlation_id);
  if (header_version == 0) return;
  if (client_id) {
    const std::string_view id = client_id->substr(0, kStringBytesMax);
    sink.number(static_cast<int16_t>(id.size()));
    sink.raw(as_bytes(id));
  } else {
    sink.number(int16_t{-1});
  }
  if (header_version >= 2) sink.uvarint(0);
}

// Splices the linked data into the block.
Chain assemble(Slice block, const std::vector<Link>& links) {
  if (links.empty()) return Chain(std::move(block));
  Chain out;
  size_t from = 0;
  for (const Link& link : links) {
    out.append(block.sub(from, link.at - from));
    from = link.at;
    link.chain != nullptr ? out.append(*link.chain) : out.append(*link.slice);
  }
  out.append(block.sub(from));
  return out;
}

// Copies a chain into one block. All pieces must be in memory.
Slice flatten(const Chain& chain) {
  Slice out = Slice::allocate(chain.size());
  Writer w(out.mutable_bytes());
  for (const Chain::Piece& piece : chain.pieces()) {
    const Slice* slice = std::get_if<Slice>(&piece);
    KZ_ASSERT(slice != nullptr);
    w.raw(slice->bytes());
  }
  return out;
}

struct Encoded {
  Slice block;
  std::vector<Link> links;
};

// Encodes the message after the prefix that write_front(sink) writes. Most messages are small, and copying them costs
// less than a second traversal.
template <class WriteFront>
Encoded encode(const Message& message, const std::byte* value, int16_t version, const WriteFront& write_front) {
  KZ_ASSERT(message.has(version));
  const auto write_into = [&](MutableBytes block) {
    Sink sink(block);
    write_front(sink);
    Encoder(sink, version, message.is_flexible(version)).object(*message.fields, value);
    return sink;
  };
  std::array<std::byte, 4096> small;
  Sink sink = write_into(small);
  if (sink.fits()) return {Slice::copy_of(Bytes(small).first(sink.block_size())), sink.take_links()};
  Slice block = Slice::allocate(sink.block_size());
  sink = write_into(block.mutable_bytes());
  KZ_ASSERT(sink.block_size() == block.size());
  return {std::move(block), sink.take_links()};
}

Slice in_one_block(Encoded encoded) {
  if (encoded.links.empty()) return std::move(encoded.block);
  return flatten(assemble(std::move(encoded.block), encoded.links));
}

}  // namespace

size_t size_of(const Struct& fields, const std::byte* value, int16_t version, bool flexible) {
  Sink sink;
  Encoder(sink, version, flexible).object(fields, value);
  return sink.size();
}

Slice encode_body(const Message& message, const std::byte* value, int16_t version) {
  return in_one_block(encode(message, value, version, [](Sink&) {}));
}

Slice encode_versioned(const Message& message, const std::byte* value, int16_t version) {
  return in_one_block(encode(message, value, version, [&](Sink& sink) { sink.number(version); }));
}

namespace {
Encoded encoded_request(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id,
                        std::optional<std::string_view> client_id) {
  const int16_t header_version = request_header_version(message.api_key, api_version);
  return encode(message, value, api_version, [&](Sink& sink) {
    write_request_header(sink, header_version, {message.api_key, api_version, correlation_id, {}}, client_id);
  });
}
}  // namespace

Slice encode_request(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id,
                     std::optional<std::string_view> client_id) {
  return in_one_block(encoded_request(message, value, api_version, correlation_id, client_id));
}

Chain encode_linked_request(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id,
                            std::optional<std::string_view> client_id) {
  Encoded encoded = encoded_request(message, value, api_version, correlation_id, client_id);
  return assemble(std::move(encoded.block), encoded.links);
}

Chain encode_response(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id) {
  const bool tagged_header = response_header_version(message.api_key, api_version) > 0;
  Encoded encoded = encode(message, value, api_version, [&](Sink& sink) {
    sink.number(correlation_id);
    if (tagged_header) sink.uvarint(0);
  });
  return assemble(std::move(encoded.block), encoded.links);
}

}  // namespace kz::kafka::schema
