/**
 * Records the metrics of a secured cluster through ordinary events, and overwrites the committed recording.
 *
 * Usage: bun tools/monitoring/record.ts. It needs libfaketime, and takes about ten minutes.
 */
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalMachine } from "../harness/local-machine.ts";
import { clockLibrary } from "../torture/clocks.ts";
import { ScrapedCluster } from "./cluster.ts";
import { calmSamples, recordingFile, sampleSeconds, type Recording } from "./recording.ts";

const outageMs = 30_000;
/** Lets the periodic gauges catch up. */
const gaugeMs = 10_000;
/** Age at which the latest renewal of a client's certificate of three days is due. */
const renewalDay = 2.7;

const library = clockLibrary();
if (library === undefined) throw new Error("libfaketime is not installed");
await using cluster = new ScrapedCluster(library);
const { servers, clients, scraper } = cluster;
const events: Record<string, Record<string, string>> = {};

async function record(name: string, event: () => Promise<unknown>): Promise<void> {
  console.log(name);
  await event();
  await cluster.untilRecovered();
  await sleep(gaugeMs + calmSamples * sampleSeconds * 1_000);
  events[name] = await scraper.take();
}

async function restartInTurn(machines: readonly LocalMachine[]): Promise<void> {
  for (const machine of machines) {
    await machine.stop();
    await cluster.launch(machine);
    await cluster.untilRecovered();
  }
}

const reportBackup = (): Promise<unknown> => cluster.call(cluster.first, "operator/backup", { MaxAge: "3h" });

await record("start", async () => {
  await cluster.start();
  await reportBackup();
});
const snapshot = await cluster.first.saveSnapshot();

await record("restart of servers", async () => {
  const leader = await cluster.call<string>(cluster.first, "status/leader");
  const isLeader = ({ port }: LocalMachine): number => Number(leader.endsWith(`:${port + 1}`));
  await restartInTurn(servers.toSorted((a, b) => isLeader(a) - isLeader(b)));
});

await record("restart of clients", () => restartInTurn(clients));

await record("outage", async () => {
  await Promise.all(servers.map((server) => server.kill()));
  await sleep(outageMs);
  await Promise.all(servers.map((server) => cluster.launch(server)));
});

await record("leadership transfer", () =>
  cluster.run(cluster.first, ["operator", "raft", "transfer-leader"]),
);

await record("reload", async () => {
  for (const machine of [...servers, ...clients]) await cluster.run(machine, ["reload"]);
});

await record("certificate renewal", async () => {
  cluster.setDay(renewalDay);
  // The agents read their clock's offset once a second.
  await sleep(2_000);
  await reportBackup();
  await cluster.until("the renewals", () =>
    clients.every(({ output }) => output.includes("renewed the certificate of this agent")),
  );
});

// The snapshot is days old by now, and so is the backup that it knows of.
await record("restore", async () => {
  const response = await cluster.first.manage(cluster.first, "snapshot", snapshot);
  if (!response.ok) throw new Error(`the restore failed: ${await response.text()}`);
});

const recording: Recording = { metrics: scraper.metrics, counters: [...scraper.counters].toSorted(), events };
writeFileSync(recordingFile, `${JSON.stringify(recording, undefined, 2)}\n`);
