import { change } from "../../api/client";
import type { Schema } from "../../api/types";
import { ChangeDialog } from "../../components/change";
import {
  Checkbox,
  DIGITS,
  optionalNumber,
  PairsField,
  TextField,
  useForm,
  type Bound,
  type Pair,
} from "../../components/form";
import { fromDraft, PayloadField, toDraft, type Draft } from "../../components/payload";
import { t } from "../../i18n";
import { fromText, indentJson } from "../../lib/payload";
import { decode, encode, type KafkaRecord } from "./record";

type Header = KafkaRecord["headers"][number];

/** `original` tells whether the name and the value are shown as text or as hex, and preserves a null value. */
type HeaderPair = Pair & { original?: Header };

const editable = (data: Schema<"Bytes">) => toDraft(decode(data)).text;
const toPair = (original: Header): HeaderPair => ({
  name: editable(original.key),
  value: editable(original.value),
  original,
});
/** Reads the text of an input in the format in which `original` was shown. */
function edited(text: string, original: Schema<"Bytes"> = ""): Schema<"Bytes"> {
  const shown = toDraft(decode(original));
  return text === shown.text ? original : encode(fromDraft({ format: shown.format === "hex" ? "hex" : "text", text }));
}
const toHeader = ({ name, value, original }: HeaderPair): Header => ({
  key: edited(name, original?.key),
  value: edited(value, original?.value),
});

/** The headers in which Spring Kafka and Kafka Connect name the topic of a dead letter. */
const ORIGINAL_TOPIC_HEADERS: Schema<"Bytes">[] = ["kafka_dlt-original-topic", "__connect.errors.topic"];
export const RESENT_RECORDS_MAX = 100;

/** Sends the records, oldest first, to one topic, whose partitions their keys choose. */
export function SendBack({ records, onApplied }: { records: KafkaRecord[]; onApplied: () => void }) {
  const origins = new Set(
    records.map(({ headers }) => headers.find(({ key }) => ORIGINAL_TOPIC_HEADERS.includes(key))?.value),
  );
  const [origin] = origins;
  const [form, bind] = useForm({ topic: origins.size === 1 && typeof origin === "string" ? origin : "" });
  const ordered = [...records].sort((a, b) => a.partition - b.partition || (a.offset < b.offset ? -1 : 1));
  const body = { records: ordered.map(({ key, value, headers }) => ({ key, value, headers })) };
  return (
    <ChangeDialog
      title={t("Resend {count} {count|record|records}", { count: records.length })}
      request={() => change("/topics/{topic}/records", { topic: form.topic.trim() }, body)}
      onApplied={onApplied}
    >
      <TextField
        label={t("Topic")}
        hint={origins.size > 1 ? t("These records come from different topics.") : undefined}
        required
        {...bind("topic")}
      />
    </ChangeDialog>
  );
}

/** A key or a value. If `encoding` is set, the draft is JSON that the server encodes. */
interface Part {
  draft: Draft;
  encoding?: { schema: string; message: string };
}

interface PartProps extends Bound<Part> {
  labels: Record<"part" | "encode" | "schema" | "message", string>;
  rows: number;
  /** Of the record that is being resent. The checkbox switches between its two forms. */
  stored?: Schema<"Bytes">;
  decoded?: Schema<"Decoded">;
}

function PartField({ labels, rows, stored, decoded, value: { draft, encoding }, onChange }: PartProps) {
  function toggle(on: boolean) {
    const encoding = on ? { schema: decoded?.schema ?? "latest", message: decoded?.message ?? "" } : undefined;
    if (!decoded?.schema) return onChange({ draft, encoding });
    onChange({ draft: on ? { format: "text", text: indentJson(decoded.json!) } : toDraft(decode(stored!)), encoding });
  }
  const bind = (name: "schema" | "message") => ({
    label: labels[name],
    value: encoding![name],
    onChange: (text: string) => onChange({ draft, encoding: { ...encoding!, [name]: text } }),
  });
  return (
    <div class="stack tight">
      <PayloadField
        label={labels.part}
        rows={rows}
        nullable
        value={draft}
        onChange={(draft) => onChange({ draft, encoding })}
      />
      <Checkbox label={labels.encode} value={encoding !== undefined} onChange={toggle} />
      {encoding && (
        <div class="columns">
          <TextField required hint="latest, id:ID, subject:NAME[@VERSION], file[@ID]" {...bind("schema")} />
          <TextField placeholder={t("First message in the schema")} {...bind("message")} />
        </div>
      )}
    </div>
  );
}

/** With `original`, the form starts with that record's contents. */
export function Produce({ original, ...props }: { topic: string; original?: KafkaRecord }) {
  const [form, bind] = useForm({
    topic: props.topic,
    partition: undefined as string | undefined,
    key: { draft: toDraft(original ? decode(original.key) : null) } as Part,
    value: { draft: toDraft(original ? decode(original.value) : fromText("")) } as Part,
    headers: original?.headers.map(toPair) ?? [],
  });
  // In another topic, the same number would separate the record from the others of its key.
  const partition = form.partition ?? (form.topic.trim() === original?.topic ? String(original.partition) : "");
  function request() {
    const record = {
      partition: optionalNumber(partition),
      key: encode(fromDraft(form.key.draft)),
      value: encode(fromDraft(form.value.draft)),
      headers: form.headers.map(toHeader),
    };
    return change(
      "/topics/{topic}/records",
      { topic: form.topic.trim() },
      {
        records: [record],
        key_schema: form.key.encoding?.schema.trim(),
        key_message: form.key.encoding?.message.trim(),
        value_schema: form.value.encoding?.schema.trim(),
        value_message: form.value.encoding?.message.trim(),
      },
    );
  }
  return (
    <ChangeDialog title={original ? t("Resend record") : t("Produce record")} request={request}>
      <div class="columns">
        <TextField label={t("Topic")} required {...bind("topic")} />
        <TextField
          label={t("Partition")}
          pattern={DIGITS}
          placeholder={t("Chosen by the key")}
          {...bind("partition")}
          value={partition}
        />
      </div>
      <PartField
        labels={{
          part: t("Key"),
          encode: t("Encode the key with a schema"),
          schema: t("Key schema"),
          message: t("Protobuf message of the key"),
        }}
        rows={1}
        stored={original?.key}
        decoded={original?.decoded?.key}
        {...bind("key")}
      />
      <PartField
        labels={{
          part: t("Value"),
          encode: t("Encode the value with a schema"),
          schema: t("Value schema"),
          message: t("Protobuf message of the value"),
        }}
        rows={7}
        stored={original?.value}
        decoded={original?.decoded?.value}
        {...bind("value")}
      />
      <PairsField multiline label={t("Headers")} addLabel={t("Add header")} {...bind("headers")} />
    </ChangeDialog>
  );
}
