/** Sends real ICMP on the loopback interface of a new network namespace, without any capability. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { haveProgram } from "../../tools/harness/needs.ts";
import { run } from "../../tools/harness/programs.ts";
import { namespacesMissing } from "../../tools/harness/test-network.ts";

const missing = namespacesMissing();
if (missing !== undefined) console.warn(`skipped: ICMP: ${missing}`);
const canRun = missing === undefined && haveProgram("setpriv", ["-V"]);
const allowed = "echo 0 2147483647 >/proc/sys/net/ipv4/ping_group_range";
const ignored = "echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all";

test.skipIf(!canRun).each([
  { host: "a host that replies", setup: allowed, address: "127.0.0.9", answer: "true" },
  { host: "an IPv6 host", setup: allowed, address: "::1", answer: "true" },
  { host: "a silent host", setup: `${allowed} && ${ignored}`, address: "127.0.0.9", answer: "false" },
  {
    host: "any host, if the sysctl forbids the socket,",
    setup: "true",
    address: "127.0.0.9",
    answer: "undefined",
  },
])("the echo of $host is $answer", async ({ setup, address, answer: response }) => {
  const source = JSON.stringify(join(import.meta.dirname, "../../src/runtime/checks/icmp.ts"));
  const script = `const { icmpEcho } = await import(${source});
    console.log(String(await icmpEcho("${address}", 300, new AbortController().signal)));`;
  const sandbox = ["setpriv", "--no-new-privs", "--bounding-set=-all", process.execPath, "-e", script];
  const shell = ["sh", "-c", `ip link set lo up && ${setup} && exec "$@"`, "sh"];
  expect(await run("unshare", ["--net", ...shell, ...sandbox])).toBe(`${response}\n`);
});
