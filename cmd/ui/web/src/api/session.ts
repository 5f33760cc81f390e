import { tabVisible } from "../lib/browser";
import { currentCluster } from "../lib/router";
import { Store } from "../lib/store";
import { get, post, sessionEnds } from "./client";
import type { Schema } from "./types";

type Session = Schema<"Session">;

export const session = new Store<Session | undefined>(undefined);
sessionEnds.subscribe(() =>
  session.set(session.value && { ...session.value, authenticated: false, permissions: [], cluster_permissions: {} }),
);

/** Decides only which controls are shown. The server enforces the permissions. */
export const can = (permission: Session["permissions"][number]) =>
  session.value?.cluster_permissions[currentCluster()]?.includes(permission) ?? false;

// All tabs share the cookie. A tab tells the others of a login or a logout, but a sign-on proxy does not.
const otherTabs = new BroadcastChannel("kz.session");
const reload = () =>
  get("/api/session", {}).then(
    (current) => session.set(current),
    () => {},
  );
otherTabs.onmessage = reload;
tabVisible.subscribe(() => tabVisible.value && reload());

function announce(changed: Session) {
  session.set(changed);
  otherTabs.postMessage("changed");
}

export const logIn = async (user: string, password: string) =>
  announce(await post("/api/login", {}, { user, password }));
export const logOut = async () => announce(await post("/api/logout", {}, {}));
