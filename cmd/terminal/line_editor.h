// LineEditor reads lines from a terminal, with editing, history and completion. Other threads can print text above the
// line that is being edited. Wraps libedit (histedit.h).
// It owns the terminal's mode for its lifetime, and installs signal handlers that restore it. Create one per process.
// Only one thread may call read(); show_above() is thread-safe.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kz::cmd {

class LineEditor {
 public:
  enum class Result { kLine, kEnd, kInterrupted };
  struct Completion {
    size_t from = 0;  // start of the word being completed, as an index into the text before the cursor
    std::vector<std::string> candidates;
    bool space_after = true;  // append a space if there is exactly one candidate
  };
  using Completer = std::function<Completion(const std::string& before_cursor)>;
  using Prompt = std::function<std::string()>;

  // `prompt` is called each time the line is redrawn.
  LineEditor(const char* program, Prompt prompt, Completer completer);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // Returns kEnd after Ctrl-D on an empty line or when the terminal is closed, and kInterrupted after Ctrl-C.
  Result read(std::string& line);
  void add_history(const std::string& line);
  void load_history(const std::string& file);
  void save_history(const std::string& file);  // creates the file with mode 0600
  void show_above(const std::string& text);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// Returns the longest common prefix that ends on a UTF-8 character boundary.
std::string common_prefix(const std::vector<std::string>& words);
// Lays out the words column by column for a terminal of the given width. Each line ends in "\n".
std::string in_columns(const std::vector<std::string>& words, size_t width);

}  // namespace kz::cmd
