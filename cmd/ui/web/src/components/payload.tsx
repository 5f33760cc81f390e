import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Schema } from "../api/types";
import { t } from "../i18n";
import { download } from "../lib/browser";
import { formatBytes } from "../lib/format";
import {
  fromHex,
  fromText,
  guessView,
  indentJson,
  JSON_TOKEN,
  printableText,
  renderView,
  summarize,
  SUMMARY_LENGTH,
  toHex,
  type Bytes,
  type View,
} from "../lib/payload";
import { CopyButton, IconButton } from "./button";
import { Badge, Code, Notice } from "./display";
import { Segmented, TextArea } from "./form";

export const viewNames = (): Record<View, string> => ({
  text: t("Text"),
  json: "JSON",
  integer: t("Integer"),
  hex: t("Hex"),
});
export const viewOptions = () => Object.entries(viewNames()) as [View, string][];

export const SCHEMA_TYPE_NAMES = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
type Decoded = Schema<"Decoded">;
const decodedName = ({ type }: Decoded) => (type ? SCHEMA_TYPE_NAMES[type] : t("Decoded"));

// Longer JSON is shown without colors, which need one element per token.
const COLORED_LENGTH_MAX = 50_000;

function colorJson(text: string): ComponentChildren {
  if (text.length > COLORED_LENGTH_MAX) return text;
  const parts: ComponentChildren[] = [];
  let position = 0;
  for (const { 0: token, index } of text.matchAll(JSON_TOKEN)) {
    if (/^[{}[\],:]/.test(token)) continue;
    const end = index + token.length;
    const kind = text[end] === ":" ? "name" : token.startsWith('"') ? "string" : "literal";
    parts.push(text.slice(position, index), <span class={`json-${kind}`}>{token}</span>);
    position = end;
  }
  return [...parts, text.slice(position)];
}

function highlight(text: string, term: string): ComponentChildren {
  const start = term ? text.toLowerCase().indexOf(term.toLowerCase()) : -1;
  if (start < 0) return text;
  return [text.slice(0, start), <mark>{text.slice(start, start + term.length)}</mark>, text.slice(start + term.length)];
}

const Absent = ({ bytes }: { bytes: Bytes | null }) => <Badge>{bytes ? t("empty") : "null"}</Badge>;

/** One line for a table cell. Without `view` it guesses, and names the guess unless the bytes are text. */
export function PayloadSummary({
  bytes,
  decoded,
  view,
  term = "",
}: {
  bytes: Bytes | null;
  decoded?: Decoded;
  view?: View;
  term?: string;
}) {
  const shown = useMemo(() => view ?? (bytes ? guessView(bytes) : "text"), [bytes, view]);
  if (decoded?.json !== undefined && (!view || view === "json")) {
    return (
      <span class="row">
        {decoded.type && <Badge tone="accent">{decodedName(decoded)}</Badge>}
        <span class="mono truncate">{highlight(decoded.json.slice(0, SUMMARY_LENGTH), term)}</span>
      </span>
    );
  }
  if (!bytes?.length) return <Absent bytes={bytes} />;
  return (
    <span class="row" title={decoded?.error}>
      {decoded?.error ? (
        <Badge tone="warn">{t("Not decoded")}</Badge>
      ) : (
        !view && (shown === "integer" || shown === "hex") && <Badge>{viewNames()[shown]}</Badge>
      )}
      <span class="mono truncate">{highlight(summarize(bytes, shown), term)}</span>
    </span>
  );
}

