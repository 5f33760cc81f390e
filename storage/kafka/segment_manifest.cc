#include "storage/kafka/segment_manifest.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/log_state/checkpoint_text.h"
#include "core/text/number.h"

namespace kz::storage {

SegmentManifest parse_manifest(std::string_view text) {
  const auto lines = log_state::checkpoint_lines(text);
  if (!lines || !text.ends_with('\n')) return {};
  SegmentManifest out;
  for (std::string_view line : *lines) {
    const auto take_number = [&line] {
      const std::string_view word = line.substr(0, line.find(' '));
      line.remove_prefix(std::min(word.size() + 1, line.size()));
      return parse_integer<int64_t>(word).value_or(-1);
    };
    const Offset base = take_number();
    const ManifestEntry entry{take_number(), take_number()};
    if (std::min({base, entry.bytes, entry.aborted_transactions}) < 0 || !line.empty()) return {};
    out[base] = entry;
  }
  return out;
}

SegmentManifest manifest_of(const SegmentMap& segments, const std::vector<LogGap>& gaps,
                            const SegmentManifest& stored) {
  SegmentManifest out;
  for (const auto& [base, segment] : segments) out[base] = {segment->size(), segment->txn_index().size()};
  out.rbegin()->second.bytes = 0;

  for (const LogGap& gap : gaps) {
    if (!gap.proven || gap.end <= segments.begin()->first) continue;
    for (auto it = stored.lower_bound(gap.first); it != stored.lower_bound(gap.end); ++it) out[it->first] = it->second;
    // The gap may begin inside a segment that was listed, and then needs an entry of its own.
    out[gap.first].bytes = std::max<int64_t>(out[gap.first].bytes, 1);
  }
  return out;
}

Status store_manifest(FileSystem& fs, const std::string& dir, SegmentManifest& stored, SegmentManifest wanted,
                      const std::vector<LogGap>& gaps) {
  if (wanted == stored) return {};
  const bool retracts = std::ranges::any_of(stored, [&](const auto& entry) {
    const auto kept = wanted.find(entry.first);
    return kept == wanted.end() || kept->second.bytes < entry.second.bytes;
  });

  std::string text = fmt::format("0\n{}\n", wanted.size());
  for (const auto& [base, entry] : wanted)
    fmt::format_to(std::back_inserter(text), "{} {} {}\n", base, entry.bytes, entry.aborted_transactions);
  const std::string path = dir + "/" + kManifestName;
  Status ok = gaps.empty() ? fs.replace_file(path, text) : fs.write_atomically(path, text);
  if (!ok && !retracts) return is_resource_exhausted(ok.error()) ? Status{} : ok;

  // Retention must work on a full disk, and also if another program has deleted the whole directory.
  if (!ok && ok.error().code == Errc::kDiskFull) {
    ok = fs.remove(path);
    wanted.clear();
  }
  if (ok && retracts) ok = fs.sync_directory(dir);
  if (!ok && ok.error().code != Errc::kNotFound && ok.error().code != Errc::kDiskFull) return ok;
  stored = std::move(wanted);
  return {};
}

}  // namespace kz::storage
