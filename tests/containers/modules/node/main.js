// Starts an image with the Kafka module of Testcontainers for Node.js, produces a record and consumes it in a group.
// usage: main.js IMAGE zookeeper|kraft [SECRETS]
// With SECRETS, the directory that examples/tls-scram/make-secrets.sh creates, the client uses TLS and SCRAM.
import { readFileSync } from "node:fs";
import { KafkaContainer } from "@testcontainers/kafka";
import kafkajs from "kafkajs";

const [image, mode, secrets] = process.argv.slice(2);
const definition = new KafkaContainer(image);
if (mode === "kraft") definition.withKraft();
let port = 9093;
let security = {};
if (secrets) {
  port = 9096;
  definition.withSaslSslListener({
    port,
    sasl: { mechanism: "SCRAM-SHA-512", user: { name: "alice", password: "alice-secret" } },
    keystore: {
      content: readFileSync(`${secrets}/broker/broker.p12`),
      passphrase: readFileSync(`${secrets}/broker/keystore-password`, "utf8").trim(),
    },
  });
  security = {
    ssl: { ca: [readFileSync(`${secrets}/ca.pem`)], servername: "localhost" },
    sasl: { mechanism: "scram-sha-512", username: "alice", password: "alice-secret" },
  };
}
const container = await definition.start();
const kafka = new kafkajs.Kafka({
  brokers: [`${container.getHost()}:${container.getMappedPort(port)}`],
  logLevel: kafkajs.logLevel.NOTHING,
  ...security,
});

const producer = kafka.producer();
await producer.connect();
await producer.send({ topic: "greetings", messages: [{ value: "hello" }] });
await producer.disconnect();

const consumer = kafka.consumer({ groupId: "readers", maxWaitTimeInMs: 100 });
await consumer.connect();
await consumer.subscribe({ topic: "greetings", fromBeginning: true });
const message = await new Promise((resolve) => consumer.run({ eachMessage: async (event) => resolve(event.message) }));
console.log(`consumed ${message.value}`);
await consumer.disconnect();
await container.stop();
