// Generates the man pages and the Markdown command reference from the command table.
#include <string>

#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"
#include "cmd/cli/option_table.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

// Escapes text for roff, where a leading dot or quote starts a request, and backslash and hyphen are special.
std::string roff(std::string_view text) {
  std::string out;
  bool line_start = true;
  for (char c : text) {
    if (line_start && (c == '.' || c == '\'')) out += "\\&";
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else {
      out += c;
    }
    line_start = c == '\n';
  }
  return out;
}

std::string header(std::string_view title) {
  return ".TH " + std::string(title) + " 1 \"\" \"kz " KZ_VERSION "\" \"kz manual\"\n";
}

// Documents kz.toml (see config_toml.h) and the environment variables.
constexpr const char* kConfigManual = R"(.SH FILES
.TP
.I ~/.config/kz/kz.toml
Default values for command-line options. Each context describes one cluster.
As kz COMMAND, the tools use the current context unless the command line names a server or \-\-context NAME.
Under Apache's script names, they use a context only with \-\-context NAME. See also
.BR kz\-context (1).
The [dev] table holds the defaults of
.BR kz\-dev (1).
.PP
.nf
    context = "local"
    [contexts.local]
    bootstrap\-server = "localhost:9092"
    zookeeper = "localhost:2181"
    command\-config = "/etc/kafka/client.properties"
    [contexts.production]
    bootstrap\-server = "kafka1:9093,kafka2:9093"
    security.protocol = "SSL"                  # any Kafka client property
    ssl.truststore.location = "/etc/kafka/ca.pem"
    [dev]
    port = 9092
.fi
.SH ENVIRONMENT
.TP
.B KZ_CONTEXT
Selects the current context, overriding the context key in kz.toml: KZ_CONTEXT=production kz status.
If the file has only one context, it is selected automatically.
.TP
.B KZ_CONFIG
The path of kz.toml. The default is $XDG_CONFIG_HOME/kz/kz.toml, or ~/.config/kz/kz.toml.
.TP
.B KZ_STRICT_EXIT
Some Apache tools, such as kafka\-consumer\-groups.sh, exit with status 0 after a failure,
and kz does the same under their script names. Set this variable to 1 to get status 1 instead.
When run as kz COMMAND or with \-\-output, a failure always gives status 1.
.TP
.B NO_COLOR
Any non-empty value disables color.
)";

}  // namespace

std::string man_page(const Command& command) {
  std::string out = header(upper("kz-" + std::string(command.name)));
  out += ".SH NAME\nkz\\-" + roff(command.name) + " \\- " + roff(command.summary) + "\n";
  out += ".SH SYNOPSIS\n.B kz " + roff(command.name) + "\n" + roff(command.synopsis) + "\n";
  if (command.description[0] != '\0') out += ".SH DESCRIPTION\n" + roff(command.description) + "\n";
  if (command.examples[0] != '\0') {
    out += ".SH EXAMPLES\n" +
           (needs_bootstrap_server(command) ? "In these examples, " + roff(kExamplesNote) + ".\n.PP\n" : "");
    out += ".nf\n" + roff(command.examples) + ".fi\n";
  }
  const std::vector<HelpSection> sections = help_sections(command);
  if (!sections.empty() && !sections.front().usage.empty()) out += ".SH VERBS\n";
  for (const HelpSection& section : sections) {
    out += section.usage.empty() ? ".SH OPTIONS\n" : ".SS " + roff(section.usage) + "\n";
    if (!section.text.empty()) out += roff(section.text) + "\n";
    for (const Option* o : section.options) {
      out += ".TP\n.B " + roff(option_usage(command, *o)) + "\n" + roff(option_description(*o));
      out += o->repeatable && !std::string_view(o->help).contains("May be repeated") ? " May be repeated.\n" : "\n";
    }
  }
  if (connects(command)) out += ".PP\n" + roff(kSharedOptionsNote) + "\n";
  if (!command.aliases.empty()) {
    out += ".SH ALIASES\n";
    if (command.nickname != nullptr) out += ".B kz " + roff(command.nickname) + "\n.br\n";
    for (const char* alias : command.aliases) out += ".B " + roff(alias) + "\n.br\n";
  }
  if (reads_config(command)) {
    out += ".SH FILES\n.TP\n.I ~/.config/kz/kz.toml\nDefault values for command-line options; see\n.BR kz (1).\n";
  }
  return out + ".SH SEE ALSO\n.BR kz (1)\n";
}

std::string man_overview() {
  std::string out = header("KZ");
  out += ".SH NAME\nkz \\- ZooKeeper and Kafka, servers and tools, in one binary\n";
  out += ".SH SYNOPSIS\n.B kz\n.I COMMAND\n[\\fIOPTION\\fR]...\n.SH COMMANDS\n";
  for (const CommandGroup& group : command_groups()) {
    out += ".SS " + roff(group.title) + "\n";
    for (const Command* c : group.commands)
      out += ".TP\n.BR kz\\-" + roff(c->name) + " (1)\n" + roff(c->summary) + "\n";
  }
  return out + kConfigManual;
}

std::string markdown_commands() {
  std::string out;
  for (const CommandGroup& group : command_groups()) {
    out += (out.empty() ? "## " : "\n## ") + std::string(group.title) + "\n\n";
    out += "| Command | Description | Apache script |\n|---|---|---|\n";
    for (const Command* c : group.commands) {
      std::string scripts;
      for (const std::string_view alias : c->aliases) {
        if (alias.ends_with(".sh")) scripts += (scripts.empty() ? "`" : ", `") + std::string(alias) + "`";
      }
      out += "| `kz " + std::string(c->name) + "` | " + c->summary + " | " + scripts + " |\n";
    }
  }
  return out;
}

}  // namespace kz::cmd
