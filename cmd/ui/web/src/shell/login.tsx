import { useState } from "preact/hooks";
import { toFailure, type Failure } from "../api/client";
import { logIn } from "../api/session";
import { Button } from "../components/button";
import { TextField, useForm } from "../components/form";
import { Logo } from "../components/icon";
import { FailureNotice } from "../components/panel";
import { t } from "../i18n";
import { Preferences } from "./preferences";

export function Login() {
  const [{ user, password }, bind] = useForm({ user: "", password: "" });
  const [failure, setFailure] = useState<Failure>();
  const [busy, setBusy] = useState(false);

  async function submit(event: Event) {
    event.preventDefault();
    setBusy(true);
    await logIn(user, password).catch((error) => setFailure(toFailure(error)));
    setBusy(false);
  }

  return (
    <main class="centered">
      <form class="panel login stack" onSubmit={submit}>
        <Logo />
        <div>
          <h1>{t("Log in to kz")}</h1>
          <p class="muted">{t("The console for Kafka and ZooKeeper")}</p>
        </div>
        {failure && <FailureNotice failure={failure} />}
        <TextField label={t("User")} required autocomplete="username" {...bind("user")} />
        <TextField
          label={t("Password")}
          required
          type="password"
          autocomplete="current-password"
          {...bind("password")}
        />
        <Button submit kind="primary" busy={busy}>
          {t("Log in")}
        </Button>
      </form>
      <Preferences />
    </main>
  );
}
