// Translates the problems and remedies on the overview. They arrive as English text, partly from the brokers, so they
// are matched against the patterns in findings.zh.ts.
import { language } from ".";
import { findingsZh } from "./findings.zh";

const PLACEHOLDER = /\{([#*]?)(\w+)\}/g;
// Clients choose the names in a finding, and a long one could make the matching slow.
const LENGTH_MAX = 1000;

function compile(pattern: string): RegExp {
  const source = pattern
    .replace(/[.+?^$()\\]|(?<!\{)\*/g, "\\$&")
    .replace(/\[(.*?)\]/g, "(?:$1)")
    .replace(PLACEHOLDER, (_, kind: string, name: string) => `(?<${name}>${kind === "#" ? "\\d+(?:, \\d+)*" : ".+?"})`);
  return new RegExp(`^${source}$`, "s");
}

const rules = Object.entries(findingsZh).map(([pattern, chinese]) => ({ english: compile(pattern), chinese }));

/** Text that matches no pattern, such as an error from the operating system, stays English. */
export function translateFinding(text: string): string {
  if (language.value === "en" || text.length > LENGTH_MAX) return text;
  for (const { english, chinese } of rules) {
    const match = english.exec(text);
    if (!match) continue;
    return chinese.replace(PLACEHOLDER, (_, kind: string, name: string) => {
      const value = match.groups![name]!;
      return kind === "*" ? translateFinding(value) : value;
    });
  }
  return text;
}
