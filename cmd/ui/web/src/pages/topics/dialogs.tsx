import { change } from "../../api/client";
import { ChangeDialog, confirmChange } from "../../components/change";
import { DIGITS, optionalNumber, PairsField, splitList, TextField, useForm, type Pair } from "../../components/form";
import { t } from "../../i18n";
import type { Schema } from "../../api/types";

export function CreateTopic() {
  const [form, bind] = useForm({ topic: "", partitions: "", replicas: "", configs: [] as Pair[] });
  const request = () =>
    change(
      "/topics",
      {},
      {
        topic: form.topic.trim(),
        partitions: optionalNumber(form.partitions),
        replication_factor: optionalNumber(form.replicas),
        configs: Object.fromEntries(form.configs.map(({ name, value }) => [name.trim(), value])),
      },
    );
  return (
    <ChangeDialog title={t("Create topic")} request={request}>
      <TextField label={t("Topic name")} required {...bind("topic")} />
      <div class="columns">
        <TextField
          label={t("Partitions")}
          pattern={DIGITS}
          placeholder={t("Broker's default")}
          {...bind("partitions")}
        />
        <TextField
          label={t("Replication factor")}
          pattern={DIGITS}
          placeholder={t("Broker's default")}
          {...bind("replicas")}
        />
      </div>
      <PairsField label={t("Configuration")} addLabel={t("Add override")} {...bind("configs")} />
    </ChangeDialog>
  );
}

export const deleteTopics = (topics: string[], onApplied: () => void) =>
  confirmChange(
    t("Delete {count} {count|topic|topics}", { count: topics.length }),
    change("/delete-topics", {}, { topics }),
    { destructive: true, onApplied },
  );

export function AddPartitions({ topic, current }: { topic: string; current: number }) {
  const [{ total }, bind] = useForm({ total: String(current + 1) });
  return (
    <ChangeDialog
      title={t("Add partitions")}
      request={() => change("/topics/{topic}/partitions", { topic }, { total: Number(total) })}
    >
      <TextField
        label={t("New number of partitions")}
        hint={t("The topic has {count} {count|partition|partitions} now. The number cannot be reduced.", {
          count: current,
        })}
        required
        pattern={DIGITS}
        {...bind("total")}
      />
    </ChangeDialog>
  );
}

export function DeleteRecords({ partition: { topic, partition, end_offset } }: { partition: Schema<"Partition"> }) {
  const [{ offset }, bind] = useForm({ offset: String(end_offset ?? "") });
  const request = () =>
    change("/topics/{topic}/delete-records", { topic }, { offsets: [{ partition, offset: BigInt(offset) }] });
  return (
    <ChangeDialog title={t("Delete records of partition {partition}", { partition })} destructive request={request}>
      <TextField label={t("Delete before offset")} required pattern={DIGITS} {...bind("offset")} />
    </ChangeDialog>
  );
}

export function MovePartition({
  partition: { topic, partition, replicas, removing },
}: {
  partition: Schema<"Partition">;
}) {
  // While the partition moves, `replicas` has both its old and its new replicas.
  const target = replicas.filter((id) => !removing.includes(id));
  const [form, bind] = useForm({ replicas: target.join(", "), throttle: "" });
  const request = () =>
    change(
      "/reassignments",
      {},
      {
        partitions: [{ topic, partition, replicas: splitList(form.replicas).map(Number) }],
        throttle: optionalNumber(form.throttle),
      },
    );
  return (
    <ChangeDialog title={t("Reassign partition {partition}", { partition })} request={request}>
      <TextField
        label={t("Replicas")}
        hint={t("Broker IDs, separated by commas. The first is the preferred leader.")}
        required
        pattern="[\d, ]+"
        {...bind("replicas")}
      />
      <TextField
        label={t("Throttle in bytes per second")}
        placeholder={t("No limit")}
        pattern={DIGITS}
        {...bind("throttle")}
      />
    </ChangeDialog>
  );
}
