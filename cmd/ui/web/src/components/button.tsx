import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { t } from "../i18n";
import { copyText } from "../lib/browser";
import { Icon, type IconName } from "./icon";

interface ButtonProps {
  kind?: "primary" | "destructive" | "danger" | "ghost";
  icon?: IconName;
  small?: boolean;
  submit?: boolean;
  busy?: boolean;
  disabled?: boolean;
  onClick?: () => void;
  children: ComponentChildren;
}

export const Button = ({ kind, icon, small, submit, busy, disabled, onClick, children }: ButtonProps) => (
  <button
    type={submit ? "submit" : "button"}
    class={`button ${kind ?? ""} ${small ? "small" : ""}`}
    disabled={disabled || busy}
    onClick={onClick}
  >
    {busy ? <span class="spinner" /> : icon && <Icon name={icon} />}
    {children}
  </button>
);

export const IconButton = ({ icon, label, onClick }: { icon: IconName; label: string; onClick: () => void }) => (
  <button type="button" class="button ghost square" aria-label={label} title={label} onClick={onClick}>
    <Icon name={icon} />
  </button>
);

export function CopyButton({ text, label = t("Copy") }: { text: string; label?: string }) {
  const [copied, setCopied] = useState(false);
  async function copy() {
    await copyText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  }
  return <IconButton icon={copied ? "check" : "copy"} label={copied ? t("Copied") : label} onClick={copy} />;
}
