/** A registration whose token is deleted, on a real agent: the catalog, gossip and the diagnosis together. */
import { expect, test } from "bun:test";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually } from "../../tools/harness/programs.ts";

const root = "11111111-1111-4111-8111-111111111111";
const acl = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${root}" agent = "${root}" } }`;

test("a failure reaches the catalog without its token, and stays until a new registration", async () => {
  await using agent = await startAgent([program], { extra: [`-hcl=${acl}`] });
  const send = async (request: string, body?: object, token = root): Promise<string> => {
    const [method = "", path = ""] = request.split(" ");
    const init = { method, headers: { "X-Consul-Token": token }, body: body ? JSON.stringify(body) : null };
    return (await fetch(`${agent.httpUrl}/v1/${path}`, init)).text();
  };
  const shows = (path: string, text: string): Promise<string> =>
    eventually(
      () => send(`GET ${path}`),
      (body) => body.includes(text),
    );
  const web = { Name: "web", Check: { TTL: "10m", Status: "passing" } };
  await shows("acl/token/self", root);
  const { AccessorID, SecretID } = JSON.parse(
    await send("PUT acl/token", { ServiceIdentities: [{ ServiceName: "web" }] }),
  ) as { AccessorID: string; SecretID: string };
  await send("PUT agent/service/register", web, SecretID);
  await shows("health/checks/web", '"passing"');
  await send(`DELETE acl/token/${AccessorID}`);

  await send("PUT agent/check/fail/service:web");
  await send("PUT agent/check/pass/service:web");
  expect(await send("GET health/checks/web")).toContain('"critical"');
  expect(await send("GET agent/diagnose")).toContain("registrations-denied");

  await send("PUT agent/service/register", web);
  expect(await send("GET health/checks/web")).toContain('"passing"');
  expect(await send("GET agent/diagnose")).not.toContain("registrations-denied");
}, 60_000);
