// The picture of replicas: a column per broker, a row per topic, and a tile per replica.
import { useMemo, useState } from "preact/hooks";
import type { Schema } from "../../api/types";
import { BrokerName, BrokerState, replicaRole, replicaRoleNames, TopicLink } from "../../components/kafka";
import { t } from "../../i18n";
import { ServerControls, ServerState, type DevServer } from "./dev";
import { partitionName } from "./events";

type Replicas = Schema<"Replicas">;
type Broker = Schema<"Broker">;

const BrokerHeading = ({ broker, devServer }: { broker: Broker; devServer?: DevServer }) => (
  <th scope="col" class={broker.state}>
    <div class="stack tight">
      <div class="row wrap">
        <BrokerName broker={broker} />
        {devServer && devServer.state !== "running" ? (
          <ServerState server={devServer} />
        ) : (
          broker.state === "down" && <BrokerState broker={broker} />
        )}
      </div>
      <span class="muted">
        {[
          t("{count} {count|leader|leaders}", { count: broker.leaders }),
          t("{count} {count|replica|replicas}", { count: broker.replicas }),
          broker.rack,
        ]
          .filter(Boolean)
          .join(" · ")}
      </span>
      {devServer && (
        <div class="row wrap">
          <ServerControls server={devServer} />
        </div>
      )}
    </div>
  </th>
);

/** `elected` names the partitions whose leader has just changed. */
export function ReplicaMap({
  replicas: { brokers, partitions },
  elected,
  devBrokers,
}: {
  replicas: Replicas;
  elected: Set<string>;
  devBrokers: DevServer[];
}) {
  const [hovered, setHovered] = useState<string>();
  const topics = useMemo(() => {
    const byTopic = new Map<string, Replicas["partitions"]>();
    for (const partition of partitions)
      byTopic.set(partition.topic, [...(byTopic.get(partition.topic) ?? []), partition]);
    return [...byTopic];
  }, [partitions]);
  const roleNames = replicaRoleNames();

  function tile(partition: Replicas["partitions"][number], broker: number) {
    const name = partitionName(partition);
    const role = replicaRole(partition, broker);
    const label = `${name} · ${roleNames[role]}`;
    const emphasis = `${role === "leader" && elected.has(name) ? "elected" : ""} ${hovered === name ? "related" : ""}`;
    return (
      <span
        key={name}
        class={`replica ${role} ${emphasis}`}
        role="img"
        aria-label={label}
        title={label}
        onMouseEnter={() => setHovered(name)}
        onMouseLeave={() => setHovered(undefined)}
      >
        {partition.partition}
      </span>
    );
  }

  return (
    <div class="table-scroll" tabIndex={0}>
      <table class="replica-map" aria-label={t("Replicas")}>
        <thead>
          <tr>
            <th scope="col" class="muted">
              {t("Topic")}
            </th>
            {brokers.map((broker) => (
              <BrokerHeading
                key={broker.broker}
                broker={broker}
                devServer={devBrokers.find(({ id }) => id === broker.broker)}
              />
            ))}
          </tr>
        </thead>
        <tbody>
          {topics.map(([topic, ofTopic]) => (
            <tr key={topic}>
              <th scope="row" class="truncate">
                <TopicLink name={topic} />
              </th>
              {brokers.map(({ broker, state }) => (
                <td class={state}>
                  <div class="replicas">
                    {ofTopic
                      .filter(({ replicas }) => replicas.includes(broker))
                      .map((partition) => tile(partition, broker))}
                  </div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
