#include "cmd/terminal/line_editor.h"

#include <fcntl.h>
#include <histedit.h>
#include <langinfo.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <clocale>
#include <cstdio>
#include <cwchar>
#include <mutex>

#include "cmd/process/standard_streams.h"
#include "cmd/terminal/display_width.h"
#include "core/base/file_descriptor.h"

namespace kz::cmd {
namespace {

constexpr int kHistoryLines = 500;                   // same as JLine's MemoryHistory
constexpr size_t kCandidatesWithoutPromptMax = 100;  // like JLine, ask before listing more candidates than this

std::atomic<int> g_interrupt_fd = -1;  // the signal handlers write to this pipe; -1 outside read()
termios g_original_mode;

// Passes SIGINT or SIGCONT on to the reader.
void on_interrupt(int number) {
  const int saved = errno;
  if (const int fd = g_interrupt_fd; fd >= 0) (void)!::write(fd, number == SIGINT ? "!" : "r", 1);
  errno = saved;
}

// Takes the default action of a signal that ends or suspends the process, with the terminal in its original mode.
// libedit's own handlers work only at the prompt, and with our reader only once.
void on_exit_or_suspend(int number) {
  const int saved = errno;
  termios mode{};
  const bool foreground = ::tcgetpgrp(STDIN_FILENO) == ::getpgrp() && ::tcgetattr(STDIN_FILENO, &mode) == 0;
  if (foreground) ::tcsetattr(STDIN_FILENO, TCSANOW, &g_original_mode);
  struct sigaction by_default{}, ours{};
  by_default.sa_handler = SIG_DFL;
  sigaction(number, &by_default, &ours);
  ::raise(number);
  sigaction(number, &ours, nullptr);
  if (foreground) ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
  errno = saved;
}

void restore_terminal_on_signals() {
  if (::tcgetattr(STDIN_FILENO, &g_original_mode) != 0) return;
  for (const int number : {SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGTSTP, SIGCONT}) {
    struct sigaction action{};
    if (sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = number == SIGCONT ? on_interrupt : on_exit_or_suspend;
    action.sa_flags = SA_NODEFER | SA_RESTART;
    sigaction(number, &action, nullptr);
  }
}

void write_all(std::string_view text) { write_stream(STDOUT_FILENO, text); }

size_t terminal_width() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

// Selects a UTF-8 locale regardless of the environment, because text in files and on the wire is UTF-8.
void select_utf8_locale() {
  for (const char* locale : {"", "C.UTF-8", "en_US.UTF-8"}) {
    if (std::setlocale(LC_CTYPE, locale) != nullptr && std::string_view(::nl_langinfo(CODESET)) == "UTF-8") return;
  }
  std::setlocale(LC_CTYPE, "C");
}

constexpr char kEndOfTransmission = 4;

}  // namespace

struct LineEditor::Impl {
  Prompt prompt;
  Completer completer;
  std::string prompt_text;
  EditLine* el = nullptr;
  History* history = nullptr;
  FileDescriptor wake_reader, wake_writer;
  std::mutex mutex;
  std::string above;  // text waiting to be printed; guarded by `mutex`
  bool interrupted = false;
  int typed_ahead = 0;  // the unread bytes from before the editor took the terminal
  mbstate_t decoder{};

  static Impl& of(EditLine* el) {
    void* data = nullptr;
    el_get(el, EL_CLIENTDATA, &data);
    return *static_cast<Impl*>(data);
  }
  static char* prompt_callback(EditLine* el) {
    Impl& self = of(el);
    self.prompt_text = self.prompt();
    return self.prompt_text.data();
  }

  // Moves the cursor to the start of the edited line, which may span several rows, and clears the screen from there.
  void clear_edited() {
    const LineInfo* line = el_line(el);
    const size_t before =
        display_width(prompt_text) + display_width({line->buffer, static_cast<size_t>(line->cursor - line->buffer)});
    if (const size_t rows = before / terminal_width(); rows > 0) write_all("\x1b[" + std::to_string(rows) + "A");
    write_all("\r\x1b[J");
  }
  // The user's shell has used the terminal while this process was stopped.
  void resume() {
    el_set(el, EL_PREP_TERM, 0);  // or libedit would assume that its mode is still set
    el_set(el, EL_PREP_TERM, 1);
    write_all("\r");
    el_set(el, EL_REFRESH);
  }
  void show_pending() {
    std::string text;
    {
      std::lock_guard lock(mutex);
      text.swap(above);
    }
    if (text.empty()) return;
    clear_edited();
    write_all(text);
    el_set(el, EL_REFRESH);
  }

