// What most units include of libraries, compiled once (units.cmake). Nothing of kz's: no change of a source makes it
// stale. Sources still name what they use; clang-tidy reads them without this.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/json.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstring>
#include <deque>
#include <expected>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <variant>
#include <vector>

#ifdef KZ_WITH_DOCTEST
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#endif
