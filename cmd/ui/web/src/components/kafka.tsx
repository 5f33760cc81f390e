// Elements for Kafka's concepts that several pages show.
import type { Schema } from "../api/types";
import { t } from "../i18n";
import { formatCount, NONE, type Integer } from "../lib/format";
import { pageHref } from "../lib/router";
import { Badge, Status, type Tone } from "./display";

export const TopicLink = ({ name }: { name: string }) => (
  <a class="link" title={name} href={pageHref(["topics", name])}>
    {name}
  </a>
);
export const GroupLink = ({ name }: { name: string }) => (
  <a class="link" title={name} href={pageHref(["groups", name])}>
    {name}
  </a>
);
export const BrokerLink = ({ id }: { id: number }) => (
  <a class="link" href={pageHref(["brokers", id])}>
    {t("Broker {id}", { id })}
  </a>
);

export const BrokerName = ({ broker }: { broker: Schema<"Broker"> }) => (
  <span class="row">
    <BrokerLink id={broker.broker} />
    {broker.controller && <Badge tone="accent">{t("Controller")}</Badge>}
  </span>
);

export const BrokerState = ({ broker }: { broker: Schema<"Broker"> }) =>
  broker.state === "up" ? <Status tone="good">{t("Up")}</Status> : <Status tone="bad">{t("Down")}</Status>;

export function PartitionHealth({ of }: { of: { offline: number; under_replicated: number } }) {
  if (of.offline) return <Status tone="bad">{t("{count} offline", { count: of.offline })}</Status>;
  if (of.under_replicated)
    return <Status tone="warn">{t("{count} under-replicated", { count: of.under_replicated })}</Status>;
  return <Status tone="good">{t("In sync")}</Status>;
}

/** The state of a group or a transaction. Kafka's name for it is in the tooltip. */
export function State({ state }: { state: string }) {
  const states: Record<string, [Tone, string]> = {
    Stable: ["good", t("Stable")],
    Empty: ["neutral", t("Empty")],
    Dead: ["bad", t("Dead")],
    PreparingRebalance: ["warn", t("Rebalancing")],
    CompletingRebalance: ["warn", t("Rebalancing")],
    Assigning: ["warn", t("Rebalancing")],
    Reconciling: ["warn", t("Rebalancing")],
    Ongoing: ["accent", t("Ongoing")],
    PrepareCommit: ["warn", t("Committing")],
    PrepareAbort: ["warn", t("Aborting")],
    CompleteCommit: ["good", t("Committed")],
    CompleteAbort: ["neutral", t("Aborted")],
  };
  const [tone, name] = states[state] ?? ["neutral", state];
  return state ? (
    <span title={state}>
      <Status tone={tone}>{name}</Status>
    </span>
  ) : (
    <>{NONE}</>
  );
}

/** An estimate differs from the number of records only in some topics, so it is explained just in the tooltip. */
export const formatLag = ({ lag, lag_estimated }: { lag?: Integer | null; lag_estimated?: boolean | null }) => (
  <span
    title={
      lag && lag_estimated
        ? t(
            "The real lag may be lower. This number may include transaction markers, compacted records, and all records of partitions without a committed offset.",
          )
        : undefined
    }
  >
    {formatCount(lag)}
  </span>
);

/** Offsets have no digit grouping, so that they can be copied into a command. */
export const formatOffset = (offset: Integer | null | undefined) => String(offset ?? NONE);

export type ReplicaRole = "leader" | "follower" | "lagging" | "offline";

export function replicaRole({ leader, isr }: { leader: number | null; isr: number[] }, broker: number): ReplicaRole {
  if (leader === null) return "offline";
  return broker === leader ? "leader" : isr.includes(broker) ? "follower" : "lagging";
}

export const replicaRoleNames = (): Record<ReplicaRole, string> => ({
  leader: t("Leader"),
  follower: t("In sync"),
  lagging: t("Out of sync"),
  offline: t("No leader"),
});

export const ReplicaLegend = () => (
  <ul class="row wrap replica-legend">
    {Object.entries(replicaRoleNames()).map(([role, name]) => (
      <li class="row">
        <span class={`replica ${role}`} />
        {name}
      </li>
    ))}
  </ul>
);
