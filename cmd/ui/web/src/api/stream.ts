// Server-sent events. They are read with fetch, because EventSource hides the reason for a failure.
import { useEffect, useRef, useState } from "preact/hooks";
import { tabVisible } from "../lib/browser";
import { consoleUnreachable, isUnreachable, parseJson, send, toFailure, type Failure } from "./client";
import { RETRY_MS } from "./query";

/** Maps the name of an event to the function that receives its data. */
type Handlers = Record<string, (data: never) => void>;

/** Completes when the server ends the stream. Throws ApiError if the request or the connection fails. */
async function readEvents(url: string, signal: AbortSignal, onEvent: (name: string, data: unknown) => void) {
  const response = await send(url, { signal, headers: { Accept: "text/event-stream" } });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await reader
      .read()
      .catch((error: Error) => Promise.reject(consoleUnreachable(error.message)));
    if (done || signal.aborted) return;
    const events = (rest + value).split("\n\n");
    rest = events.pop()!;
    for (const event of events) {
      const field = (name: string) =>
        event
          .split("\n")
          .find((line) => line.startsWith(`${name}:`))
          ?.slice(name.length + 1)
          .trim();
      const data = field("data");
      if (data) onEvent(field("event") ?? "message", parseJson(data));
    }
  }
}

/**
 * Keeps a stream open while `key` is defined and stays the same, and returns its current failure. `url` is called for
 * each connection, so it can resume from a cursor. A browser has only six connections per host for all of its tabs, so
 * the stream is closed while the tab is hidden.
 */
export function useStream(key: string | undefined, url: () => string, handlers: Handlers): Failure | undefined {
  const [state, setState] = useState<{ key?: string; failure: Failure }>();
  const latest = useRef({ url, handlers });
  latest.current = { url, handlers };
  const visible = tabVisible.use();

  useEffect(() => {
    if (key === undefined || !visible) return;
    const controller = new AbortController();
    let timer: number | undefined;
    async function connect() {
      let failure: Failure | undefined;
      try {
        await readEvents(latest.current.url(), controller.signal, (name, data) => {
          failure = name === "failure" ? (data as Failure) : undefined;
          setState(failure && { key, failure });
          latest.current.handlers[name]?.(data as never);
        });
      } catch (error) {
        failure = toFailure(error);
      }
      if (controller.signal.aborted) return;
      setState(failure && { key, failure });
      if (!failure || isUnreachable(failure) || failure.code === "too_many_requests")
        timer = setTimeout(connect, RETRY_MS);
    }
    connect();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [key, visible]);

  return state?.key === key ? state?.failure : undefined;
}
