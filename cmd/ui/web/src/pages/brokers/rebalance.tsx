// The dialogs that start a rebalance or a decommission, and the panel that follows it.
import { change } from "../../api/client";
import { useQuery } from "../../api/query";
import { can } from "../../api/session";
import type { Schema } from "../../api/types";
import { Button, IconButton } from "../../components/button";
import { ChangeDialog, confirmChange } from "../../components/change";
import { Meter, Notice, Status, type Tone } from "../../components/display";
import { Checkbox, DIGITS, optionalNumber, splitList, TextField, useForm, type Bound } from "../../components/form";
import { FailureNotice, Panel } from "../../components/panel";
import { t } from "../../i18n";
import { formatByteRate, formatBytes, formatCount, formatTime } from "../../lib/format";
import { preference } from "../../lib/store";

type Run = Schema<"RebalanceRun">;

interface MoveProps {
  throttle: Bound<string>;
  diskUsage: Bound<string>;
  rackAware: Bound<boolean>;
}

const MoveFields = ({ throttle, diskUsage, rackAware }: MoveProps) => (
  <>
    <TextField
      label={t("Throttle in bytes per second")}
      hint={t(
        "Limits how fast each broker copies replicas. The default is 50 MB/s, and 0 means no limit. Earlier throttles are restored at the end.",
      )}
      placeholder={t("Default")}
      pattern={DIGITS}
      {...throttle}
    />
    <TextField label={t("Fill disks to at most (percent)")} placeholder="80" pattern={DIGITS} {...diskUsage} />
    <Checkbox label={t("Place replicas in different racks")} {...rackAware} />
  </>
);

export function Rebalance() {
  const [form, bind] = useForm({ topics: "", factor: "", throttle: "", diskUsage: "", rackAware: true });
  const body = {
    topics: splitList(form.topics),
    replication_factor: optionalNumber(form.factor),
    throttle: optionalNumber(form.throttle),
    max_disk_usage: optionalNumber(form.diskUsage),
    rack_aware: form.rackAware,
  };
  return (
    <ChangeDialog title={t("Rebalance")} request={() => change("/rebalance", {}, body)}>
      <p class="muted">{t("Spreads replicas and leaders evenly over the brokers, and copies as little as it can.")}</p>
      <TextField
        label={t("Topics")}
        hint={t("Names, separated by commas.")}
        placeholder={form.factor ? undefined : t("All topics")}
        required={form.factor !== ""}
        {...bind("topics")}
      />
      <TextField label={t("Replication factor")} placeholder={t("Unchanged")} pattern={DIGITS} {...bind("factor")} />
      <MoveFields throttle={bind("throttle")} diskUsage={bind("diskUsage")} rackAware={bind("rackAware")} />
    </ChangeDialog>
  );
}

export function Decommission({ id }: { id: string }) {
  const [form, bind] = useForm({ throttle: "", diskUsage: "", rackAware: true });
  const body = {
    throttle: optionalNumber(form.throttle),
    max_disk_usage: optionalNumber(form.diskUsage),
    rack_aware: form.rackAware,
  };
  return (
    <ChangeDialog
      title={t("Decommission broker {id}", { id })}
      request={() => change("/brokers/{broker}/decommission", { broker: id }, body)}
    >
      <p class="muted">{t("Moves all replicas off this broker. It does not stop the broker.")}</p>
      <MoveFields throttle={bind("throttle")} diskUsage={bind("diskUsage")} rackAware={bind("rackAware")} />
    </ChangeDialog>
  );
}

/** The console's latest rebalance or decommission in this cluster. */
export function useRebalance(): { run?: Run; active: boolean } {
  const query = useQuery("/rebalance", {}, { refreshMs: 1000 });
  const run = (!query.failure && query.data?.run) || undefined;
  return { run, active: run?.ended_ms === null };
}

/** The start times of the ended runs whose panels the user has closed, newest first and separated by commas. */
const dismissed = preference<string>("dismissed-runs", null, "");
const DISMISSED_MAX = 20;

