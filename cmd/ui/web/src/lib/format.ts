import { language } from "../i18n";

/** An integer of the API. It is a bigint if a number cannot hold it exactly. */
export type Integer = number | bigint;
type Optional = Integer | null | undefined;

/** Shown in place of a value that is unknown or does not apply. */
export const NONE = "–";

const grouped = new Intl.NumberFormat("en");
const threeDigits = new Intl.NumberFormat("en", { maximumSignificantDigits: 3, notation: "compact" });

export const formatCount = (value: Optional) => (value == null ? NONE : grouped.format(value));
export const formatCompact = (value: Optional) => (value == null ? NONE : threeDigits.format(value));

export function formatBytes(value: Optional): string {
  if (value == null) return NONE;
  const units = ["B", "kB", "MB", "GB", "TB", "PB"];
  let scaled = Number(value);
  while (scaled >= 999.5 && units.length > 1) {
    scaled /= 1000;
    units.shift();
  }
  return `${threeDigits.format(scaled)} ${units[0]}`;
}

/** A sum of sizes, which is a lower bound unless it is complete. */
export const formatByteSum = (value: Optional, complete?: boolean) =>
  (value == null || complete ? "" : "≥ ") + formatBytes(value);

export const formatByteRate = (value: Optional) => (value == null ? NONE : `${formatBytes(value)}/s`);

const DURATION_UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1000],
] as const;

export function formatDuration(ms: Optional): string {
  if (ms == null) return NONE;
  const [unit, size] = DURATION_UNITS.find(([, size]) => ms >= size) ?? ["millisecond", 1];
  return (Number(ms) / size).toLocaleString(language.value, { style: "unit", unit, maximumFractionDigits: 1 });
}

/** Local time, as in 2025-03-01 14:05:09.123. Timestamps that are not valid dates are shown as numbers. */
export function formatTime(ms: Optional): string {
  if (ms == null || ms < 0) return NONE;
  const local = new Date(Number(ms) - new Date(Number(ms)).getTimezoneOffset() * 60_000);
  return isNaN(local.getTime()) ? String(ms) : local.toISOString().slice(0, -1).replace("T", " ");
}

export const formatSecond = (ms: Optional) => formatTime(ms).slice(0, 19);
export const formatClock = (ms: number) => formatTime(ms).slice(11, 19);

/** Whether one of the texts contains the filter, ignoring case. */
export const matches = (filter: string, ...texts: (string | null | undefined)[]) =>
  texts.some((text) => text?.toLowerCase().includes(filter.trim().toLowerCase()));
