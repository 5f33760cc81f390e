// Small elements that only show something.
import { Fragment, type ComponentChildren } from "preact";
import { CopyButton } from "./button";
import { Icon, type IconName } from "./icon";

export type Tone = "neutral" | "accent" | "good" | "warn" | "bad";

interface Toned {
  tone?: Tone;
  children: ComponentChildren;
}

export const Badge = ({ tone = "neutral", children }: Toned) => <span class={`badge ${tone}`}>{children}</span>;

/** A badge for a state. It pulses if `live`. */
export const Status = ({ tone = "neutral", live, children }: Toned & { live?: boolean }) => (
  <span class={`badge dotted ${tone} ${live ? "live" : ""}`}>{children}</span>
);

export const TonedText = ({ tone, children }: Toned) => <span class={tone && `toned ${tone}`}>{children}</span>;

export const TONE_ICONS: Record<Tone, IconName> = {
  neutral: "info",
  accent: "info",
  good: "ok",
  warn: "alert",
  bad: "alert",
};

export const Notice = ({ tone = "accent", children }: Toned) => (
  <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
    <Icon name={TONE_ICONS[tone]} />
    <div class="grow">{children}</div>
  </div>
);

export const Meter = ({
  label,
  value,
  max,
  tone = "accent",
}: {
  label: string;
  value: number;
  max: number;
  tone?: Tone;
}) => <progress class={tone} aria-label={label} value={value} max={max || 1} />;

/** A row of key figures. Its children are Stat elements. */
export const Stats = ({ children }: { children: ComponentChildren }) => <dl class="panel stats">{children}</dl>;

/** `scope` says what the figure includes. */
export const Stat = ({
  label,
  note,
  scope,
  tone,
  children,
}: Toned & { label: string; note?: string; scope?: string }) => (
  <div>
    <dt class="truncate">{label}</dt>
    <dd class="truncate">
      <TonedText tone={tone}>{children}</TonedText>
      {note && <small>{note}</small>}
    </dd>
    {scope && <dd class="scope">{scope}</dd>}
  </div>
);

export const Facts = ({ items }: { items: [ComponentChildren, ComponentChildren][] }) => (
  <dl class="facts">
    {items.map(([name, value]) => (
      <Fragment>
        <dt>{name}</dt>
        <dd>{value}</dd>
      </Fragment>
    ))}
  </dl>
);

/** It can scroll, so it must be able to take the keyboard focus. */
export const Code = ({ children }: { children: ComponentChildren }) => (
  <pre class="code" tabIndex={0}>
    {children}
  </pre>
);

/** Keeps each option in one piece. A browser would otherwise wrap after its hyphens. */
const words = (command: string) =>
  command.split(/((?<= )--[\w-]+)/).map((part, i) => (i % 2 ? <span class="word">{part}</span> : part));

export const CommandLine = ({ command }: { command: string }) => (
  <div class="command">
    <Code>{words(command)}</Code>
    <CopyButton text={command} />
  </div>
);

/** A text from the server, which marks commands with backticks. */
export const Prose = ({ text }: { text: string }) => (
  <span class="prose">{text.split("`").map((part, index) => (index % 2 ? <code>{part}</code> : part))}</span>
);