  // Reads the next character. Prints text from other threads while it waits.
  static int next_character(EditLine* el, wchar_t* out) {
    Impl& self = of(el);
    while (true) {
      pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {self.wake_reader.get(), POLLIN, 0}};
      if (::poll(fds, 2, -1) < 0 && errno != EINTR) return -1;
      if ((fds[1].revents & POLLIN) != 0) {
        char marks[64];
        const ssize_t n = ::read(self.wake_reader.get(), marks, sizeof marks);
        for (ssize_t i = 0; i < n; ++i) {
          if (marks[i] == '!') self.interrupted = true;
          if (marks[i] == 'r') self.resume();
        }
        if (self.interrupted) return -1;
        self.show_pending();
        continue;
      }
      if ((fds[0].revents & (POLLIN | POLLHUP | POLLERR)) == 0) continue;
      el_resize(el);  // does nothing unless the window has changed
      char byte = 0;
      const ssize_t n = ::read(STDIN_FILENO, &byte, 1);
      if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (n <= 0) return static_cast<int>(n);
      // A Ctrl-D that was typed in canonical mode is read as NUL. A later NUL is Ctrl-Space.
      if (self.typed_ahead > 0) {
        --self.typed_ahead;
        if (byte == '\0') byte = kEndOfTransmission;
      }
      const size_t used = std::mbrtowc(out, &byte, 1, &self.decoder);
      if (used == static_cast<size_t>(-2)) continue;  // incomplete multibyte sequence
      if (used == static_cast<size_t>(-1)) {
        self.decoder = {};
        *out = L'?';
      }
      return 1;
    }
  }

  static unsigned char complete(EditLine* el, int) {
    Impl& self = of(el);
    const LineInfo* line = el_line(el);
    const std::string before(line->buffer, static_cast<size_t>(line->cursor - line->buffer));
    const Completion found = self.completer(before);
    if (found.candidates.empty()) return CC_REFRESH_BEEP;
    const std::string common = common_prefix(found.candidates);
    const bool only = found.candidates.size() == 1;
    const std::string word = before.substr(std::min(found.from, before.size()));
    if (common.size() > word.size() || only) {
      // Every candidate starts with `word`.
      el_insertstr(el, (common.substr(word.size()) + (only && found.space_after ? " " : "")).c_str());
      if (only) return CC_REFRESH;
    }
    write_all("\n");
    if (confirm_list_all(el, found.candidates.size())) write_all(in_columns(found.candidates, terminal_width()));
    return CC_REDISPLAY;
  }

