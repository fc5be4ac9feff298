/** A server that two teams share, and the requests with which the isolation tests probe it. */
import { expect } from "bun:test";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import { PermissionDeniedError } from "../../src/wire/rpc/method.ts";
import { inNamespace, tokenNamespace } from "../../src/wire/rpc/namespaces.ts";
import { streamRead } from "../../src/wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../src/wire/structs/stream.ts";
import { routeReads } from "../secret-reads/reads.ts";
import { probesOf, streamTopics, type Ids } from "../wake-ups/probes.ts";
import { World, type Answer, type Sender, type TestRequest } from "../wake-ups/world.ts";
import { prepare } from "../wake-ups/writes.ts";
import { accessAndMeshWrites, dataWrites, type Write } from "./writes.ts";

/** Returns all reads of the rows with these IDs, without the tokens that some samples bring. */
export function readsOf(ids: Ids): readonly TestRequest[] {
  const all = [...probesOf(ids), ...routeReads({ ...ids, query: "a" }, "a")];
  // Certificates are issued on a timer, the OpenAPI document is a large constant, and login methods are public.
  return all.filter(({ path }) => !/token=|\/ca\/leaf\/|openapi|oidc-auth-methods/u.test(path));
}

export class Neighbors extends World {
  /** The samples name these values of the other namespace. */
  readonly #learned = { version: "", item: "", query: "" };
  #tokenCount = 0;

  /** Creates a namespace with its first rows. */
  async open(namespace: string): Promise<Ids> {
    this.sender = { token: rootSecret, namespace };
    return prepare(this);
  }

  async write([line, body]: Write, sender: Sender): Promise<Answer> {
    const [method = "", target = ""] = line.split(" ");
    const filled = target.replace(
      /\{(\w+)\}/u,
      (_, name: "version" | "item" | "query") => this.#learned[name],
    );
    const path = filled.startsWith("/") ? filled : `/v1/${filled}`;
    return this.send({ method, path, body: JSON.stringify(body), sender });
  }

  /** Makes the samples name the same values as in another world. */
  learnFrom(other: Neighbors): void {
    Object.assign(this.#learned, other.#learned);
  }

  /** Performs a write with the management token. */
  async apply(write: Write, namespace: string): Promise<void> {
    const { status, text } = await this.write(write, { token: rootSecret, namespace });
    expect(`${status} ${text}`, write[0]).toStartWith("200");
    if (write[0] === "PUT kv/k/a") this.#learned.version = String(this.context.consensus.status().lastIndex);
    if (write[0] === "POST query") this.#learned.query = (JSON.parse(text) as { ID: string }).ID;
    this.#learned.item = /k\/q\/\d+/u.exec(text)?.[0] ?? this.#learned.item;
  }

  async administrator(namespace: string): Promise<string> {
    const { text } = await this.write(["PUT acl/token", { Policies: [{ Name: "namespace-management" }] }], {
      token: rootSecret,
      namespace,
    });
    return (JSON.parse(text) as { SecretID: string }).SecretID;
  }

  /** Creates a token of the default namespace, whose IDs are the same in every world. */
  async tokenWith(Name: string, Rules: string): Promise<string> {
    await this.apply(["PUT acl/policy", { Name, Rules }], "");
    return this.#createToken({ Policies: [{ Name }] }, "");
  }

  /** Like `tokenWith`, for a token of a new namespace that has the rules as its defaults. */
  async tokenWithDefaults(Name: string, Rules: string): Promise<string> {
    await this.apply(["PUT acl/policy", { Name, Rules }], "");
    await this.apply(["PUT namespace", { Name, ACLs: { PolicyDefaults: [{ Name }] } }], "");
    return this.#createToken({ Policies: [{ Name: "namespace-management" }] }, Name);
  }

  async #createToken(links: object, namespace: string): Promise<string> {
    this.#tokenCount += 1;
    const serial = String(this.#tokenCount).padStart(12, "0");
    const SecretID = `dddddddd-0000-4000-8000-${serial}`;
    const AccessorID = `cccccccc-0000-4000-8000-${serial}`;
    await this.apply(["PUT acl/token", { ...links, AccessorID, SecretID }], namespace);
    return SecretID;
  }

  async readAll(requests: readonly TestRequest[]): Promise<readonly Answer[]> {
    await this.settle();
    const answers: Answer[] = [];
    for (const request of requests) answers.push(await this.send(request));
    return answers;
  }

  /** Calls `woken` if a stream returns. */
  async follow({ token: Token, namespace }: Sender, woken: (topic: string) => void): Promise<void> {
    const method = inNamespace(streamRead, namespace || tokenNamespace);
    for (const topic of Object.values(streamTopics)) {
      const request = StreamRequest.make({ Token, Topics: [utf8ByteString(topic)] });
      try {
        const { Index: MinQueryIndex, Epoch, Events } = await this.server.call(method, request);
        if (namespace !== "") expect(Events).toEqual([]);
        void this.server
          .call(method, { ...request, Resume: true, MinQueryIndex, Epoch })
          .then(() => woken(topic));
      } catch (error) {
        if (namespace === "" || !(error instanceof PermissionDeniedError)) throw error;
      }
    }
  }
}

export const nameOf = ({ method, path, sender }: TestRequest): string =>
  `${method} ${path} in "${sender?.namespace}"`;

export const writesOf = (ids: Ids, namespace: string): readonly Write[] => [
  ...dataWrites(ids),
  ...accessAndMeshWrites(ids, namespace),
];

/** Returns the reads that show a change of a namespace to the management token. */
export function viewsOf(namespace: string): readonly TestRequest[] {
  return [
    "kv/?recurse",
    "kv/k/a?versions",
    "locks/?recurse",
    "session/list",
    "health/service/a",
    "health/state/any",
    "catalog/service/private-db",
    "catalog/service/private-job",
    "catalog/connect/a",
    "overrides",
    "mirrors",
    "health/floors",
    "agent/services",
    "agent/checks",
    "config/service-defaults",
    "config/service-intentions",
    "acl/tokens",
    "acl/policies",
    "acl/roles",
    "acl/auth-methods",
    "acl/binding-rules",
    `namespace/${namespace}`,
  ].map((path) => ({ method: "GET", path: `/v1/${path}`, sender: { token: rootSecret, namespace } }));
}
