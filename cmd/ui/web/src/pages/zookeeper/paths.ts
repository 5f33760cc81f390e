import { pageHref } from "../../lib/router";

export const znodeHref = (path: string) => pageHref(["zookeeper"], { path });
export const childPath = (parent: string, name: string) => `${parent === "/" ? "" : parent}/${name}`;
export const parentPath = (path: string) => path.slice(0, path.lastIndexOf("/")) || "/";
export const baseName = (path: string) => path.slice(path.lastIndexOf("/") + 1) || "/";
