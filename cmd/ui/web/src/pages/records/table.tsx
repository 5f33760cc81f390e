import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { stringifyJson } from "../../api/client";
import type { Paging } from "../../api/list";
import { can } from "../../api/session";
import type { Schema } from "../../api/types";
import { Button } from "../../components/button";
import { openDialog } from "../../components/dialog";
import { Facts, Notice } from "../../components/display";
import { PayloadSummary, PayloadViewer } from "../../components/payload";
import { Table } from "../../components/table";
import { showToast } from "../../components/toast";
import { t } from "../../i18n";
import { copyText } from "../../lib/browser";
import { formatCount, formatTime, NONE } from "../../lib/format";
import type { View } from "../../lib/payload";
import { columnNames, recordHref, recordKey, type Position } from "./position";
import { Produce, RESENT_RECORDS_MAX, SendBack } from "./produce";
import { decode, type KafkaRecord } from "./record";

/** What the three ways of reading (pages, search and live tail) need. */
export interface ReaderProps {
  topic: string;
  position: Position;
  /** The view of the values. Without it, each value's view is guessed. */
  view?: View;
}

function Summary({
  data,
  ...props
}: {
  data: Schema<"Bytes">;
  decoded?: Schema<"Decoded">;
  view?: View;
  term?: string;
}) {
  return <PayloadSummary bytes={useMemo(() => decode(data), [data])} {...props} />;
}

const HEADER_LINE_BYTES = 60;

/** A long value, such as a stack trace, can be opened. */
function HeaderValue({ data, fileName }: { data: Schema<"Bytes">; fileName: string }) {
  const bytes = useMemo(() => decode(data), [data]);
  if (!bytes || bytes.length <= HEADER_LINE_BYTES) return <PayloadSummary bytes={bytes} />;
  return (
    <details>
      <summary>
        <PayloadSummary bytes={bytes} />
      </summary>
      <PayloadViewer title={t("Header")} bytes={bytes} fileName={fileName} />
    </details>
  );
}

export const heldText = (count: number) =>
  t("An open transaction hides the last {count} {count|offset|offsets}.", { count: formatCount(count) });

/** What a reader has not seen: offline partitions, oversized records, and the offsets behind open transactions. */
export const LeftOut = ({ reasons = [], held = 0 }: { reasons?: string[]; held?: number }) => (
  <>
    {reasons.map((reason) => (
      <Notice tone="warn">{t("Left out: {reason}", { reason })}</Notice>
    ))}
    {held > 0 && <Notice tone="warn">{heldText(held)}</Notice>}
  </>
);

function RecordDetail({ record, position }: { record: KafkaRecord; position: Position }) {
  const { decoded, ...stored } = record;
  const { topic, partition, offset, headers } = stored;
  const [key, value] = useMemo(() => [decode(record.key), decode(record.value)], [record]);
  const name = `${topic}-${recordKey(record)}`;
  const copy = (text: string) => copyText(text).then(() => showToast(t("Copied")));
  return (
    <div class="record">
      <PayloadViewer title={t("Value")} bytes={value} decoded={decoded?.value} fileName={`${name}.value`} />
      <div class="stack">
        <PayloadViewer title={t("Key")} bytes={key} decoded={decoded?.key} fileName={`${name}.key`} />
        <div class="stack tight" role="group" aria-label={t("Headers")}>
          <strong>{t("Headers")}</strong>
          {headers.length ? (
            <Facts
              items={headers.map((header) => [
                <Summary data={header.key} />,
                <HeaderValue data={header.value} fileName={`${name}.header`} />,
              ])}
            />
          ) : (
            <span class="muted">{t("None")}</span>
          )}
        </div>
        <div class="row wrap">
          <Button small icon="copy" onClick={() => copy(stringifyJson(stored))}>
            {t("Copy as JSON")}
          </Button>
          <Button
            small
            icon="link"
            onClick={() => copy(new URL(recordHref(topic, partition, offset, position), location.href).href)}
          >
            {t("Copy link")}
          </Button>
          {can("produce") && (
            <Button small icon="send" onClick={() => openDialog(<Produce topic={topic} original={record} />)}>
              {t("Resend")}
            </Button>
          )}
        </div>
      </div>
    </div>
  );
}

export function RecordTable({
  records,
  position,
  view,
  empty,
  paging,
}: ReaderProps & { records: KafkaRecord[]; empty: ComponentChildren; paging?: Paging }) {
  const term = position.match === "regex" || position.field === "where" ? "" : position.search;
  const fields = columnNames(position);
  const [selecting, setSelecting] = useState(false);
  const [keys, setKeys] = useState<string[]>([]);
  const selected = records.filter((record) => keys.includes(recordKey(record)));
  function endSelection() {
    setSelecting(false);
    setKeys([]);
  }
  return (
    <>
      {can("produce") && records.length > 1 && (
        <div class="toolbar">
          <span class="grow" />
          {selecting && (
            <Button
              small
              icon="send"
              disabled={!selected.length || selected.length > RESENT_RECORDS_MAX}
              onClick={() => openDialog(<SendBack records={selected} onApplied={endSelection} />)}
            >
              {t("Resend {count} {count|record|records}", { count: selected.length })}
            </Button>
          )}
          <Button small kind="ghost" onClick={() => (selecting ? endSelection() : setSelecting(true))}>
            {selecting ? t("End selection") : t("Select records")}
          </Button>
        </div>
      )}
      <Table
        label={t("Records")}
        selection={selecting ? { keys, onChange: setKeys } : undefined}
        rows={records}
        rowKey={recordKey}
        empty={empty}
        paging={paging}
        initiallyExpanded={position.open}
        detail={(record) => <RecordDetail record={record} position={position} />}
        columns={[
          { title: t("Time"), class: "narrow time", cell: (row) => formatTime(row.timestamp) },
          { title: t("Partition"), class: "narrow numeric", cell: (row) => row.partition },
          { title: t("Offset"), class: "narrow numeric", cell: (row) => String(row.offset) },
          {
            title: t("Key"),
            class: "fill record-key",
            cell: (row) => <Summary data={row.key} decoded={row.decoded?.key} term={term} />,
          },
          ...fields.map((title, index) => ({
            title,
            class: "fill record-field mono",
            cell: (row: KafkaRecord) => row.decoded?.fields?.[index] || NONE,
          })),
          !fields.length && {
            title: t("Value"),
            class: "fill record-value",
            cell: (row) => <Summary data={row.value} decoded={row.decoded?.value} view={view} term={term} />,
          },
        ]}
      />
    </>
  );
}
