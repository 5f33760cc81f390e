// Gives a test of node:test its own Kafka cluster. Copy this file into your project; it needs no packages.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";
import http from "node:http";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

const LOG_LINES_SHOWN = 50;

/**
 * Runs $KZ, or else the kz on the PATH, with these options of `kz dev`. Resolves when the cluster is ready.
 * The cluster ends with the test `t`, and a failed test shows the end of the servers' log.
 */
export async function startKz(t, ...options) {
  // kz exits when its standard input closes, even if this process is killed.
  const { KZ = "kz", PATH, TMPDIR } = process.env;
  const child = spawn(KZ, ["dev", "--ephemeral", ...options], { env: { PATH, TMPDIR } });
  await once(child, "spawn");
  const exited = once(child, "exit");
  const stderr = text(child.stderr);

  const { value: line } = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
  if (!line) throw new Error(`kz did not start: ${await stderr}`);
  const ready = JSON.parse(line);
  const logFile = await open(ready.log_file);

  t.after(async () => {
    const log = await logFile.readFile("utf8");
    await logFile.close();
    child.stdin.destroy();
    const timer = setTimeout(() => child.kill("SIGKILL"), 10_000);
    await exited;
    clearTimeout(timer);

    if (!t.passed) {
      // Keeps warnings, errors, verbs and leader changes.
      const matters = (line) => !line.includes("] INFO ") || line.endsWith("(kz.dev)");
      const lines = (log + (await stderr)).split("\n").filter(matters).slice(-LOG_LINES_SHOWN);
      t.diagnostic(["The servers' log ends with:", ...lines].join("\n"));
    }
  });

  async function send(method, operation, body) {
    const headers = { "Content-Type": "application/json", Authorization: `Bearer ${ready.api_token}` };
    // Unlike the global agent, a new one never uses a proxy.
    const settings = { method, agent: new http.Agent(), headers };
    const [response] = await once(http.request(`${ready.api_url}/${operation}`, settings).end(body), "response");
    const result = await text(response);
    if (response.statusCode !== 200) throw new Error(`${operation} failed: ${result}`);
    return JSON.parse(result);
  }

  return {
    /** The "host:port" of each broker. */
    brokers: ready.bootstrap_servers.split(","),
    /** Calls the HTTP API, as in `get("wait-group?group=billing")`. Rejects if the operation fails. */
    get: (operation) => send("GET", operation),
    /** Calls the HTTP API, as in `post("evict", { group: "billing" })`. Rejects if the operation fails. */
    post: (operation, fields = {}) => send("POST", operation, JSON.stringify(fields)),
  };
}
