// Types of the API, derived from its OpenAPI document. `npm run check` generates schema.d.ts; bundling does not need it.
import type { components, paths } from "./schema";

/** Fields with these names can exceed 2^53, in which case the client parses them as bigint. */
type WideName = `${string}offset` | "producer_id" | "lag" | "timestamp" | "value";
type Widen<T> = T extends object
  ? { [K in keyof T]: K extends WideName ? (number extends T[K] ? T[K] | bigint : Widen<T[K]>) : Widen<T[K]> }
  : T;

export type Schema<Name extends keyof components["schemas"]> = Widen<components["schemas"][Name]>;

/** The routes of a cluster are named without their common prefix. */
type Routes = { [P in keyof paths as P extends `/api/clusters/{cluster}${infer Rest}` ? Rest : P]: paths[P] };
type RoutesWith<Method extends "get" | "post"> = {
  [R in keyof Routes]: Routes[R] extends Record<Method, object> ? R : never;
}[keyof Routes];

export type GetRoute = RoutesWith<"get">;
export type PostRoute = RoutesWith<"post">;

type OrEmpty<T> = [NonNullable<T>] extends [never] ? {} : NonNullable<T>;
type ParametersOf<Operation> = Operation extends { parameters: { path?: infer Path; query?: infer Query } }
  ? Omit<OrEmpty<Path>, "cluster"> & Widen<OrEmpty<Query>> & { cluster?: string }
  : never;
type Json<T> = T extends { content: { "application/json": infer Value } } ? Widen<Value> : never;
type ResponseOf<Operation> = Operation extends { responses: { 200: infer Ok } } ? Json<Ok> : never;

/** Path and query parameters together. The cluster is the current one unless it is given. */
export type GetParameters<R extends GetRoute> = ParametersOf<Routes[R]["get"]>;
export type PostParameters<R extends PostRoute> = ParametersOf<Routes[R]["post"]>;
export type GetResponse<R extends GetRoute> = ResponseOf<Routes[R]["get"]>;
export type PostResponse<R extends PostRoute> = ResponseOf<Routes[R]["post"]>;
export type PostBody<R extends PostRoute> = Routes[R]["post"] extends { requestBody: infer Body } ? Json<Body> : never;
