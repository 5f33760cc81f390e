// LiveObjects lets a scrape find the statistics that short-lived parts own, such as connections. Thread-safe.
#pragma once
#include <memory>
#include <utility>
#include <vector>

#include "core/base/guarded.h"

namespace kz::broker {

template <class T>
class LiveObjects {
 public:
  // The new object is listed for as long as the caller keeps it.
  template <class... A>
  std::shared_ptr<T> add(A&&... args) {
    auto object = std::make_shared<T>(std::forward<A>(args)...);
    objects_.with([&](std::vector<std::weak_ptr<T>>& objects) {
      if (objects.size() == objects.capacity()) {
        std::erase_if(objects, [](const std::weak_ptr<T>& other) { return other.expired(); });
        objects.reserve(2 * objects.size());
      }
      objects.push_back(object);
    });
    return object;
  }

  std::vector<std::shared_ptr<const T>> all() const {
    return objects_.with([](const std::vector<std::weak_ptr<T>>& objects) {
      std::vector<std::shared_ptr<const T>> out;
      for (const std::weak_ptr<T>& object : objects) {
        if (auto live = object.lock()) out.push_back(std::move(live));
      }
      return out;
    });
  }

 private:
  Guarded<std::vector<std::weak_ptr<T>>> objects_;
};

}  // namespace kz::broker
