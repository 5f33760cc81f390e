// The controls for the brokers of kz dev.
import { change } from "../../api/client";
import { useQuery } from "../../api/query";
import { can, session } from "../../api/session";
import { Button } from "../../components/button";
import { confirmChange } from "../../components/change";
import { t } from "../../i18n";

const available = () => Boolean(session.value?.dev) && can("admin");

const act = (id: number, action: "stop" | "kill" | "start", title: string) => () =>
  confirmChange(title, change("/api/dev/brokers/{broker}", { broker: String(id) }, { action }), {
    destructive: action !== "start",
  });

export function DevControls({ id, running }: { id: number; running: boolean }) {
  if (!available()) return null;
  return (
    <div class="row">
      {running ? (
        <>
          <Button small icon="stop" onClick={act(id, "stop", t("Stop broker {id}", { id }))}>
            {t("Stop")}
          </Button>
          <Button small icon="bolt" onClick={act(id, "kill", t("Kill broker {id}", { id }))}>
            {t("Kill")}
          </Button>
        </>
      ) : (
        <Button small kind="primary" icon="play" onClick={act(id, "start", t("Start broker {id}", { id }))}>
          {t("Start")}
        </Button>
      )}
    </div>
  );
}

/** Start buttons for the stopped brokers that the picture does not show: those without replicas, or all if none is running. */
export function StoppedBrokers({ shown }: { shown: number[] }) {
  const brokers = useQuery("/api/dev/brokers", {}, { enabled: available() }).data ?? [];
  const stopped = brokers.filter(({ broker, state }) => state === "stopped" && !shown.includes(broker));
  return (
    <>
      {stopped.map(({ broker: id }) => (
        <Button kind="primary" icon="play" onClick={act(id, "start", t("Start broker {id}", { id }))}>
          {t("Start broker {id}", { id })}
        </Button>
      ))}
    </>
  );
}
