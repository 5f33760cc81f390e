// Fills the fields that exist in a given message version with random, mostly non-default values.
#pragma once
#include <functional>
#include <string_view>
#include <utility>

#include "core/base/broker_ids.h"
#include "core/base/rng.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::test {

// The name of a field and of its parent field.
struct FieldPlace {
  std::string_view name, within;
};
// May store its own value at `at`. Returns true if it did.
using Bias = std::function<bool(FieldPlace place, schema::Kind kind, std::byte* at)>;

class Filler {
 public:
  Filler(Rng& rng, int16_t version, Bias bias) : rng_(rng), version_(version), bias_(std::move(bias)) {}

  void object(const schema::Struct& fields, std::byte* at) {
    for (const schema::Field& f : fields.fields) field(f, at);
    for (const schema::Field& f : fields.tagged) {
      if (rng_.chance(0.7)) field(f, at);
    }
  }

 private:
  using Kind = schema::Kind;

  void field(const schema::Field& f, std::byte* at) {
    const FieldPlace outer = std::exchange(place_, FieldPlace{f.name, place_.name});
    if (f.in.has(version_)) fill(*f.type, at + f.offset, f.in);
    place_ = outer;
  }
  template <class T>
  T number() {
    constexpr T kEdges[] = {std::numeric_limits<T>::min(), std::numeric_limits<T>::max(), -1, 0, 1};
    return rng_.chance(0.2) ? kEdges[rng_.below(5)] : static_cast<T>(rng_());
  }
  std::string text() {
    // 126 and 127 bytes: where the compact length takes a second byte.
    std::string out(rng_.chance(0.03) ? 126 + rng_.below(3) : rng_.below(7), ' ');
    for (char& c : out) c = static_cast<char>(rng_.between('a', 'z'));
    return out;
  }
  Slice bytes() {
    std::string text(rng_.below(9), '\0');
    for (char& c : text) c = static_cast<char>(rng_());
    return Slice::copy_of(text);
  }
  void fill(const schema::Type& type, std::byte* at, const Versions& in) {
    if (bias_ && bias_(place_, type.kind, at)) return;
    switch (type.kind) {
      case Kind::kBool:
        schema::value_at<bool>(at) = rng_.chance(0.5);
        return;
      case Kind::kInt8:
        schema::value_at<int8_t>(at) = number<int8_t>();
        return;
      case Kind::kInt16:
        schema::value_at<int16_t>(at) = number<int16_t>();
        return;
      case Kind::kInt32:
        schema::value_at<int32_t>(at) = number<int32_t>();
        return;
      case Kind::kInt64:
        schema::value_at<int64_t>(at) = number<int64_t>();
        return;
      case Kind::kDouble:
        schema::value_at<double>(at) = static_cast<double>(rng_.between(-1000000, 1000000)) / 64;
        return;
      case Kind::kErrorCode:
        schema::value_at<ErrorCode>(at) = static_cast<ErrorCode>(rng_.between(-1, 110));
        return;
      case Kind::kUuid:
        schema::value_at<Uuid>(at) = Uuid{rng_(), rng_()};
        return;
      case Kind::kString:
        schema::value_at<std::string>(at) = text();
        return;
      case Kind::kBytes:
        schema::value_at<Slice>(at) = bytes();
        return;
      case Kind::kRecords:
        if (!rng_.chance(0.2)) schema::value_at<RecordsOut>(at) = RecordsOut(bytes());
        return;
      case Kind::kBrokerIds: {
        auto& ids = schema::value_at<BrokerIds>(at);
        ids.reset(rng_.below(6));  // may exceed the inline capacity
        for (BrokerId& id : ids) id = static_cast<BrokerId>(rng_());
        return;
      }
      case Kind::kStruct:
        return object(*type.fields, at);
      case Kind::kArray:
        return each(type, at, rng_.below(3), in);
      case Kind::kOptional:
        return each(type, at, in.nullable(version_) && rng_.chance(0.25) ? 0 : 1, in);
    }
  }
  void each(const schema::Type& type, std::byte* at, size_t count, const Versions& in) {
    std::byte* value = type.renew(at, count);
    for (size_t i = 0; i < count; ++i) fill(*type.element, value + i * type.element->size, in);
  }

  Rng& rng_;
  int16_t version_;
  Bias bias_;
  FieldPlace place_;
};

inline void randomise(const schema::Struct& fields, std::byte* value, int16_t version, Rng& rng, Bias bias = {}) {
  Filler(rng, version, std::move(bias)).object(fields, value);
}

}  // namespace kz::kafka::test
