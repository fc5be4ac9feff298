/** Decides when a client agent whose certificate is refused may replace it. */
import type { ClusterChoice } from "./cluster-choice.ts";

interface UsableServer {
  readonly server: { readonly name: string };
  readonly isRefusing?: boolean;
}

export class Lockout {
  /** Servers that refused the agent beside its own leader. They hide their ID, and may be another cluster. */
  readonly #suspects = new Set<string>();

  recordRefusalBesideLeader(name: string): void {
    this.#suspects.add(name);
  }

  recordAnswer(name: string): void {
    this.#suspects.delete(name);
  }

  reset(): void {
    this.#suspects.clear();
  }

  /** Tests whether all usable servers refuse the agent, and it may take a new certificate from any of them. */
  isLockedOut(choice: ClusterChoice, usable: readonly UsableServer[]): boolean {
    const hasOwnServers = choice.servers.some((name) => !this.#suspects.has(name));
    if (hasOwnServers && usable.some(({ server }) => this.#suspects.has(server.name))) return false;

    // Without an ID, the agent cannot tell a rebuild from a second cluster.
    return choice.id !== "" && usable.length > 0 && usable.every((one) => one.isRefusing === true);
  }
}
