/** Reads and changes the manual's namespace, `infra`. */
import { until } from "../../../src/runtime/testing/until.ts";
import { run } from "../containers/command.ts";
import { serverNames } from "../containers/release.ts";
import { consoleTail } from "./guest.ts";
import { timeoutMs } from "./settings.ts";

export function kubectl(...argv: readonly string[]): Promise<string> {
  return run("kubectl", "-n", "infra", ...argv);
}

/** Runs a shell script in a pod, and returns its trimmed output. */
export async function exec(pod: string, script: string): Promise<string> {
  return (await kubectl("exec", pod, "--", "sh", "-ec", script)).trim();
}

/** Returns the value at a JSONPath of `KIND/NAME`. */
export function field(object: string, path: string): Promise<string> {
  return kubectl("get", object, `-o=jsonpath={${path}}`);
}

/** Returns the value at a JSONPath of each server's pod. */
export function serverFields(path: string): Promise<readonly string[]> {
  return Promise.all(serverNames.map((name) => field(`pod/${name}`, path)));
}

export async function managementToken(): Promise<string> {
  return atob(await field("secret/proconsul-acl", ".data.management"));
}

/** Runs `kubectl wait`. A failure lists the namespace's events. */
export async function waitFor(condition: string, ...objects: readonly string[]): Promise<void> {
  try {
    await kubectl("wait", `--for=${condition}`, `--timeout=${timeoutMs}ms`, ...objects);
  } catch (cause) {
    throw new Error(`${await kubectl("get", "pods,events")}\n${consoleTail()}`, { cause });
  }
}

/** Waits until the servers are ready and the Jobs are complete. */
export async function waitForRelease(): Promise<void> {
  await until("the servers' pods", () => kubectl("get", "pod", ...serverNames));
  await waitFor("condition=Ready", "pod", ...serverNames);
  await waitFor("condition=Complete", "job", "--all");
}

/** Deletes the release with its volumes and Secrets, if there is one. */
export async function deleteNamespace(): Promise<void> {
  // With their own grace period, the last servers would wait for a quorum.
  await kubectl("delete", "statefulset", "--all", "--cascade=orphan");
  await kubectl("delete", "pod", "--all", "--grace-period=1");
  await kubectl("delete", "namespace", "infra", "--ignore-not-found");
}
