// The one dialog through which every change goes: an optional form, then a preview with the equivalent command.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError, toFailure, type ChangeRequest, type Failure } from "../api/client";
import { reloadAll } from "../api/query";
import type { Schema } from "../api/types";
import { t } from "../i18n";
import { NONE } from "../lib/format";
import { Button, IconButton } from "./button";
import { closeDialog, Dialog, openDialog } from "./dialog";
import { CommandLine, Notice } from "./display";
import { FailureNotice, Panel, Skeleton } from "./panel";
import { PlanPreview } from "./plan";
import { Table } from "./table";
import { showToast } from "./toast";

type Change = Schema<"Change">;

interface Props {
  title: string;
  /** Builds the request from the form. If it throws, the dialog shows the message. */
  request: () => ChangeRequest | Promise<ChangeRequest>;
  destructive?: boolean;
  onApplied?: (result: Change) => void;
  /** The fields of the form. Without them, the dialog starts with the preview. */
  children?: ComponentChildren;
}

function Items({ change: { summary, changes } }: { change: Change }) {
  return (
    <Panel>
      <Table
        label={t("Preview")}
        rows={changes}
        rowKey={(row) => String(changes.indexOf(row))}
        pageSize={8}
        empty={<p class="padded">{summary}</p>}
        columns={[
          { title: t("Item"), class: "wrap-text", cell: (row) => row.subject },
          {
            title: t("Before"),
            class: "wrap-text",
            cell: (row) => (row.before === null ? NONE : <del>{row.before}</del>),
          },
          {
            title: t("After"),
            class: "wrap-text",
            cell: (row) => (row.after === null ? NONE : <ins>{row.after}</ins>),
          },
        ]}
      />
    </Panel>
  );
}

function Preview({ change }: { change: Change }) {
  const { plan, command } = change;
  return (
    <>
      <div class="stack tight">
        <h3>{t("Preview")}</h3>
        {plan ? <PlanPreview plan={plan} /> : <Items change={change} />}
      </div>
      {command && (
        <div class="stack tight">
          <h3>{t("Equivalent command")}</h3>
          <CommandLine command={command} />
        </div>
      )}
    </>
  );
}

/** Apply replaces Preview, so the second click of a double click would apply a change that the user has not seen. */
function ignoreDoubleClick(event: MouseEvent) {
  if (event.detail > 1) event.preventDefault();
}

export function ChangeDialog({ title, request, destructive, onApplied, children }: Props) {
  // Apply sends the very request that was previewed, with the plan that the preview returned.
  const [previewed, setPreviewed] = useState<{ send: ChangeRequest; change: Change }>();
  const [failure, setFailure] = useState<Failure>();
  const [busy, setBusy] = useState(false);
  const body = useRef<HTMLDivElement>(null);

  async function preview() {
    const send = await request();
    setPreviewed({ send, change: await send() });
    // Pressing Enter twice must not apply a change that the user has not seen.
    body.current?.focus();
  }

  // The user may close the dialog and move on before the response arrives.
  async function apply({ send, change }: NonNullable<typeof previewed>) {
    const result = await send(change)
      .catch(async (error: Error) => {
        if (!body.current) showToast(t("Failed: {change}. {reason}", { change: title, reason: error.message }), "bad");
        // The plan is outdated, so the message comes with a new one, or else with the form.
        else if (toFailure(error).code === "conflict" && (await preview().then(() => true, back)))
          throw new ApiError({ ...toFailure(error), hint: t("Check the new preview above before you apply it.") });
        throw error;
      })
      .finally(reloadAll);
    const continues = result.plan?.moves.length;
    showToast(continues ? t("Started: {change}", { change: title }) : t("Applied: {change}", { change: title }));
    if (!body.current) return;
    closeDialog();
    onApplied?.(result);
  }

  async function submit(event?: Event) {
    event?.preventDefault();
    setBusy(true);
    setFailure(undefined);
    await (previewed ? apply(previewed) : preview()).catch((error) => setFailure(toFailure(error)));
    setBusy(false);
  }

  function back() {
    setPreviewed(undefined);
    setFailure(undefined);
  }

  useEffect(() => {
    if (!children) submit();
  }, []);

  const warnings = previewed?.change.warnings ?? [];
  return (
    <Dialog label={title}>
      <form onSubmit={submit}>
        <header>
          <h2 class="grow">{title}</h2>
          <IconButton icon="close" label={t("Close")} onClick={closeDialog} />
        </header>
        <div class="body stack" ref={body} tabIndex={-1}>
          {previewed ? <Preview change={previewed.change} /> : (children ?? (!failure && <Skeleton />))}
        </div>
        <div class="notices stack tight">
          {failure && <FailureNotice failure={failure} />}
          {warnings.map((warning) => (
            <Notice tone="warn">{warning}</Notice>
          ))}
        </div>
        <footer onClick={ignoreDoubleClick}>
          {previewed && children ? (
            <Button disabled={busy} onClick={back}>
              {t("Back")}
            </Button>
          ) : (
            <Button disabled={busy && previewed !== undefined} onClick={closeDialog}>
              {t("Cancel")}
            </Button>
          )}
          <Button submit busy={busy} kind={previewed && (destructive || warnings.length) ? "destructive" : "primary"}>
            {previewed ? t("Apply") : t("Preview")}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}

/** Opens the dialog for a change that needs no form. */
export const confirmChange = (
  title: string,
  request: ChangeRequest,
  options: Pick<Props, "destructive" | "onApplied"> = {},
) => openDialog(<ChangeDialog title={title} request={() => request} {...options} />);
