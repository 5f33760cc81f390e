import type { Schema } from "../../api/types";
import { fromBase64, fromText, printableText, toBase64, type Bytes } from "../../lib/payload";

export type KafkaRecord = Schema<"Record">;
type Encoded = Schema<"Bytes">;

export const decode = (data: Encoded): Bytes | null =>
  data === null ? null : typeof data === "string" ? fromText(data) : fromBase64(data.base64);
export const encode = (bytes: Bytes | null): Encoded => bytes && (printableText(bytes) ?? { base64: toBase64(bytes) });

const lengthOf = (data: Encoded) => (typeof data === "string" ? data : (data?.base64 ?? "")).length;
const lengthOfPair = ({ key, value }: { key: Encoded; value: Encoded }) => lengthOf(key) + lengthOf(value);

const lengthOfDecoded = ({ decoded }: KafkaRecord) =>
  (decoded?.key?.json?.length ?? 0) + (decoded?.value?.json?.length ?? 0);

export const BUFFER_RECORDS_MAX = 500;
const BUFFER_LENGTH_MAX = 16 << 20;

/** How many of the first records fit into the buffer of a search or a live tail. */
export function countFitting(records: KafkaRecord[]): number {
  let length = 0;
  const last = records.findIndex((record) => {
    length += record.headers.reduce(
      (sum, header) => sum + lengthOfPair(header),
      lengthOfPair(record) + lengthOfDecoded(record),
    );
    return length > BUFFER_LENGTH_MAX;
  });
  return Math.min(last < 0 ? records.length : last + 1, BUFFER_RECORDS_MAX);
}
