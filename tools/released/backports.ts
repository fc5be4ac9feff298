/** Adds the hooks that the outages need to an unpacked release. In the product, they replace only I/O. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./checkout.ts";

type Edit = readonly [path: string, before: string, after: string];

interface Backport {
  /** A release needs the edits unless this file contains this text. */
  readonly unless: readonly [path: string, text: string];
  readonly edits: readonly Edit[];
}

const recovery = "src/main/server/recovery.ts";
const storedData = "sim/cluster/stored-data.ts";
const cluster = "sim/agents/cluster.ts";
const host = "sim/cluster/host.ts";
const http = "sim/agents/http.ts";
const archives = "sim/cluster/process/archives.ts";
/** Version 0.9, whose simulated archive tools also fit the earlier releases. */
const archivesCommit = "7a711ed2";

const backports: readonly Backport[] = [
  // Before 0.8, a scenario cannot allow a server to reject a peer's message.
  {
    unless: [cluster, "hostWorld"],
    edits: [
      [cluster, "}: ClusterOptions = {}) {", ", hostWorld $& this.hostWorld = hostWorld;"],
      [cluster, "peersAreCorrect: true,", "$& ...this.hostWorld,"],
    ],
  },
  // Before 0.9, a server reads `peers.json` only from a real directory.
  {
    unless: [storedData, "writePeersFile"],
    edits: [
      [
        storedData,
        "class StoredData {",
        `$& writePeersFile(peers) {
          this.peersFile = { read: () => peers, readPlan() {}, remove: () => delete this.peersFile };
        }`,
      ],
      [host, "stores: this.disk.storesOf(process),", "$& peersFile: this.disk.data.peersFile,"],
      [recovery, "{ config, clock, log: root,", "$& host,"],
      [recovery, "config.dataDir === undefined", "host.peersFile === undefined"],
      [recovery, 'openPeersFile(join(config.dataDir, "raft"), log)', "host.peersFile"],
    ],
  },
  // Before 0.9, a server compresses only on threads, which simulated time cannot wait for.
  {
    unless: [host, "archiveTools"],
    edits: [
      [
        "src/main/server/server-core.ts",
        '{ archiveTools } from "../../client/operator/archive-tools.ts"',
        `{ simArchiveTools as archiveTools } from "../../../${archives}"`,
      ],
    ],
  },
  // Through 0.9, a simulated request has no binary body.
  {
    unless: [http, "function bytesOf("],
    edits: [[http, "const bytes = ", "$& body instanceof Uint8Array ? body : "]],
  },
];

/** Throws if an edit does not match exactly once. */
export function backportHooks(tree: string): void {
  const read = (path: string): string => readFileSync(join(tree, path), "utf8");
  if (!existsSync(join(tree, archives))) {
    writeFileSync(
      join(tree, archives),
      execFileSync("git", ["-C", root, "show", `${archivesCommit}:${archives}`]),
    );
  }

  const needed = backports.filter(({ unless: [path, text] }) => !read(path).includes(text));
  for (const [path, before, after] of needed.flatMap(({ edits }) => edits)) {
    const source = read(path);
    if (source.split(before).length !== 2) {
      throw new Error(
        `the release's ${path} must contain "${before}" once; update tools/released/backports.ts`,
      );
    }
    writeFileSync(join(tree, path), source.replace(before, after));
  }
}
