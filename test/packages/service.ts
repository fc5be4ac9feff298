/** Runs the packaged agent in a chroot as its systemd unit specifies. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { NotifySocket } from "./notify-socket.ts";
import type { SystemRoot } from "./system-root.ts";

/** A running service. Disposing stops it. */
export class Service implements AsyncDisposable {
  readonly #socket: NotifySocket;
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  #output = "";

  /** Resolves when the agent reports readiness, like `systemctl start`. */
  static async start(system: SystemRoot): Promise<Service> {
    rmSync(system.path("/run/notify"), { force: true });
    const service = new Service(system, await NotifySocket.open(system.path("/run/notify")));
    await service.#until("READY=1");
    return service;
  }

  private constructor(system: SystemRoot, socket: NotifySocket) {
    const unit = system.read("/usr/lib/systemd/system/proconsul.service");
    const value = (key: string): string => new RegExp(`^${key}=(.*)$`, "mu").exec(unit)?.[1] ?? "";
    this.#socket = socket;
    this.#child = system.start(value("User"), value("ExecStart").split(" "), {
      NOTIFY_SOCKET: "/run/notify",
    });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on("data", (piece: Buffer) => (this.#output += piece.toString()));
    this.#exited = once(this.#child, "close");
  }

  /** The agent's log so far. */
  get output(): string {
    return this.#output;
  }

  async reload(): Promise<void> {
    this.#child.kill("SIGHUP");
    await this.#until("RELOADING=1");
    await this.#until("READY=1");
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using socket = this.#socket;
    if (this.#child.kill("SIGTERM")) await socket.until("STOPPING=1");
    await this.#exited;
  }

  /** Rejects if the agent exits first. */
  async #until(state: string): Promise<void> {
    if (await Promise.race([this.#socket.until(state).then(() => true), this.#exited.then(() => false)]))
      return;
    this.#socket[Symbol.dispose]();
    throw new Error(`the agent ended early:\n${this.#output}`);
  }
}
