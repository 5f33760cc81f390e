// Views of a key, a value or a znode's data. JSON is handled as text and never converted, so its numbers stay exact.

export type View = "text" | "json" | "integer" | "hex";
export type Bytes = Uint8Array<ArrayBuffer>;

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenientUtf8 = new TextDecoder("utf-8", { ignoreBOM: true });

export const fromText = (text: string): Bytes => new TextEncoder().encode(text);
export const fromBase64 = (text: string): Bytes => Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
export const toBase64 = (bytes: Bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
export const toHex = (bytes: Bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** Returns undefined unless the text consists of pairs of hex digits. */
export function fromHex(text: string): Bytes | undefined {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^\da-f]/i.test(digits)) return undefined;
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

/** Returns undefined unless the bytes are UTF-8 without control characters. */
export function printableText(bytes: Bytes): string | undefined {
  try {
    const text = strictUtf8.decode(bytes);
    return /[\0-\x08\x0b\x0c\x0e-\x1f]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

export function guessView(bytes: Bytes): View {
  const text = printableText(bytes);
  if (text !== undefined) return /^\s*[[{]/.test(text) && isJson(text) ? "json" : "text";
  return bytes.length === 4 || bytes.length === 8 ? "integer" : "hex";
}

/** Splits valid JSON into strings, punctuation and other literals. */
export const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

// Without a limit, deeply nested input would grow quadratically.
const INDENT_MAX = 32;

/** The text must be valid JSON. */
export function indentJson(text: string): string {
  let depth = 0;
  const newline = () => "\n" + "  ".repeat(Math.min(depth, INDENT_MAX));
  const indent = (token: string) => {
    if (token === "{" || token === "[") depth++;
    if (token === "}" || token === "]") {
      depth--;
      return newline() + token;
    }
    if (token === "{" || token === "[" || token === ",") return token + newline();
    return token === ":" ? ": " : token;
  };
  return (text.match(JSON_TOKEN) ?? []).map(indent).join("");
}

function hexDump(bytes: Bytes): string {
  const lines = [];
  for (let position = 0; position < bytes.length; position += 16) {
    const line = bytes.subarray(position, position + 16);
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(`${position.toString(16).padStart(6, "0")}  ${toHex(line).padEnd(47)}  ${ascii}`);
  }
  return lines.join("\n");
}

/** Big-endian and signed, as Kafka's ShortSerializer, IntegerSerializer and LongSerializer write it. */
function integer(bytes: Bytes): string | undefined {
  if (![1, 2, 4, 8].includes(bytes.length)) return undefined;
  return String(
    BigInt.asIntN(
      bytes.length * 8,
      bytes.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n),
    ),
  );
}

/** Returns undefined if the bytes are not valid in that view. */
export function renderView(bytes: Bytes, view: View): string | undefined {
  if (view === "hex") return hexDump(bytes);
  if (view === "integer") return integer(bytes);
  const text = lenientUtf8.decode(bytes);
  if (view === "text") return text;
  return isJson(text) ? indentJson(text) : undefined;
}

export const SUMMARY_LENGTH = 400;

/** The start of the bytes, for a table cell. */
export function summarize(bytes: Bytes, view: View): string {
  if (view === "text" || view === "json") return lenientUtf8.decode(bytes.subarray(0, SUMMARY_LENGTH));
  return (view === "integer" && integer(bytes)) || toHex(bytes.subarray(0, 64));
}