/** Says what a decommissioned broker needs now, which is nothing once it has stopped. */
function DecommissionAdvice({ id }: { id: number }) {
  const broker = useQuery("/brokers", {}, { refreshMs: 2000 }).data?.find((row) => row.broker === id);
  if (broker?.replicas) {
    return (
      <Notice tone="warn">
        {t("Broker {id} has {count} {count|replica|replicas} again. Decommission it again before you remove it.", {
          id,
          count: broker.replicas,
        })}
      </Notice>
    );
  }
  if (!broker || broker.state === "down") return null;
  return (
    <Notice tone="good">
      {t("Broker {id} has no replicas. Stop it now, or new topics may place replicas on it again.", { id })}
    </Notice>
  );
}

function Outcome({ run: { state, error, decommission, partitions_reverted, unrestored_brokers } }: { run: Run }) {
  return (
    <>
      {error && <FailureNotice failure={error} />}
      {state === "completed" && decommission.map((id) => <DecommissionAdvice id={id} />)}
      {state === "canceled" && (
        <Notice tone="neutral">
          {t("{count} {count|move was|moves were} reverted. Completed moves stay.", { count: partitions_reverted })}
        </Notice>
      )}
      {unrestored_brokers.length > 0 && (
        <Notice tone="warn">
          {t(
            "These brokers are down, so their throttle could not be reset: {ids}. After they return, rebalance again to restore their earlier setting.",
            {
              ids: unrestored_brokers.join(", "),
            },
          )}
        </Notice>
      )}
    </>
  );
}

export function RebalancePanel({ run }: { run?: Run }) {
  const closed = dismissed.use().split(",", DISMISSED_MAX);
  if (!run || closed.includes(String(run.started_ms))) return null;
  const { state, progress } = run;
  const states: Record<Run["state"], [Tone, string]> = {
    running: ["accent", t("Ongoing")],
    canceling: ["warn", t("Canceling")],
    completed: ["good", t("Complete")],
    canceled: ["neutral", t("Canceled")],
    failed: ["bad", t("Failed")],
  };
  const [tone, name] = states[state];
  const ended = run.ended_ms !== null;
  // A plan may copy nothing, and only change leaders or remove replicas.
  const [done, total] = progress.bytes_total
    ? [progress.bytes_done, progress.bytes_total]
    : [progress.partitions_done, progress.partitions_total];
  const facts = [
    t("{done} of {total} {total|partition|partitions}", {
      done: formatCount(progress.partitions_done),
      total: formatCount(progress.partitions_total),
    }),
    t("{done} of {total} copied", { done: formatBytes(progress.bytes_done), total: formatBytes(progress.bytes_total) }),
    !ended && run.throttle !== null && t("throttled to {rate}", { rate: formatByteRate(run.throttle) }),
    t("started {time}", { time: formatTime(run.started_ms).slice(0, 19) }),
    run.user,
  ];
  const cancel = () =>
    confirmChange(t("Cancel rebalance"), change("/cancel-rebalance", {}, { started_ms: run.started_ms }), {
      destructive: true,
    });
  return (
    <Panel
      title={run.summary}
      tools={
        <>
          <span role="status">
            <Status tone={tone} live={!ended}>
              {name}
            </Status>
          </span>
          {state === "running" && can("admin") && (
            <Button small kind="danger" onClick={cancel}>
              {t("Cancel rebalance")}
            </Button>
          )}
          {ended && (
            <IconButton
              icon="close"
              label={t("Dismiss")}
              onClick={() => dismissed.set([run.started_ms, ...closed].join())}
            />
          )}
        </>
      }
    >
      <Outcome run={run} />
      <div class="padded stack tight">
        <Meter label={t("Progress")} value={state === "completed" ? total || 1 : done} max={total} tone={tone} />
        <p class="muted">{facts.filter(Boolean).join(" · ")}</p>
      </div>
    </Panel>
  );
}
