/** Mishaps that last until the operator runs the commands of the diagnosis. */
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { kill, pick, untilDown, type Actions } from "./actions.ts";
import { invite, inviteAsAdvised, readAdvice, requireWorking, setUp, untilAdvised } from "./advice.ts";
import { advisedCommand } from "./command-tally.ts";
import type { Machine } from "./machine.ts";
import { timeoutMs, type Site } from "./site.ts";

/** Gives up a server with the advised `force-leave`, and returns its emptied machine. */
export async function loseServer(site: Site, rng: Rng): Promise<Machine> {
  const survivor = pick(rng, site.servers);
  const others = site.servers.filter((one) => one !== survivor);
  const lost = pick(rng, others);
  // With a quorum, autopilot would remove it before the diagnosis.
  await kill(others);
  const advice = await untilAdvised(site, survivor, `force-leave ${lost.name}`);
  for (const server of others) if (server !== lost) await server.start();
  await site.manager();
  await survivor.runOk(advisedCommand(advice, "force-leave"), site.token);
  await untilDown(site, lost);
  lost.reinstall();
  return lost;
}

/** Deletes an agent's token, and follows one of the two remedies. */
async function loseAgentToken(site: Site, rng: Rng): Promise<void> {
  const machine = pick(rng, site.machines);
  // A persisted token overrides the configured one.
  const files = machine.read("data/acl-tokens.json") + machine.read("config/cluster-security.hcl");
  const token = must(/\bagent(?:":| = )"([^"]+)"/u.exec(files)?.[1], "the machine has an agent token");
  const { AccessorID } = await machine.call<{ AccessorID: string }>("acl/token/self", { token });
  await site.manage(["acl", "token", "delete", `-accessor-id=${AccessorID}`]);
  const advice = await untilAdvised(site, machine, "set-agent-token");
  const hasSetToken = !site.options.commands.untried().includes("acl set-agent-token agent");
  if (hasSetToken && rng.chance(1, 2))
    return setUp(site, machine, await inviteAsAdvised(site, machine, advice));
  const created = await machine.runOk(advisedCommand(advice, "acl token create"), site.token);
  const secret = must(/SecretID:\s+(\S+)/u.exec(created)?.[1], "the new token is printed");
  await machine.runOk(advisedCommand(advice, "acl set-agent-token agent").with(-1, secret), site.token);
  await until("the finding to end", async () => !(await readAdvice(machine)).includes(advice), { timeoutMs });
  await requireWorking(site, machine);
}

export const remedyActions: Actions = {
  "agent-token": loseAgentToken,
  "lost-server": async (site, rng) => {
    const machine = await loseServer(site, rng);
    await setUp(site, machine, await invite(site, machine));
  },
};
