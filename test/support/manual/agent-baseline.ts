/** Resets an agent that pages share to its initial state. */
import { until } from "../../../src/runtime/testing/until.ts";

export class AgentBaseline {
  readonly #url: string;
  readonly #empty: ArrayBuffer;

  /** Waits for the CA of the agent at `url` and snapshots its state. */
  static async of(url: string): Promise<AgentBaseline> {
    await until("an authority", async () => {
      const roots: unknown = await (await send(`${url}/v1/connect/ca/roots`)).json();
      return JSON.stringify(roots).includes("RootCert");
    });
    return new AgentBaseline(url, await (await send(`${url}/v1/snapshot`)).arrayBuffer());
  }

  private constructor(url: string, empty: ArrayBuffer) {
    this.#url = url;
    this.#empty = empty;
  }

  /** Deregisters local services and checks, and restores the snapshot. */
  async wipe(): Promise<void> {
    await send(`${this.#url}/v1/agent/maintenance?enable=false`, { method: "PUT" });
    for (const kind of ["service", "check"]) {
      // One at a time, since deregistering a service also removes its sidecar.
      for (let id = await this.#first(kind); id !== undefined; id = await this.#first(kind)) {
        const path = `/v1/agent/${kind}/deregister/${encodeURIComponent(id)}`;
        await send(`${this.#url}${path}`, { method: "PUT" });
      }
    }
    await send(`${this.#url}/v1/snapshot`, { method: "PUT", body: this.#empty });
  }

  async #first(kind: string): Promise<string | undefined> {
    const all: unknown = await (await send(`${this.#url}/v1/agent/${kind}s`)).json();
    return Object.keys(all ?? {})[0];
  }
}

/** Sends a request. Throws on an error status. */
async function send(url: string, options: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, { signal: AbortSignal.timeout(60_000), ...options });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}

/** Waits until the agent at `url` has a leader. */
export async function waitForLeader(url: string, explain: () => string): Promise<void> {
  const isLed = async (): Promise<boolean> =>
    /\d/u.test(await (await send(`${url}/v1/status/leader`)).text());
  await until("a leader", isLed, { explain });
}
