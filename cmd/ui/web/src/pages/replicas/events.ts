import type { Schema } from "../../api/types";
import type { Tone } from "../../components/display";
import { t } from "../../i18n";

type Replicas = Schema<"Replicas">;

export interface ClusterEvent {
  time: number;
  tone: Tone;
  /** A function, so that the text follows the language. */
  text: () => string;
}

export const partitionName = ({ topic, partition }: Schema<"PartitionId">) => `${topic}-${partition}`;

/** What happened between two states, and the names of the partitions that have a new leader. */
export function compareReplicas(before: Replicas, after: Replicas, time: number) {
  const events: ClusterEvent[] = [];
  const add = (tone: Tone, text: () => string) => events.push({ time, tone, text });

  for (const { broker: id, state } of after.brokers) {
    if (before.brokers.find((old) => old.broker === id)?.state === state) continue;
    if (state === "up") add("good", () => t("Broker {id} is up", { id }));
    else add("bad", () => t("Broker {id} is down", { id }));
  }

  const previous = new Map(before.partitions.map((partition) => [partitionName(partition), partition]));
  const elected = new Set<string>();
  const counts = new Map<number, { led: number; joined: number; left: number }>();
  const countsOf = (id: number) => counts.get(id) ?? counts.set(id, { led: 0, joined: 0, left: 0 }).get(id)!;
  let offline = 0;
  for (const partition of after.partitions) {
    const old = previous.get(partitionName(partition));
    if (!old) continue;
    for (const id of partition.isr) if (!old.isr.includes(id)) countsOf(id).joined++;
    for (const id of old.isr) if (!partition.isr.includes(id)) countsOf(id).left++;
    if (partition.leader === old.leader) continue;
    if (partition.leader === null) {
      offline++;
    } else {
      countsOf(partition.leader).led++;
      elected.add(partitionName(partition));
    }
  }

  for (const [id, { left }] of counts)
    if (left)
      add("warn", () => t("Broker {id} left the ISR of {count} {count|partition|partitions}", { id, count: left }));
  for (const [id, { led, joined }] of counts) {
    if (joined)
      add("good", () => t("Broker {id} joined the ISR of {count} {count|partition|partitions}", { id, count: joined }));
    if (led)
      add("accent", () =>
        t("Broker {id} became the leader of {count} {count|partition|partitions}", { id, count: led }),
      );
  }
  if (offline) add("bad", () => t("{count} {count|partition has|partitions have} no leader", { count: offline }));
  return { events, elected };
}
