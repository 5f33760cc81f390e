// Words a finding in the user's language. The server sends the English; the Chinese is built from the code and the arguments.
import { language } from "../i18n";
import type { Schema } from "./types";
import { findingsZh } from "../i18n/findings.zh";

type Finding = Schema<"Finding">;

/** Like shell_quote_for_display() on the server. */
function quote(word: string): string {
  if (/^(?!=)[\w.,:/@+=-]+$/.test(word)) return word;
  if (!/\p{C}/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;
  return `$'${Array.from(new TextEncoder().encode(word), (byte) => "\\" + byte.toString(8).padStart(3, "0")).join("")}'`;
}

/** Returns the position of the first `wanted` outside of braces, or the length. */
function findUnnested(text: string, wanted: string): number {
  let i = 0;
  for (let depth = 0; i < text.length && (depth > 0 || text[i] !== wanted); i++)
    depth += +(text[i] === "{") - +(text[i] === "}");
  return i;
}

/** A finding without Chinese, which only passes on an error, stays English. */
export function wordFinding(english: Finding): Finding {
  const { code, arguments: values, commands } = english;
  const chinese = language.value === "en" ? undefined : findingsZh[code];
  if (!chinese) return english;
  const unused = [...commands];
  const field = (text: string): string => {
    if (text.startsWith("@")) return expand(findingsZh[text]![0]);
    const [, name, wanted, branches] = /^(\w+)(?:=(.*?))?(?:\?(.*))?$/.exec(text)!;
    const value = values[name!] === false ? "" : [values[name!]].flat().join(", ");
    if (branches === undefined) return value;
    const bar = findUnnested(branches, "|");
    return expand((wanted === undefined ? value : value === wanted) ? branches.slice(0, bar) : branches.slice(bar + 1));
  };
  const expand = (text: string): string => {
    const start = text.search(/\{|`\$`/);
    if (start < 0) return text;
    const isField = text[start] === "{";
    const end = isField ? start + 1 + findUnnested(text.slice(start + 1), "}") : start + 2;
    const value = isField ? field(text.slice(start + 1, end)) : `\`${(unused.shift() ?? []).map(quote).join(" ")}\``;
    return text.slice(0, start) + value + expand(text.slice(end + 1));
  };
  return { ...english, finding: expand("{@reported_by}" + chinese[0]), remedy: expand(chinese[1] ?? "") };
}
