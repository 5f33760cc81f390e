import type { Schema } from "../../api/types";
import type { Tone } from "../../components/display";
import { t } from "../../i18n";

export const partitionName = ({ topic, partition }: Schema<"PartitionId">) => `${topic}-${partition}`;

/** The names of the partitions that have a new leader. */
export function newlyLed(before: Schema<"Replicas">, after: Schema<"Replicas">): Set<string> {
  const leaders = new Map(before.partitions.map((partition) => [partitionName(partition), partition.leader]));
  const changed = after.partitions.filter((partition) => {
    const old = leaders.get(partitionName(partition));
    return old !== undefined && partition.leader !== null && partition.leader !== old;
  });
  return new Set(changed.map(partitionName));
}

export function describeChange({ kind, broker: id, partitions: count }: Schema<"ReplicaChange">): [Tone, string] {
  switch (kind) {
    case "up":
      return ["good", t("Broker {id} is up", { id })];
    case "down":
      return ["bad", t("Broker {id} is down", { id })];
    case "left_isr":
      return ["warn", t("Broker {id} left the ISR of {count} {count|partition|partitions}", { id, count })];
    case "joined_isr":
      return ["good", t("Broker {id} joined the ISR of {count} {count|partition|partitions}", { id, count })];
    case "elected":
      return ["accent", t("Broker {id} became the leader of {count} {count|partition|partitions}", { id, count })];
    case "offline":
      return ["bad", t("{count} {count|partition has|partitions have} no leader", { count })];
  }
}
