// Messages are written in English where they are used, and the English text is the key of its translation. The type checker rejects a
// message without a translation, and tests/style/test_console_sources.py rejects a translation without a message.
import { preference } from "../lib/store";
import { zh } from "./zh";

export type Message = keyof typeof zh;

export const language = preference("language", ["en", "zh-CN"], navigator.language.startsWith("zh") ? "zh-CN" : "en");

const apply = () => (document.documentElement.lang = language.value);
language.subscribe(apply);
apply();

/** Translates a message. `{name}` is replaced by a value, and `{name|one|other}` by the form that fits that number. */
export function t(message: Message, values: Record<string, string | number | bigint> = {}): string {
  const text: string = language.value === "en" ? message : zh[message];
  return text.replace(/\{(\w+)(?:\|(.*?)\|(.*?))?\}/g, (_, name: string, one?: string, other?: string) =>
    one === undefined ? String(values[name]) : String(values[name]) === "1" ? one : other!,
  );
}
