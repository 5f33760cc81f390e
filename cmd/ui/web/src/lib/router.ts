// Routes are in the URL's fragment, so the console works under any path of a proxy: #/CLUSTER/topics/NAME?query
import { Store } from "./store";

type Parameters = Record<string, string | undefined>;

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function parse() {
  const [path = "", query = ""] = location.hash.slice(2).split("?");
  return { path: path.split("/").filter(Boolean).map(decode), query: new URLSearchParams(query) };
}

export const route = new Store(parse());
addEventListener("hashchange", () => route.set(parse()));

/** Empty parameters are left out. */
export function href(path: (string | number)[], parameters: Parameters = {}): string {
  const query = new URLSearchParams(
    Object.entries(parameters).flatMap(([name, value]) => (value ? [[name, value]] : [])),
  );
  return `#/${path.map(encodeURIComponent).join("/")}${query.size ? `?${query}` : ""}`;
}

/** The name of the cluster in the URL. */
export const currentCluster = () => route.value.path[0] ?? "";

/** A link to a page of the current cluster. */
export const pageHref = (path: (string | number)[], parameters?: Parameters) =>
  href([currentCluster(), ...path], parameters);

export function navigate(target: string, mode: "push" | "replace" = "push") {
  history[mode === "push" ? "pushState" : "replaceState"](null, "", target);
  route.set(parse());
}

/** Changes some parameters of the current page. */
export function setParameters(changes: Parameters, mode: "push" | "replace" = "push") {
  const { path, query } = route.value;
  navigate(href(path, { ...Object.fromEntries(query), ...changes }), mode);
}

/** Like useState, but the value is in the URL, so it survives a reload and the Back button. */
export function useParameter(name: string): [string, (value: string) => void] {
  return [route.use().query.get(name) ?? "", (value) => setParameters({ [name]: value }, "replace")];
}
