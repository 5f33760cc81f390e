import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { sessionEnds } from "../api/client";
import { route } from "../lib/router";
import { Store } from "../lib/store";

const current = new Store<VNode | undefined>(undefined);

/** Shows an element that renders a Dialog, until it is closed, the page changes or the session ends. */
export const openDialog = (dialog: VNode) => current.set(dialog);
export const closeDialog = () => current.set(undefined);
route.subscribe(closeDialog);
// The next user to log in must not see it.
sessionEnds.subscribe(closeDialog);

export const DialogHost = () => <>{current.use()}</>;

/** A modal dialog. The browser keeps the focus inside it, closes it on Escape, and then restores the focus. */
export function Dialog({
  label,
  class: style,
  children,
}: {
  label: string;
  class?: string;
  children: ComponentChildren;
}) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current!;
    dialog.showModal();
    dialog.querySelector<HTMLElement>("input, select, textarea")?.focus();
    return () => dialog.close();
  }, []);
  return (
    <dialog ref={element} class={style} aria-label={label} onCancel={closeDialog}>
      {children}
    </dialog>
  );
}