  static bool confirm_list_all(EditLine* el, size_t count) {
    if (count <= kCandidatesWithoutPromptMax) return true;
    write_all("Display all " + std::to_string(count) + " possibilities? (y or n)");
    wchar_t answer = 0;
    while (answer != L'y' && answer != L'n') {
      if (next_character(el, &answer) != 1) return false;
    }
    write_all("\n");
    return answer == L'y';
  }
};

LineEditor::LineEditor(const char* program, Prompt prompt, Completer completer) : impl_(std::make_unique<Impl>()) {
  select_utf8_locale();
  Impl& self = *impl_;
  self.prompt = std::move(prompt);
  self.completer = std::move(completer);
  if (int ends[2]; ::pipe2(ends, O_CLOEXEC | O_NONBLOCK) == 0) {
    self.wake_reader = FileDescriptor(ends[0]);
    self.wake_writer = FileDescriptor(ends[1]);
  }
  restore_terminal_on_signals();
  self.el = el_init_fd(program, stdin, stdout, stderr, STDIN_FILENO, STDOUT_FILENO,
                       STDERR_FILENO);  // the C streams have no fileno()
  el_set(self.el, EL_CLIENTDATA, impl_.get());
  el_set(self.el, EL_PROMPT, &Impl::prompt_callback);
  el_set(self.el, EL_EDITOR, "emacs");
  el_set(self.el, EL_GETCFN, &Impl::next_character);
  self.history = history_init();
  HistEvent event;
  history(self.history, &event, H_SETSIZE, kHistoryLines);
  el_set(self.el, EL_HIST, history, self.history);
  // el_wset keeps pointers to the strings, whereas el_set would copy and leak them.
  el_wset(self.el, EL_ADDFN, L"kz-complete", L"complete the word", &Impl::complete);
  constexpr std::pair<const char*, const char*> kKeys[] = {
      {"^I", "kz-complete"},        {"^R", "em-inc-search-prev"}, {"\\e[3~", "ed-delete-next-char"},
      {"\\e[H", "ed-move-to-beg"},  {"\\e[F", "ed-move-to-end"},  {"\\e[1~", "ed-move-to-beg"},
      {"\\e[4~", "ed-move-to-end"}, {"\\eOH", "ed-move-to-beg"},  {"\\eOF", "ed-move-to-end"},
      {"\\e[1;5C", "em-next-word"}, {"\\e[1;5D", "ed-prev-word"}, {"\\e[A", "ed-prev-history"},
      {"\\e[B", "ed-next-history"}, {"\\eOA", "ed-prev-history"}, {"\\eOB", "ed-next-history"}};
  for (const auto& [key, command] : kKeys) el_set(self.el, EL_BIND, key, command, nullptr);
  el_source(self.el, nullptr);
  // In canonical mode, the kernel would truncate a line that is pasted during a command to 4 KB.
  int editing = 0;
  if (el_get(self.el, EL_EDITMODE, &editing) == 0 && editing != 0)
    el_set(self.el, EL_SETTY, "-x", "-icanon", "-echo", nullptr);
  if (::ioctl(STDIN_FILENO, FIONREAD, &self.typed_ahead) != 0) self.typed_ahead = 0;
}

LineEditor::~LineEditor() {
  history_end(impl_->history);
  el_end(impl_->el);
}

LineEditor::Result LineEditor::read(std::string& line) {
  Impl& self = *impl_;
  self.interrupted = false;
  g_interrupt_fd = self.wake_writer.get();
  struct sigaction ours{};
  struct sigaction before{};
  ours.sa_handler = on_interrupt;
  sigaction(SIGINT, &ours, &before);
  int length = 0;
  const char* text = el_gets(self.el, &length);
  sigaction(SIGINT, &before, nullptr);
  g_interrupt_fd = -1;
  // Print any text that arrived after the last keystroke.
  std::string rest;
  {
    std::lock_guard lock(self.mutex);
    rest.swap(self.above);
  }
  write_all(rest);
  if (self.interrupted) return Result::kInterrupted;
  if (text == nullptr || length <= 0) return Result::kEnd;
  line.assign(text, static_cast<size_t>(length));
  while (!line.empty() && (line.back() == '\n' || line.back() == '\r')) line.pop_back();
  return Result::kLine;
}

void LineEditor::add_history(const std::string& line) {
  HistEvent event;
  // Like JLine, skip consecutive duplicates.
  if (history(impl_->history, &event, H_FIRST) == 0 && event.str != nullptr && line == event.str) return;
  history(impl_->history, &event, H_ENTER, line.c_str());
}

void LineEditor::load_history(const std::string& file) {
  HistEvent event;
  history(impl_->history, &event, H_LOAD, file.c_str());
}

void LineEditor::save_history(const std::string& file) {
  // Create the file first, so that only its owner can ever read it.
  if (!FileDescriptor(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600))) return;
  HistEvent event;
  history(impl_->history, &event, H_SAVE, file.c_str());
}

void LineEditor::show_above(const std::string& text) {
  std::lock_guard lock(impl_->mutex);
  impl_->above += text;
  (void)!::write(impl_->wake_writer.get(), ".", 1);
}

std::string common_prefix(const std::vector<std::string>& words) {
  if (words.empty()) return {};
  std::string prefix = words[0];
  for (const auto& word : words) {
    size_t n = 0;
    while (n < prefix.size() && n < word.size() && prefix[n] == word[n]) ++n;
    prefix.resize(n);
  }
  // Do not split a multibyte character.
  while (!prefix.empty() && prefix.size() < words[0].size() && (words[0][prefix.size()] & 0xc0) == 0x80)
    prefix.pop_back();
  return prefix;
}

std::string in_columns(const std::vector<std::string>& words, size_t width) {
  size_t widest = 0;
  for (const auto& w : words) widest = std::max(widest, display_width(w));
  const size_t columns = std::max<size_t>(1, (width + 2) / (widest + 3));
  const size_t rows = (words.size() + columns - 1) / columns;
  std::string out;
  for (size_t row = 0; row < rows; ++row) {
    std::string line;
    for (size_t at = row; at < words.size(); at += rows) {
      line += words[at];
      if (at + rows < words.size()) line += std::string(widest + 3 - display_width(words[at]), ' ');
    }
    out += line + "\n";
  }
  return out;
}

}  // namespace kz::cmd
