/** Damages each file of a killed single server in turn, and starts the server. */
import { expect, test } from "bun:test";
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { LoopbackHost, type LaunchedAgent } from "../../tools/harness/launch.ts";
import { program } from "../../tools/harness/program.ts";

const damages: Readonly<Record<string, (path: string) => void>> = {
  "a flipped bit": (path) => {
    const bytes = readFileSync(path);
    if (bytes.length > 0) bytes[Math.min(40, bytes.length >> 1)]! ^= 1;
    writeFileSync(path, bytes);
  },
  truncation: (path) => truncateSync(path, Math.min(5_000, statSync(path).size >> 1)),
  removal: (path) => rmSync(path),
};
/** Segment 0 is the manifest's copy. */
const holdsData = /(?:segment-0*[1-9]\d*|state\.bin)$/u;
const changedId = /the node ID has changed.*previous="?([\da-f-]{36})/u;
const keys = ["a-in-snapshot", "b-in-snapshot", "c-in-log", "d-in-log"];

function start(host: LoopbackHost): LaunchedAgent {
  const settings = [`-encrypt=${btoa("k".repeat(32))}`, "-hcl=raft_trailing_logs = 1", ...host.flags];
  return host.launch(
    [program, "agent", "-server", "-bootstrap-expect=1", "-node=n1", "-data-dir=data", ...settings],
    { cwd: host.folder },
  );
}

async function populate(host: LoopbackHost): Promise<void> {
  await using agent = start(host);
  await agent.until("a leader", () => host.listsNode("n1"));
  for (const key of keys) {
    if (key === "c-in-log") await (await fetch(`${host.url}/v1/snapshot`)).arrayBuffer();
    expect((await fetch(`${host.url}/v1/kv/${key}`, { method: "PUT", body: key })).status).toBe(200);
  }
  await until("known-voters", () => existsSync(join(host.folder, "data/known-voters")));
}

/** Returns the stored values, or the output of a server that exits or reports a new ID. */
async function restart(
  host: LoopbackHost,
  what: string,
  isCorrected = false,
): Promise<readonly string[] | string> {
  await using agent = start(host);
  return await until(
    `a start after ${what}`,
    async () => {
      if (!agent.isRunning) return agent.process.exitCode === 1 && (await agent.finalOutput);
      if (!isCorrected && changedId.test(agent.output)) return agent.output;
      const response = await fetch(`${host.url}/v1/kv/?recurse&consistent`);
      if (response.status === 404) return [];
      return response.ok && ((await response.json()) as { Value: string }[]).map(({ Value }) => atob(Value));
    },
    { explain: () => agent.output },
  );
}

test.concurrent.each(Object.keys(damages))(
  "%s in any file costs only entries or a snapshot, and never silently",
  async (kind) => {
    await using host = await LoopbackHost.reserve();
    const [dataDir, original] = [join(host.folder, "data"), join(host.folder, "original")];
    await populate(host);
    cpSync(dataDir, original, { recursive: true });
    const files = readdirSync(original, { recursive: true, encoding: "utf8" }).filter((name) =>
      statSync(join(original, name)).isFile(),
    );
    expect(files.map((file) => basename(file))).toEqual(
      expect.arrayContaining(["manifest", "meta.json", "local.keyring"]),
    );
    for (const file of files.toSorted()) {
      rmSync(dataDir, { recursive: true });
      cpSync(original, dataDir, { recursive: true });
      damages[kind]!(join(dataDir, file));
      let outcome = await restart(host, `${kind} of ${file}`);
      if (typeof outcome === "string") {
        expect(outcome).toContain(basename(file));
        if (holdsData.test(file)) continue;
        // Neither can be told from a deliberate change, so the operator undoes it.
        expect(["node-id", "data-format"]).toContain(file);
        if (file === "data-format") rmSync(join(dataDir, file));
        else writeFileSync(join(dataDir, file), changedId.exec(outcome)![1]!);
        outcome = await restart(host, `the correction of ${file}`, true);
      }
      expect(outcome, file).toEqual(keys);
    }
  },
  600_000,
);
