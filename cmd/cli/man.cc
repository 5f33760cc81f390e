// man pages and README's table of commands, from the same tables as --help.
#include <string>

#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

// Roff: a leading dot or quote would be a request; backslash and hyphen have meanings.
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

// What config_toml.h reads.
constexpr const char* kConfigManual = R"(.SH FILES
.TP
.I ~/.config/kz/kz.toml
Options that a command line leaves out: the servers of the tools, by contexts, and the defaults of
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
    security.protocol = "SSL"                  # any property of Kafka's clients
    ssl.truststore.location = "/etc/kafka/ca.pem"
    [dev]
    port = 9092
.fi
.SH ENVIRONMENT
.TP
.B KZ_CONTEXT
The context to take, in place of the one that kz.toml names: KZ_CONTEXT=production kz status. A file with a single context needs neither.
.TP
.B KZ_CONFIG
A file to read in place of ~/.config/kz/kz.toml. XDG_CONFIG_HOME is honoured too.
.TP
.B KZ_STRICT_EXIT
Set to 1: also by the original's name (kafka\-consumer\-groups.sh) a tool ends with status 1 when something failed, where the original
ends with 0. By kz's own names and with \-\-output that is so without it.
.TP
.B NO_COLOR
Set to anything: no colours.
)";

}  // namespace

std::string man_page(const Command& command) {
  std::string out = header(upper("kz-" + std::string(command.name)));
  out += ".SH NAME\nkz\\-" + roff(command.name) + " \\- " + roff(command.summary) + "\n";
  out += ".SH SYNOPSIS\n.B kz " + roff(command.name) + "\n" + roff(command.synopsis) + "\n";
  if (command.description[0] != '\0') out += ".SH DESCRIPTION\n" + roff(command.description) + "\n";
  if (command.examples[0] != '\0') {
    const std::string need = examples_need(command);
    out += ".SH EXAMPLES\n" + (need.empty() ? "" : roff(need.substr(1)) + "\n.PP\n");
    out += ".nf\n" + roff(command.examples) + ".fi\n";
  }
  if (!command.options.empty()) {
    out += ".SH OPTIONS\n";
    for (const Option& o : command.options) {
      out += ".TP\n.B " + (o.short_name != 0 ? std::string("\\-") + o.short_name + ", " : "") + roff(o.spelled());
      if (o.kind != ArgKind::kFlag) out += " \\fI" + roff(o.metavar[0] != '\0' ? o.metavar : "String") + "\\fR";
      out += "\n" + roff(o.help);
      if (o.default_value[0] != '\0') out += " Default: " + roff(o.default_value) + ".";
      if (o.required) out += " Required.";
      if (o.repeatable) out += " May be repeated.";
      if (o.deprecated != nullptr) out += " Deprecated: use " + roff(o.deprecated) + ".";
      out += "\n";
    }
  }
  if (!command.aliases.empty()) {
    out += ".SH ALSO CALLED AS\n";
    for (const char* alias : command.aliases) out += ".B " + roff(alias) + "\n.br\n";
  }
  if (reads_config(command)) {
    out += ".SH FILES\n.TP\n.I ~/.config/kz/kz.toml\nOptions that the command line leaves out; see\n.BR kz (1).\n";
  }
  return out + ".SH SEE ALSO\n.BR kz (1)\n";
}

std::string man_overview() {
  std::string out = header("KZ");
  out += ".SH NAME\nkz \\- ZooKeeper and Kafka, servers and tools, in one binary\n";
  out += ".SH SYNOPSIS\n.B kz\n.I COMMAND\n[\\fIOPTION\\fR]...\n.SH COMMANDS\n";
  for (const Command* c : commands()) out += ".TP\n.BR kz\\-" + roff(c->name) + " (1)\n" + roff(c->summary) + "\n";
  return out + kConfigManual;
}

std::string markdown_commands() {
  std::string out = "| command | | also called |\n|---|---|---|\n";
  for (const Command* c : commands()) {
    std::string scripts;
    for (const std::string_view alias : c->aliases) {
      if (alias.ends_with(".sh")) scripts += (scripts.empty() ? "`" : ", `") + std::string(alias) + "`";
    }
    out += "| `kz " + std::string(c->name) + "` | " + c->summary + " | " + scripts + " |\n";
  }
  return out;
}

}  // namespace kz::cmd