/** All of the bytes, with a choice of views. */
export function PayloadViewer({
  title,
  bytes,
  decoded,
  fileName,
}: {
  title: string;
  bytes: Bytes | null;
  decoded?: Decoded;
  fileName: string;
}) {
  const guess = useMemo(() => (bytes ? guessView(bytes) : "text"), [bytes]);
  const [chosen, setView] = useState<View | "decoded">();
  const json = decoded?.json;
  const view = chosen ?? (json === undefined ? guess : "decoded");
  const text = useMemo(
    () => (view === "decoded" ? indentJson(json!) : bytes ? renderView(bytes, view) : undefined),
    [bytes, view],
  );
  const detected =
    json === undefined
      ? viewNames()[guess]
      : [decodedName(decoded!), decoded!.schema, decoded!.message].filter(Boolean).join(" ");
  if (!bytes || (!bytes.length && json === undefined)) {
    return (
      <div class="row" role="group" aria-label={title}>
        <strong>{title}</strong>
        <Absent bytes={bytes} />
      </div>
    );
  }
  return (
    <div class="stack tight payload" role="group" aria-label={title}>
      <div class="row">
        <strong>{title}</strong>
        <span class="muted grow truncate">
          {formatBytes(bytes.length)} · {t("Detected: {format}", { format: detected })}
        </span>
        <Segmented
          label={t("View")}
          value={view}
          onChange={setView}
          options={
            json === undefined
              ? viewOptions()
              : [
                  ["decoded", t("Decoded")],
                  ["text", t("Text")],
                  ["hex", t("Hex")],
                ]
          }
        />
        <CopyButton text={view === "hex" ? toHex(bytes) : (text ?? "")} />
        <IconButton icon="download" label={t("Download")} onClick={() => download(fileName, bytes)} />
      </div>
      {decoded?.error && <Notice tone="warn">{t("Not decoded: {reason}", { reason: decoded.error })}</Notice>}
      {text === undefined ? (
        <Notice tone="neutral">
          {view === "json" ? t("This is not valid JSON.") : t("An integer has 1, 2, 4 or 8 bytes.")}
        </Notice>
      ) : (
        <Code>{view === "json" || view === "decoded" ? colorJson(text) : text}</Code>
      )}
    </div>
  );
}

/** Bytes while they are being edited. */
export interface Draft {
  format: "text" | "hex" | "null";
  text: string;
}

export function toDraft(bytes: Bytes | null): Draft {
  if (!bytes) return { format: "null", text: "" };
  const text = printableText(bytes);
  // A text area would turn a carriage return into a line feed.
  return text === undefined || text.includes("\r") ? { format: "hex", text: toHex(bytes) } : { format: "text", text };
}

/** Throws if the draft is not valid hex. */
export function fromDraft({ format, text }: Draft): Bytes | null {
  if (format !== "hex") return format === "text" ? fromText(text) : null;
  const bytes = fromHex(text);
  if (!bytes) throw new Error(t("Hex data must consist of pairs of the digits 0-9 and a-f."));
  return bytes;
}

/** The same bytes in another format, or undefined if that format cannot hold them. */
function convert(draft: Draft, format: Draft["format"]): Draft | undefined {
  if (format === draft.format) return draft;
  if (format === "null" || draft.format === "null") return { format, text: "" };
  if (format === "hex") return { format, text: toHex(fromText(draft.text)) };
  const bytes = fromHex(draft.text);
  const converted = bytes && toDraft(bytes);
  return converted?.format === "text" ? converted : undefined;
}

interface FieldProps {
  label: string;
  rows: number;
  nullable?: boolean;
  value: Draft;
  onChange: (draft: Draft) => void;
}

/** Typing into a null draft makes it text. */
export const PayloadField = ({ label, rows, nullable, value: { format, text }, onChange }: FieldProps) => (
  <div class="payload-field">
    <TextArea
      label={label}
      rows={rows}
      value={text}
      onChange={(typed) => onChange({ format: format === "null" ? "text" : format, text: typed })}
    />
    <Segmented
      label={t("Format")}
      value={format}
      onChange={(chosen) => onChange(convert({ format, text }, chosen)!)}
      disabled={(option) => option === "text" && !convert({ format, text }, option)}
      options={[["text", t("Text")], ["hex", t("Hex")], ...(nullable ? ["null" as const] : [])]}
    />
  </div>
);
