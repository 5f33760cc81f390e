import { useLayoutEffect, useReducer } from "preact/hooks";

/** A value outside the component tree. Components that read it with `use` render again when it is set. */
export class Store<T> {
  private readonly listeners = new Set<() => void>();

  constructor(private current: T) {}

  get value(): T {
    return this.current;
  }

  set(value: T) {
    if (value === this.current) return;
    this.current = value;
    for (const listener of [...this.listeners]) listener();
  }

  /** Returns the function that ends the subscription. */
  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** A hook. */
  use(): T {
    const [, render] = useReducer<number, void>((count) => count + 1, 0);
    useLayoutEffect(() => this.subscribe(render), [this]);
    return this.current;
  }
}

/** A choice that the browser remembers, if it allows storage. Without `choices`, any text is valid. */
export function preference<T extends string>(name: string, choices: readonly T[] | null, fallback: T): Store<T> {
  const key = `kz.${name}`;
  const store = new Store(fallback);
  try {
    const saved = localStorage.getItem(key) as T | null;
    if (saved !== null && (!choices || choices.includes(saved))) store.set(saved);
    store.subscribe(() => localStorage.setItem(key, store.value));
  } catch {
    // The choice then lasts until the page is reloaded.
  }
  return store;
}
