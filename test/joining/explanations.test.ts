/** An agent explains why it cannot take part in a cluster. */
import { expect, test } from "bun:test";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually } from "../../tools/harness/programs.ts";

const root = "11111111-1111-4111-8111-111111111111";
const acl = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${root}" } }`;

test("the diagnosis and the checklist report an agent token that cannot write its node", async () => {
  await using agent = await startAgent([program], { extra: [`-hcl=${acl}`] });
  const send = async (path: string, body?: object): Promise<string> => {
    const init = {
      headers: { "X-Consul-Token": root },
      ...(body && { method: "PUT", body: JSON.stringify(body) }),
    };
    return (await fetch(`${agent.httpUrl}/v1/${path}`, init)).text();
  };
  await eventually(
    () => send("acl/token/self"),
    (body) => body.includes(root),
  );
  const { NodeName } = (JSON.parse(await send("agent/self")) as { Config: { NodeName: string } }).Config;
  for (const [identity, fact] of [
    [undefined, "is unknown"],
    [{ NodeName, Datacenter: "north" }, "lacks node:write"],
    [{ NodeName: "other", Datacenter: "dc1" }, "lacks node:write"],
    [{ NodeName, Datacenter: "dc1" }, "has node:write"],
  ] as const) {
    const SecretID = crypto.randomUUID();
    if (identity !== undefined) await send("acl/token", { SecretID, NodeIdentities: [identity] });
    await send("agent/token/agent", { Token: SecretID });
    expect(await send("agent/security")).toContain(fact);
    expect((await send("agent/diagnose")).includes(fact)).toBe(fact !== "has node:write");
  }
}, 60_000);
