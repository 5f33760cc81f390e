import { change } from "../../api/client";
import type { PostBody } from "../../api/types";
import { ChangeDialog, confirmChange } from "../../components/change";
import { DIGITS, SelectField, splitList, TextField, useForm } from "../../components/form";
import { t } from "../../i18n";

type Target = PostBody<"/reset-offsets">["to"];

interface ResetProps {
  group: string;
  /** The topics that the group reads. */
  topics: string[];
  /** Fills in the form so that the group skips this record. */
  skip?: { topic: string; partition: number; offset: number | bigint };
}

export function ResetOffsets({ group, topics, skip }: ResetProps) {
  const [form, bind] = useForm({
    to: (skip ? "offset" : "earliest") as Target,
    topic: skip?.topic ?? "",
    partitions: String(skip?.partition ?? ""),
    offset: skip ? String(BigInt(skip.offset) + 1n) : "",
    time: "",
    shift: "",
  });
  function value() {
    if (form.to === "timestamp") return new Date(form.time).getTime();
    return form.to === "offset" || form.to === "shift" ? BigInt(form[form.to]) : undefined;
  }
  const partitions = form.topic && form.partitions ? splitList(form.partitions).map(Number) : undefined;
  const request = () =>
    change("/reset-offsets", {}, { group, to: form.to, value: value(), topic: form.topic || undefined, partitions });
  return (
    <ChangeDialog title={t("Reset offsets")} destructive request={request}>
      <div class="columns">
        {topics.length > 0 ? (
          <SelectField label={t("Topic")} options={[["", t("All topics")], ...topics]} {...bind("topic")} />
        ) : (
          <TextField label={t("Topic")} required {...bind("topic")} />
        )}
        {form.topic && (
          <TextField
            label={t("Partitions")}
            placeholder={t("All, or a list such as 0, 2")}
            pattern="[\d, ]+"
            {...bind("partitions")}
          />
        )}
      </div>
      <div class="columns">
        <SelectField
          label={t("Reset to")}
          options={[
            ["earliest", t("Earliest offset")],
            ["latest", t("Latest offset")],
            ["offset", t("A specific offset")],
            ["timestamp", t("A point in time")],
            ["shift", t("Shift by a number")],
          ]}
          {...bind("to")}
        />
        {form.to === "offset" && <TextField label={t("Offset")} required pattern={DIGITS} {...bind("offset")} />}
        {form.to === "timestamp" && (
          <TextField label={t("Time")} required type="datetime-local" step={1} {...bind("time")} />
        )}
        {form.to === "shift" && (
          <TextField label={t("Shift")} required pattern={`[+\\-]?${DIGITS}`} placeholder="-100" {...bind("shift")} />
        )}
      </div>
      <p class="muted">{t("Stop the group's consumers first. Offsets can be reset only while it has no members.")}</p>
    </ChangeDialog>
  );
}

export function DeleteOffsets({ group, topics }: { group: string; topics: string[] }) {
  const [form, bind] = useForm({ topic: topics[0] ?? "" });
  return (
    <ChangeDialog
      title={t("Delete offsets")}
      destructive
      request={() => change("/delete-offsets", {}, { group, ...form })}
    >
      <SelectField label={t("Topic")} options={topics} {...bind("topic")} />
    </ChangeDialog>
  );
}

export const deleteGroups = (groups: string[], onApplied: () => void) =>
  confirmChange(
    t("Delete {count} {count|group|groups}", { count: groups.length }),
    change("/delete-groups", {}, { groups }),
    { destructive: true, onApplied },
  );
