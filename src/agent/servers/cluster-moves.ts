/**
 * Reports when a client agent moves to another cluster, whose catalog lacks its services.
 *
 * Gossip may not show a rebuild. A server that returns quickly causes no join event. An emptied one also restarts its
 * Lamport clock, so the agent drops its new-leader event as a duplicate.
 */
import { areOtherClusters } from "../../domain/joining/cluster-id.ts";
import type { PrivateFile } from "../files.ts";
import { parseChoice } from "./cluster-choice.ts";

/** Wraps the file in which the agent records each choice of a cluster. */
export class ClusterMoves implements PrivateFile {
  readonly #file: PrivateFile | undefined;
  readonly #listeners = new Set<() => void>();
  #id = "";

  constructor(file: PrivateFile | undefined) {
    this.#file = file;
  }

  onMove(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  async read(): Promise<string | undefined> {
    const text = await this.#file?.read();
    this.#id = parseChoice(text ?? "").id;
    return text;
  }

  /** Notifies first, because the agent moves even if the write fails. */
  async write(text: string): Promise<void> {
    const before = this.#id;
    this.#id = parseChoice(text).id;
    if (areOtherClusters(before, this.#id)) for (const listener of this.#listeners) listener();

    await this.#file?.write(text);
  }
}
