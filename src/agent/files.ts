/** Persistence interfaces of an agent. The runtime implements them in the data directory. */

/** Subdirectories of the data directory: definitions, and the last state of TTL checks. */
export type AgentFileKind = "services" | "checks" | "checks/state";

/** A persisted file. The path is used in error messages. */
export interface PersistedFile {
  readonly path: string;
  readonly text: string;
  /**
   * Gives the file the name of the ID in it, so that later changes reach it. If that ID has a file already, moves
   * this one to the subdirectory `duplicates` and resolves to false. Absent if files cannot be misnamed. Must be
   * called before the first change.
   */
  readonly assignTo?: (id: string) => Promise<boolean>;
  /** Absent if no ID gives this name, as for an editor's backup. */
  readonly name?: FileName | undefined;
}

/** The name of a file, which is a hash of its ID. */
interface FileName {
  readonly text: string;
  matches(id: string): boolean;
  /** Removes a definition whose ID is unknown. */
  remove(): Promise<void>;
}

/** No method blocks the event loop, even on a hung disk. */
export interface AgentFiles {
  /** Returns all files of a kind, in no particular order. */
  list(kind: AgentFileKind): Promise<readonly PersistedFile[]>;
  /**
   * Replaces the file atomically. Resolves when a definition would survive a power failure, or a state a process crash.
   * Rapid writes may be coalesced.
   */
  write(kind: AgentFileKind, id: string, text: string): Promise<void>;
  /** Removes the file if it exists, with the same durability. */
  remove(kind: AgentFileKind, id: string): Promise<void>;
  /** Ends background work, after the last write has settled. Never rejects. */
  close(): Promise<void>;
}

/** A small file with secrets. */
export interface PrivateFile {
  /** Returns `undefined` if the file does not exist. Rejects if it is unreadable. */
  read(): Promise<string | undefined>;
  /** Replaces the file atomically and durably. Only its owner can read it. */
  write(text: string): Promise<void>;
}

/** Persists nothing, for dev mode. */
export const noFiles: AgentFiles = {
  list: () => Promise.resolve([]),
  write: () => Promise.resolve(),
  remove: () => Promise.resolve(),
  close: () => Promise.resolve(),
};
