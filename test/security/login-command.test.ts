/** `login -type=oidc` end to end: the CLI, an agent, an identity provider and a browser. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "bun:test";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";
import { MockOidcProvider } from "../support/mocks/mock-oidc-provider.ts";

const management = "6f1e0c5a-3c1d-4c59-9d0a-0d4f3a1b2c3d";

interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

test("a user logs in with a browser and logs out", async () => {
  const folder = mkdtempSync(join(tmpdir(), "login-"));
  using provider = new MockOidcProvider();
  const rules = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${management}" } }`;
  await using agent = await startAgent(undefined, { extra: ["-hcl", rules] });
  const run = async (token: string, ...args: readonly string[]): Promise<Run> => {
    const { PATH = "" } = process.env;
    const env = {
      ...process.env,
      PATH: `${folder}:${PATH}`,
      CONSUL_HTTP_ADDR: agent.httpUrl,
      CONSUL_HTTP_TOKEN: token,
    };
    const child = spawn(program, args, { cwd: folder, env, stdio: ["ignore", "pipe", "pipe"] });
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, "close"),
    ]);
    return { code: child.exitCode, stdout, stderr };
  };
  try {
    // Fake browser that accepts everything and follows redirects.
    const visit = `'${process.execPath}' -e 'await fetch(process.argv.at(-1))' "$1"`;
    const browser = `#!/bin/sh\necho noise\nexec ${visit}\n`;
    writeFileSync(join(folder, "xdg-open"), browser);
    chmodSync(join(folder, "xdg-open"), 0o755);
    const callback = `127.0.0.1:${await freePortRun(1)}`;
    const config = {
      OIDCDiscoveryURL: provider.url,
      OIDCClientID: provider.clientId,
      OIDCClientSecret: provider.clientSecret,
      AllowedRedirectURIs: [`http://${callback}/oidc/callback`],
    };
    writeFileSync(join(folder, "staff.json"), JSON.stringify(config));
    const method = ["acl", "auth-method", "create", "-name=staff", "-type=oidc", "-config=@staff.json"];
    expect(await run(management, ...method)).toMatchObject({ code: 0, stderr: "" });
    const rule = ["acl", "binding-rule", "create", "-method=staff", "-bind-name=web"];
    expect(await run(management, ...rule)).toMatchObject({ code: 0, stderr: "" });

    const login = [
      "login",
      "-method=staff",
      "-type=oidc",
      "-token-sink-file=t",
      `-oidc-callback-listen-addr=${callback}`,
    ];
    const { code, stderr } = await run("", ...login);
    expect([code, stderr]).toEqual([
      0,
      expect.stringMatching(/^Log in with your browser:\n\n {4}http\S+\n\n$/u),
    ]);
    expect(statSync(join(folder, "t")).mode % 0o1000).toBe(0o600);
    const token = readFileSync(join(folder, "t"), "utf8");
    expect((await run(token, "acl", "token", "read", "-self")).stdout).toContain(
      "   web (Datacenters: all)\n",
    );
    expect(await run("", "logout", "-token-file=t")).toMatchObject({ code: 0, stderr: "" });
    expect((await run(token, "acl", "token", "read", "-self")).code).toBe(1);
  } finally {
    rmSync(folder, { recursive: true });
  }
}, 120_000);
