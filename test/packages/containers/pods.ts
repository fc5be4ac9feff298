/**
 * Runs the pods of manifests in an image's files, as a kubelet would. Each pod has its own network, mount, PID and UTS
 * namespaces, its user and its volumes. A hosts file stands in for cluster DNS. Resource limits are not applied.
 */
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "../../../tools/harness/programs.ts";
import { namespaceNetwork, type TestNetwork } from "../../../tools/harness/test-network.ts";
import { start, type Running } from "./command.ts";
import type { Image } from "./images.ts";
import { podTemplateOf, type Container, type Manifest, type PodTemplate, type Volume } from "./manifests.ts";
import { serveSecrets, type SecretsApi } from "./secrets-api.ts";
import { writeVolume, type VolumeContext } from "./volumes.ts";

const readyMs = 240_000;
const probePeriodMs = 1_000;
const accountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

export interface Placement {
  readonly name: string;
  /** Number of the pod's network namespace, which determines its address. */
  readonly host: number;
}

export interface Pod extends Running {
  /** Runs a command with the pod's network, user, environment and volumes. */
  exec(...argv: readonly string[]): Promise<string>;
  /** Waits until the readiness probe succeeds. */
  ready(): Promise<void>;
  /** Signals process 1 and waits for its end. */
  stop(signal: NodeJS.Signals): Promise<void>;
}

interface Placed extends Placement {
  readonly spec: PodTemplate["spec"];
  readonly container: Container;
  readonly folder: string;
}

/** The pods of the namespace `infra`. Disposing kills them and deletes their volumes. */
export class Pods implements AsyncDisposable {
  readonly api: SecretsApi;
  #image: Image;
  #manifests: readonly Manifest[];
  readonly #network: TestNetwork;
  readonly #folder: string;
  readonly #started: Pod[] = [];

  private constructor(image: Image, manifests: readonly Manifest[], resources: Resources) {
    this.#image = image;
    this.#manifests = manifests;
    this.#network = resources.network;
    this.#folder = resources.folder;
    this.api = resources.api;
    this.forgetNames();
  }

