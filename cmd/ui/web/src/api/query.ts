// Hooks that load data and keep it current.
import { useEffect, useState } from "preact/hooks";
import { tabVisible } from "../lib/browser";
import { Store } from "../lib/store";
import { fetchJson, isUnreachable, toFailure, urlOf, type Failure } from "./client";
import type { GetParameters, GetResponse, GetRoute } from "./types";

export const RETRY_MS = 2000;
const REFRESH_MS = 5000;
const PROPAGATION_MS = 1000;

export interface Query<T> {
  /** The last response. It remains after a failure. */
  data?: T;
  failure?: Failure;
  /** Whether the response for the current parameters is still awaited. */
  loading?: boolean;
  reload?: () => void;
}

interface Options {
  /** The pause between requests. With 0, the data is reloaded only after a change. */
  refreshMs?: number;
  enabled?: boolean;
  /** Shows the response for the previous parameters until the new one arrives. */
  keepPrevious?: boolean;
}

const appliedChanges = new Store(0);

/** Reloads all queries, and does so again when the change has had time to reach every broker. */
export function reloadAll() {
  const reload = () => appliedChanges.set(appliedChanges.value + 1);
  reload();
  setTimeout(reload, PROPAGATION_MS);
}

/** Has at most one request in flight, does not refresh in a hidden tab, and retries while the cluster is unreachable. */
export function useQuery<R extends GetRoute>(
  route: R,
  parameters: GetParameters<R>,
  { refreshMs = REFRESH_MS, enabled = true, keepPrevious }: Options = {},
): Query<GetResponse<R>> {
  const url = urlOf(route, parameters);
  const [state, setState] = useState<{ url?: string; data?: GetResponse<R>; failure?: Failure }>({});
  const [reloads, setReloads] = useState(0);
  const changes = appliedChanges.use();

  useEffect(() => {
    if (!enabled) return;
    const controller = new AbortController();
    const { signal } = controller;
    let timer: number | undefined;
    const refresh = () => (tabVisible.value ? load() : (timer = setTimeout(refresh, 500)));
    async function load() {
      let pauseMs = refreshMs;
      try {
        const data = await fetchJson<GetResponse<R>>(url, { signal });
        if (signal.aborted) return;
        setState({ url, data });
      } catch (error) {
        if (signal.aborted) return;
        const failure = toFailure(error);
        setState((old) => ({ url, failure, data: old.url === url ? old.data : undefined }));
        if (isUnreachable(failure)) pauseMs = RETRY_MS;
      }
      if (pauseMs) timer = setTimeout(refresh, pauseMs);
    }
    load();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [url, enabled, reloads, changes]);

  function reload() {
    setState((old) => ({ data: old.data }));
    setReloads(reloads + 1);
  }
  if (state.url === url) return { data: state.data, failure: state.failure, reload };
  return { data: keepPrevious ? state.data : undefined, loading: true, reload };
}

/** Follows a value once it has stopped changing, so that typing does not send a request per key. */
export function useDebounced<T>(value: T, delayMs = 150): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}
