/** A Helm release on `Pods`, with stand-ins for the `kubectl` and `helm` commands of the manual. */
import assert from "node:assert/strict";
import { run } from "./command.ts";
import type { Image } from "./images.ts";
import { findManifest, parseManifests, podTemplateOf, type Manifest } from "./manifests.ts";
import type { Pod, Pods } from "./pods.ts";

export const hostCount = 8;
export const serverNames = [0, 1, 2].map((index) => `proconsul-server-${index}`);
const values =
  "--set=image.repository=registry.example.com/proconsul,client.enabled=true,backup.enabled=true";

export class Release {
  /** Pushed images by name. */
  readonly registry = new Map<string, Image>();
  readonly #pods: Pods;
  readonly #running = new Map<
    string,
    { readonly pod: Pod; readonly host: number; readonly workload: Manifest }
  >();
  /** A queue, so that a replaced pod gets another address. */
  readonly #freeHosts = Array.from({ length: hostCount }, (_, index) => index + 1);
  readonly #completedJobs = new Set<string>();
  /** Kubernetes keeps a deleted claim until its pod is gone. */
  readonly #deletedClaims = new Set<string>();
  readonly #revisions: { readonly chart: string; readonly tag: string }[] = [];
  #manifests: readonly Manifest[] = [];

  constructor(pods: Pods) {
    this.#pods = pods;
  }

  pod(name: string): Pod {
    return this.#running.get(name)?.pod ?? assert.fail(`there is no pod ${name}`);
  }

  start(name: string, workload: Manifest): Pod {
    const host = this.#freeHosts.shift() ?? assert.fail("no address is free");
    const pod = this.#pods.start(workload, { name, host });
    this.#running.set(name, { pod, host, workload });
    return pod;
  }

  /** Deletes a pod. An agent's controller replaces it. */
  async delete(name: string, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    await this.#stop(name, signal);
    if (name === "client" || serverNames.includes(name)) this.start(name, this.#workloadOf(name));
  }

  /** Installs or upgrades. Replaces the agents whose manifest has changed, one at a time. */
  async apply(chart: string, tag = ""): Promise<void> {
    this.#revisions.push({ chart, tag });
    this.#manifests = parseManifests(
      await run("helm", "template", "proconsul", chart, "-n", "infra", `${values},image.tag=${tag}`),
    );
    const image =
      podTemplateOf(findManifest(this.#manifests, "StatefulSet"))?.spec.containers[0]?.image ?? "";
    this.#pods.apply(this.registry.get(image) ?? assert.fail(`${image} is not pushed`), this.#manifests);
    await this.#completeJob("secrets");
    for (const name of [...serverNames.toReversed(), "client"]) {
      const current = this.#running.get(name)?.workload;
      if (Bun.deepEquals(current, this.#workloadOf(name))) continue;
      await this.delete(name);
      if (current !== undefined) await this.pod(name).ready();
    }
    await this.#completeJob("tokens");
  }

  /** Removes everything but the backup volume. */
  async destroy(): Promise<void> {
    for (const name of serverNames) this.#deletedClaims.add(`data-${name}`);
    await Promise.all(Array.from(this.#running.keys(), (name) => this.#stop(name, "SIGKILL")));
    this.#completedJobs.clear();
    this.#pods.api.secrets.clear();
  }

  backUp(): Promise<string> {
    return this.#runJob(findManifest(this.#manifests, "CronJob"));
  }

  /** Ignores all values but `image.tag`. */
  helm([verb, , chart = "", ...flags]: readonly string[]): Promise<void> {
    if (verb === "rollback") {
      const previous = this.#revisions.at(-2) ?? assert.fail("there is no earlier revision");
      return this.apply(previous.chart, previous.tag);
    }

    assert(verb === "install" || verb === "upgrade");
    const tag = /image\.tag=([^ ,]*)/u.exec(flags.join(" "))?.[1];
    return this.apply(chart, tag ?? this.#revisions.at(-1)?.tag);
  }

  /** Takes the arguments after `kubectl -n infra`, and returns the output. */
  async kubectl([verb, kind = "", ...rest]: readonly string[]): Promise<string> {
    if (verb === "exec") return this.pod(kind).exec(...rest.slice(1));
    if (verb === "logs") return this.pod(kind).output();
    const [name = "", , patch = ""] = rest;
    const { secrets } = this.#pods.api;
    switch (`${verb} ${kind}`) {
      case "get secret":
        return btoa(secrets.get(name)?.["key"] ?? "");
      case "patch secret":
        secrets.set(name, (JSON.parse(patch) as { readonly stringData: Record<string, string> }).stringData);
        break;
      case "delete pvc":
        for (const claim of rest) this.#deletedClaims.add(claim);
        break;
      case "delete pod":
        await Promise.all(rest.map((pod) => this.delete(pod)));
        break;
      case "delete job":
        this.#completedJobs.clear();
        break;
      case "wait pod":
        return this.pod(name).exec("sh", "-c", ":");
      case "wait job":
        assert(this.#completedJobs.size > 0);
        break;
      case "rollout restart":
        await this.delete("client");
        break;
      case "rollout status":
        await Promise.all(serverNames.map((server) => this.pod(server).ready()));
        break;
      default:
        assert.fail(`kubectl ${verb} ${kind} has no stand-in`);
    }
    return "";
  }

  #workloadOf(agent: string): Manifest {
    return findManifest(this.#manifests, agent === "client" ? "DaemonSet" : "StatefulSet");
  }

  async #stop(name: string, signal: NodeJS.Signals): Promise<void> {
    const running = this.#running.get(name);
    if (running === undefined) return;
    await running.pod.stop(signal);
    this.#running.delete(name);
    this.#pods.forgetHost(running.host);
    this.#freeHosts.push(running.host);
    if (this.#deletedClaims.delete(`data-${name}`)) this.#pods.deleteClaim(`data-${name}`);
  }

  async #completeJob(suffix: string): Promise<void> {
    const job = findManifest(this.#manifests, "Job", `proconsul-${suffix}`);
    if (this.#completedJobs.has(job.metadata.name)) return;
    await this.#runJob(job);
    this.#completedJobs.add(job.metadata.name);
  }

  async #runJob(job: Manifest): Promise<string> {
    try {
      return await this.start("job", job).done;
    } finally {
      await this.delete("job");
    }
  }
}
