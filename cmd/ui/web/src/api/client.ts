// Requests to the API. URLs are relative to the page, and JSON is converted without rounding integers.
import { isInteger, parse, stringify } from "lossless-json";
import { currentCluster } from "../lib/router";
import { Store } from "../lib/store";
import type {
  GetParameters,
  GetResponse,
  GetRoute,
  PostBody,
  PostParameters,
  PostResponse,
  PostRoute,
  Schema,
} from "./types";

/** An error of the API, or one that arose in the browser. */
export type Failure = Omit<Schema<"Error">, "code"> & { code: Schema<"Error">["code"] | "console_unreachable" };

export class ApiError extends Error {
  constructor(readonly failure: Failure) {
    super(failure.message);
  }
}

export const toFailure = (error: unknown): Failure =>
  error instanceof ApiError
    ? error.failure
    : { code: "invalid_request", message: error instanceof Error ? error.message : String(error) };

export const isUnreachable = ({ code }: Failure) =>
  code === "cluster_unreachable" || code === "console_unreachable" || code === "timeout";

export const consoleUnreachable = (message: string) => new ApiError({ code: "console_unreachable", message });

/** Counts the responses which say that the session has ended. */
export const sessionEnds = new Store(0);

function parseNumber(text: string): number | bigint {
  const value = Number(text);
  return isInteger(text) && !Number.isSafeInteger(value) ? BigInt(text) : value;
}

/** The built-in parser is much faster, and it is exact for up to 15 digits. */
export const parseJson = <T>(text: string): T =>
  /\d{16}/.test(text) ? (parse(text, null, parseNumber) as T) : JSON.parse(text);
export const stringifyJson = (value: unknown) => stringify(value)!;

export function urlOf(route: string, parameters: object): string {
  const values = new Map(Object.entries({ cluster: currentCluster(), ...parameters }));
  const template = route.startsWith("/api/") ? route : `/api/clusters/{cluster}${route}`;
  const path = template.slice(1).replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(values.get(name)!));
  const query = [...values].filter(
    ([name, value]) => name !== "cluster" && !template.includes(`{${name}}`) && value !== undefined && value !== "",
  );
  return query.length
    ? `${path}?${query.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")}`
    : path;
}

/** Throws ApiError unless the status is 200. */
export async function send(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, init).catch((error: Error) => Promise.reject(consoleUnreachable(error.message)));
  if (response.ok) return response;
  // Anything else is the error page of a proxy.
  if (!response.headers.get("Content-Type")?.includes("json")) throw consoleUnreachable(`HTTP ${response.status}`);
  const { error } = parseJson<Schema<"ErrorResponse">>(await response.text());
  if (error.code === "login_required") sessionEnds.set(sessionEnds.value + 1);
  throw new ApiError(error);
}

export async function fetchJson<T>(url: string, init: RequestInit = {}): Promise<T> {
  const response = await send(url, init);
  return parseJson(await response.text().catch((error: Error) => Promise.reject(consoleUnreachable(error.message))));
}

export const get = <R extends GetRoute>(route: R, parameters: GetParameters<R>) =>
  fetchJson<GetResponse<R>>(urlOf(route, parameters));

export const post = <R extends PostRoute>(route: R, parameters: PostParameters<R>, body: PostBody<R>) =>
  fetchJson<PostResponse<R>>(urlOf(route, parameters), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: stringifyJson(body),
  });

/** Previews a change. Given that preview, it applies the previewed plan. */
export type ChangeRequest = (preview?: Schema<"Change">) => Promise<Schema<"Change">>;

export function change<R extends Exclude<PostRoute, "/api/login" | "/api/logout">>(
  route: R,
  parameters: PostParameters<R>,
  body: PostBody<R>,
): ChangeRequest {
  return (preview) =>
    post(route, { ...parameters, dry_run: !preview }, Object.assign({}, body, preview?.apply)) as Promise<
      Schema<"Change">
    >;
}
