import { useEffect } from "preact/hooks";
import { useQuery, type Query } from "../api/query";
import { session } from "../api/session";
import { DialogHost } from "../components/dialog";
import { Failed } from "../components/panel";
import { Toasts } from "../components/toast";
import { language } from "../i18n";
import { href, navigate, route } from "../lib/router";
import { Layout } from "./layout";
import { Login } from "./login";

const Starting = ({ query }: { query: Query<unknown> }) => (
  <main class="centered">{query.failure && <Failed failure={query.failure} retry={query.reload} />}</main>
);

function Console() {
  const { path } = route.use();
  const query = useQuery("/api/clusters", {}, { refreshMs: 0 });
  const clusters = query.data;
  // Only the first visit goes to the default cluster. After that, the empty path is the list of clusters.
  useEffect(() => {
    const first = clusters?.find((cluster) => cluster.default) ?? clusters?.[0];
    if (first && !location.hash) navigate(href([first.name]), "replace");
  }, [clusters, path]);
  return clusters && location.hash ? <Layout key={path[0]} clusters={clusters} /> : <Starting query={query} />;
}

export function App() {
  language.use();
  const current = session.use();
  const query = useQuery("/api/session", {}, { refreshMs: 0, enabled: !current });
  useEffect(() => session.set(query.data), [query.data]);
  if (!current) return <Starting query={query} />;
  if (!current.authenticated) return <Login />;
  return (
    <>
      <Console key={current.user} />
      <DialogHost />
      <Toasts />
    </>
  );
}
