import { expect, test } from "bun:test";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { silentLog } from "../../lib/log.ts";
import type { Net } from "../../lib/net.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { recordCases, type Draw, type Recorder } from "../../lib/testing/recorded.ts";
import { Joiner } from "./joiner.ts";

const nodes = ["s1/", "s1.dc1/", "a:b/", "/"];
const hosts = ["10.0.0.1", "::1", "[::1]", "[FD00:0::2]", "::ffff:10.0.0.3", "[10.0.0.4]", "one", "two"];
const rareHosts = ["", "[]", "absent", "silent", "broken", "a/one", "fe80::1%eth0"];
const rarePorts = [":", ":0", ":007", ":65535", ":65536", ":-1", ":+1", ":http", ": 1"];
const addresses: Readonly<Record<string, readonly string[]>> = {
  one: ["10.0.1.1"],
  two: ["10.0.2.1", "fd00::2:2"],
};
const errnos: Readonly<Record<string, string>> = { silent: "EAI_AGAIN", broken: "EIO" };

function drawAddress({ oneOf, mostly }: Draw): string {
  const node = oneOf(["", "", mostly("s1/", nodes)]);
  return node + mostly(oneOf(hosts), rareHosts) + mostly(oneOf(["", ":7"]), rarePorts);
}

function netOf(record: Recorder): Net {
  const resolve = async (host: string): Promise<readonly string[]> => {
    record("lookup", host);
    const found = addresses[host];
    if (found !== undefined) return found;
    const errno = errnos[host] ?? "ENOTFOUND";
    throw new NetworkError(`getaddrinfo ${errno}`, { errno, address: undefined, cause: undefined });
  };
  return { ...new MemoryNet().host("10.0.0.9"), resolve };
}

async function runJoinCase(draw: Draw, record: Recorder): Promise<void> {
  const texts = Array.from({ length: draw.below(5) }, () => drawAddress(draw));
  const joiner: Joiner = new Joiner({
    net: netOf(record),
    portDefault: 8301,
    log: {
      ...silentLog,
      debug: (line) => record("debug line", line),
      warn: (line) => record("warning", line),
    },
    input: (input) => {
      if (input.kind !== "join") return record(input.kind);
      record("attempt", input.to.host, input.to.port, input.node);
      const outcome = draw.mostly(draw.oneOf(["accepted", "refused"]), ["accepted", "shutdown"]);
      const settle = (): void => {
        record(outcome);
        if (outcome === "shutdown") joiner.close("the node was shut down");
        else joiner.joined(input.joinId, outcome === "refused" ? "connection refused" : undefined);
      };
      if (draw.chance(1, 2)) settle();
      else setImmediate(settle);
    },
  });

  const { joinedCount, problems } = await joiner.joinAll(texts);
  record("result", joinedCount, problems);
}

test("seeded join addresses give the recorded lookups, attempts and errors", async () => {
  expect(await recordCases(1_000, runJoinCase)).toMatchInlineSnapshot(`
    "807 accepted
    1612 attempt
    959 debug line
    689 lookup
    680 refused
    1000 result
    125 shutdown
    439 warning
    c61524f593a2f24b"
  `);
});
