import { expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ignoreMissing } from "../../src/runtime/data/missing-file.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";

const mib = 1_048_576;

/** Counts a file that is removed meanwhile as empty. */
function sizeOf(path: string): number {
  try {
    const found = statSync(path);
    return found.isDirectory()
      ? readdirSync(path).reduce((sum, name) => sum + sizeOf(join(path, name)), 0)
      : found.size;
  } catch (error) {
    ignoreMissing(error);
    return 0;
  }
}

function documentedBytes(stateBytes: number): number {
  const page = readFileSync(join(import.meta.dirname, "../../docs/operate/sizing.md"), "utf8");
  const limitBytes = Math.max(stateBytes, Number(/the larger of S and (\d+) MiB/.exec(page)?.[1]) * mib);
  const [, states, limits, fixed] = /\*\*(\d+) S \+ (\d+) L \+ (\d+) MiB\*\*/.exec(page) ?? [];
  return Number(states) * stateBytes + Number(limits) * limitBytes + Number(fixed) * mib;
}

test("a data directory stays within the manual's formula under overwrites", async () => {
  const [keyCount, valueBytes] = [2, 500_000];
  const dataDir = mkdtempSync(join(tmpdir(), "disk-usage-"));
  using _ = { [Symbol.dispose]: () => rmSync(dataDir, { recursive: true, force: true }) };
  await using agent = await startAgent(undefined, { dataDir });
  const countOf = (line: string): number => agent.output().split(line).length - 1;
  let peakBytes = 0;
  for (let count = 0; count < 600; count += 1) {
    const body = new Uint8Array(valueBytes).fill(count);
    const response = await fetch(`${agent.httpUrl}/v1/kv/${count % keyCount}`, { method: "PUT", body });
    expect((await response.text()).trim()).toBe("true");
    peakBytes = Math.max(peakBytes, sizeOf(dataDir));
    // The formula leaves out the writes during a snapshot, which depend on the machine.
    await until("no snapshot runs", () => countOf("starting snapshot") === countOf("snapshot complete"));
  }
  const sizes = [...agent.output().matchAll(/snapshot complete.* bytes=(\d+)/g)].map(([, bytes]) =>
    Number(bytes),
  );
  expect(sizes.length).toBeGreaterThan(2);
  expect(peakBytes).toBeLessThan(documentedBytes(Math.max(...sizes)));
}, 480_000);