  static async open(image: Image, manifests: readonly Manifest[], hostCount: number): Promise<Pods> {
    const folder = mkdtempSync(join(tmpdir(), "proconsul-pods-"));
    const network = namespaceNetwork(hostCount);
    // Pods reach this process at the network's last address.
    return new Pods(image, manifests, {
      folder,
      network,
      api: await serveSecrets(network.address(14), folder),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#started.map((pod) => pod.stop("SIGKILL")));
    this.api[Symbol.dispose]();
    this.#network[Symbol.dispose]();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Sets the image and the manifests for pods that start from now on. */
  apply(image: Image, manifests: readonly Manifest[]): void {
    this.#image = image;
    this.#manifests = manifests;
  }

  deleteClaim(name: string): void {
    rmSync(join(this.#folder, name), { recursive: true });
  }

  /** Removes a stopped pod's DNS records. */
  forgetHost(host: number): void {
    const file = join(this.#folder, "hosts");
    const lines = readFileSync(file, "utf8").split("\n");
    writeFileSync(
      file,
      lines.filter((line) => !line.startsWith(`${this.#network.address(host)} `)).join("\n"),
    );
  }

  /** Clears the DNS records of all pods. */
  forgetNames(): void {
    writeFileSync(join(this.#folder, "hosts"), "127.0.0.1 localhost\n");
  }

  /** Starts the first container of a workload's pod. A pod of the same name gets the same claimed volumes. */
  start(workload: Manifest, placement: Placement): Pod {
    const template = podTemplateOf(workload);
    const container = template?.spec.containers[0];
    if (template === undefined || container === undefined)
      throw new Error(`${workload.kind} has no container`);
    const pod = {
      ...placement,
      spec: template.spec,
      container,
      folder: mkdtempSync(join(this.#folder, "pod-")),
    };
    this.#publish(workload, placement);
    const inside = this.#sandbox(pod);
    const { Entrypoint, Cmd } = this.#image.config;
    const argv = [
      ...(container.command ?? Entrypoint),
      ...(container.args ?? (container.command ? [] : Cmd)),
    ];
    const env = this.#environment(pod);
    const running = start(inside(argv.map((word) => expand(word, env))));
    const exec = (...words: readonly string[]): Promise<string> => start(inside(words)).done;
    const { exec: { command = [] } = {}, httpGet } = container.readinessProbe ?? {};
    const port = container.ports?.find(({ name }) => name === httpGet?.port)?.containerPort;
    const url = `http://${this.#network.address(placement.host)}:${port}${httpGet?.path}`;
    const probe = (): Promise<string> =>
      httpGet === undefined ? exec(...command) : start(["curl", "-fsS", "--noproxy", "*", url]).done;
    const started: Pod = {
      ...running,
      exec,
      ready: () => untilReady(running, probe),
      stop: (signal) => stop(running, signal),
    };
    this.#started.push(started);
    return started;
  }

  /** Adds the pod's address to the Services that select it. */
  #publish(workload: Manifest, { name, host }: Placement): void {
    const labels = podTemplateOf(workload)?.metadata?.labels ?? {};
    const services = this.#manifests
      .filter(({ kind }) => kind === "Service")
      .filter(({ spec }) =>
        Object.entries(spec?.selector ?? {}).every(([key, value]) => labels[key] === value),
      )
      .map(({ metadata }) => metadata.name);
    const podNames = services
      .filter((one) => one === workload.spec?.serviceName)
      .map((one) => `${name}.${one}`);
    for (const short of [...podNames, ...services]) {
      const names = `${short}.infra.svc.cluster.local ${short}.infra.svc ${short}`;
      appendFileSync(join(this.#folder, "hosts"), `${this.#network.address(host)} ${names}\n`);
    }
  }

  #environment({ name, host, container }: Placed): Readonly<Record<string, string>> {
    const address = this.#network.address(host);
    const fields: Readonly<Record<string, string>> = {
      "status.podIP": address,
      "status.hostIP": address,
      "spec.nodeName": `node-of-${name}`,
      "metadata.namespace": "infra",
    };
    const env: Record<string, string> = { HOSTNAME: name, ...this.api.env };
    for (const { name: key, value, valueFrom } of container.env ?? []) {
      const text = value === undefined ? fields[valueFrom?.fieldRef.fieldPath ?? ""] : expand(value, env);
      if (text === undefined) throw new Error(`the source of ${key} is not supported`);
      env[key] = text;
    }
    return env;
  }

  /** Creates the pod's volumes, and returns a function that wraps a command line in its namespaces. */
  #sandbox(pod: Placed): (argv: readonly string[]) => readonly string[] {
    const { files, config } = this.#image;
    const [uid, gid] = config.User.split(":");
    const { runAsUser = uid, runAsGroup = gid } = pod.spec.securityContext ?? {};
    const script = [
      `hostname ${pod.name}`,
      `mount --bind ${files} ${files}`,
      `mount -t proc proc ${files}/proc`,
      `mount --rbind /dev ${files}/dev`,
      `mount --bind -o ro ${this.#folder}/hosts ${files}/etc/hosts`,
      ...this.#mounts(pod).map(({ folder, path, readOnly }) => {
        mkdirSync(join(files, path), { recursive: true });
        return `mount --bind -o ${readOnly ? "ro" : "rw"} ${folder} ${files}${path}`;
      }),
      ...(pod.container.securityContext?.readOnlyRootFilesystem === true
        ? [`mount -o remount,bind,ro ${files}`]
        : []),
      'exec "$@"',
    ].join("\n");
    const env = [...config.Env, ...Object.entries(this.#environment(pod)).map((pair) => pair.join("="))];
    const enter = [
      `--root=${files}`,
      `--wd=${config.WorkingDir || "/"}`,
      `--setuid=${runAsUser}`,
      `--setgid=${runAsGroup}`,
    ];
    const outer = ["unshare", "--mount", "--uts", "--pid", "--fork", "sh", "-ec", script, "sh"];
    return (argv) =>
      this.#network.on(pod.host, [...outer, "env", "-i", ...env, "unshare", ...enter, ...argv]);
  }

  #mounts({ name, spec, container, folder }: Placed): readonly Mount[] {
    const context: VolumeContext = {
      fsGroup: spec.securityContext?.fsGroup ?? 0,
      read: (kind, wanted) =>
        kind === "Secret"
          ? this.api.secrets.get(wanted)
          : this.#manifests.find((one) => one.kind === kind && one.metadata.name === wanted)?.data,
    };
    const mounts = (container.volumeMounts ?? []).map((mount) => {
      // A mount without a volume refers to a claim template.
      const claimed = { name: mount.name, persistentVolumeClaim: { claimName: `${mount.name}-${name}` } };
      const volume: Volume = spec.volumes?.find((one) => one.name === mount.name) ?? claimed;
      const claim = volume.persistentVolumeClaim?.claimName;
      const at = claim === undefined ? join(folder, volume.name) : join(this.#folder, claim);
      writeVolume(at, volume, context);
      const isProjected = (volume.configMap ?? volume.secret ?? volume.projected) !== undefined;
      return { folder: at, path: mount.mountPath, readOnly: isProjected || mount.readOnly === true };
    });
    if (spec.serviceAccountName === undefined) return mounts;
    const account = join(folder, "account");
    writeVolume(account, { name: "account", secret: {} }, { ...context, read: () => this.api.account });
    return [...mounts, { folder: account, path: accountPath, readOnly: true }];
  }
}

interface Resources {
  readonly folder: string;
  readonly network: TestNetwork;
  readonly api: SecretsApi;
}

interface Mount {
  readonly folder: string;
  readonly path: string;
  readonly readOnly: boolean;
}

/** Expands `$(NAME)` and `$$` as Kubernetes does. */
function expand(text: string, env: Readonly<Record<string, string>>): string {
  return text.replaceAll(/\$\$|\$\((\w+)\)/gu, (matched, name?: string) =>
    name === undefined ? "$" : (env[name] ?? matched),
  );
}

async function untilReady(running: Running, probe: () => Promise<string>): Promise<void> {
  const passes = (): Promise<boolean> =>
    probe().then(
      () => true,
      () => Bun.sleep(probePeriodMs).then(() => false),
    );
  const hasEnded = (): boolean => Bun.peek.status(running.done) !== "pending";
  if (await eventually(passes, (passed) => passed || hasEnded(), readyMs).catch(() => false)) return;
  throw new Error(`the pod did not become ready:\n${running.output()}`);
}

async function stop(running: Running, signal: NodeJS.Signals): Promise<void> {
  const ended = running.done.then(
    () => true,
    () => true,
  );
  // `unshare` does not forward signals to its child, which is process 1.
  const signalled = (): Promise<boolean> => {
    const child = Number.parseInt(
      readFileSync(`/proc/${running.pid}/task/${running.pid}/children`, "utf8"),
      10,
    );
    return Promise.resolve(child > 0 && process.kill(child, signal));
  };
  if (Bun.peek.status(running.done) === "pending")
    await eventually(signalled, Boolean, 2_000).catch(() => ended);
  await ended;
}
