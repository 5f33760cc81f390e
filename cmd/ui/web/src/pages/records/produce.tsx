import { change } from "../../api/client";
import type { Schema } from "../../api/types";
import { ChangeDialog } from "../../components/change";
import { DIGITS, optionalNumber, PairsField, TextField, useForm, type Pair } from "../../components/form";
import { fromDraft, PayloadField, toDraft } from "../../components/payload";
import { t } from "../../i18n";
import { fromText } from "../../lib/payload";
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

/** With `original`, the form starts with that record's contents. */
export function Produce({ original, ...props }: { topic: string; original?: KafkaRecord }) {
  const [form, bind] = useForm({
    topic: props.topic,
    partition: String(original?.partition ?? ""),
    key: toDraft(original ? decode(original.key) : null),
    value: toDraft(original ? decode(original.value) : fromText("")),
    headers: original?.headers.map(toPair) ?? [],
  });
  function request() {
    const record = {
      partition: optionalNumber(form.partition),
      key: encode(fromDraft(form.key)),
      value: encode(fromDraft(form.value)),
      headers: form.headers.map(toHeader),
    };
    return change("/topics/{topic}/records", { topic: form.topic.trim() }, { records: [record] });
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
        />
      </div>
      <PayloadField label={t("Key")} rows={1} nullable {...bind("key")} />
      <PayloadField label={t("Value")} rows={7} nullable {...bind("value")} />
      <PairsField label={t("Headers")} addLabel={t("Add header")} {...bind("headers")} />
    </ChangeDialog>
  );
}
