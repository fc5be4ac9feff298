/** Sample data: an hour of the shop, which ends with a key change that breaks the payments. */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTarget, type Target } from "../harness/measured-agent.ts";
import { fillShop, registrationOf } from "./shop.ts";

const management = "f0f0f0f0-1111-4222-8333-444444444444";
const acl = `acl { enabled = true, default_policy = "allow", tokens { initial_management = "${management}" } }`;

/** A write, with its age in minutes and its token's description. */
type Step = readonly [minutes: number, author: string, path: string, body: unknown];

const refused = "dial tcp 10.0.2.1:2525: connect: connection refused";
const timedOut = "HTTP GET /health: 503 Service Unavailable Output: bank gateway timed out";
const gateway = (timeout: string): string => `host: bank.example\ntimeout: ${timeout}\nretries: 3`;

/** `instance` is a service's name and a number from 0. */
function register(minutes: number, instance: string, changes: Parameters<typeof registrationOf>[2]): Step {
  const [name = "", at] = instance.split(" ");
  return [minutes, "deploy pipeline", "catalog/register", registrationOf(name, Number(at), changes)];
}

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const passing = { fault: ["passing", "HTTP GET: 200 OK"] } as const;

const steps: readonly Step[] = [
  ...["payments 0", "payments 2", "mail 1", "search 0"].map((instance) => register(90, instance, passing)),
  [90, "billing team", "kv/shop/payments/gateway.yaml", gateway("3000ms")],
  ...times(27, (at): Step => [
    58 - 1.7 * at - (at % 3),
    "price import",
    `kv/shop/prices/list-${at % 9}`,
    `v${at}`,
  ]),
  ...times(6, (at) => register(49 - at / 4, `storefront ${at}`, { version: "4.19.0" })),
  ...times(6, (at) =>
    register(48.8 - at / 2, `storefront ${at >> 1}`, {
      version: "4.19.0",
      ...(at % 2 === 0 && { fault: ["warning", "Warming up"] }),
    }),
  ),
  [38, "billing team", "config", { Kind: "service-defaults", Name: "invoices", Protocol: "http" }],
  [37, "billing team", "config", { Kind: "service-resolver", Name: "invoices", ConnectTimeout: "5s" }],
  [31, "deploy pipeline", "catalog/register", { Node: "rack-b5", Address: "10.0.5.1" }],
  ...times(5, (at) => register(30 - at / 3, `catalogue ${at}`, { version: "1.32.0" })),
  ...times(6, (at) =>
    register(22 - at * 0.7, "mail 1", at % 2 === 0 ? { fault: ["critical", refused] } : passing),
  ),
  register(11, "search 0", {}),
  ...times(4, (at) => register(8 - at / 5, `cart ${at}`, { version: "2.8.0" })),
  [6.4, "billing team", "config", { Kind: "service-resolver", Name: "invoices", ConnectTimeout: "2s" }],
  [3.3, "payments team", "kv/shop/payments/gateway.yaml", gateway("30ms")],
  ...times(3, (at) => register(3 - at / 15, `payments ${at}`, { fault: ["critical", timedOut] })),
  ...times(4, (at) =>
    register(2.2 - at / 15, `checkout ${at}`, { fault: ["warning", "Card payments are unavailable"] }),
  ),
];

/** Starts an agent whose clock lags, and lets the clock catch up as it plays the hour. */
export async function startIncident(program: string): Promise<Target> {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-incident-"));
  const lagFile = join(folder, "lag");
  const setLag = (minutes: number): void => {
    writeFileSync(`${lagFile}.new`, String(Math.round(minutes * 60_000)));
    renameSync(`${lagFile}.new`, lagFile);
  };
  setLag(100);
  const env = {
    CLOCK_LAG_FILE: lagFile,
    BUN_OPTIONS: `--preload=${join(import.meta.dirname, "shifted-clock.ts")}`,
  };
  const agent = await startTarget("proconsul", program, {
    extra: ["-ui", "-node=rack-a1", `-hcl=${acl}`],
    env,
  });
  const stop = (): Promise<void> => agent.stop().finally(() => rmSync(folder, { recursive: true }));
  const put = async (path: string, body: unknown, token = management): Promise<void> => {
    const sent = typeof body === "string" ? body : JSON.stringify(body);
    const reply = await fetch(`${agent.url}/v1/${path}`, {
      method: "PUT",
      body: sent,
      headers: { "X-Consul-Token": token },
    });
    if (!reply.ok) throw new Error(`${path} answered ${reply.status}: ${await reply.text()}`);
  };
  try {
    await fillShop(agent.url);
    const tokens = new Map(steps.map(([, author]) => [author, crypto.randomUUID()]));
    for (const [Description, SecretID] of tokens) await put("acl/token", { Description, SecretID });
    for (const [minutes, author, path, body] of steps.toSorted(([one], [other]) => other - one)) {
      setLag(minutes);
      await put(path, body, tokens.get(author));
    }
    setLag(0);
    return { ...agent, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
