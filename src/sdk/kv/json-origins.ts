/**
 * Tells a copy of an object, such as `{ ...user, age }`, from a new object with the same fields.
 *
 * Each object with a part that its reader cannot see gets a property under a symbol. A spread and `Object.assign` copy
 * it, and JSON ignores it.
 */
import { isRounded, walk, type JsonNode } from "./json-tree.ts";

export class Origins {
  readonly #symbol = Symbol("origin");
  readonly #marked: readonly JsonNode[];
  readonly #copies: JsonNode[] = [];

  /** A frozen object stays unmarked. */
  constructor(seen: JsonNode) {
    const nodes = walk(seen);
    const byObject = Map.groupBy(nodes, ({ object }) => object);
    this.#marked = nodes.filter((node) => hidesPart(node) && byObject.get(node.object)?.length === 1);
    for (const [at, { object }] of this.#marked.entries()) if (object) Reflect.set(object, this.#symbol, at);
  }

  /** Returns the seen object of each object in `wanted` that is the only one left of it: itself, or a copy. */
  find(wanted: JsonNode): Map<JsonNode, JsonNode> {
    const claims = Map.groupBy(walk(wanted), ({ object }) =>
      object && Object.hasOwn(object, this.#symbol)
        ? this.#marked[Number(Reflect.get(object, this.#symbol))]
        : undefined,
    );
    const origins = new Map<JsonNode, JsonNode>();
    for (const [origin, nodes] of claims) {
      if (origin === undefined) continue;
      for (const node of nodes) this.#copies.push(node);
      if (nodes[0] !== undefined && nodes.length === 1) origins.set(nodes[0], origin);
    }
    return origins;
  }

  /** Removes the property from the seen objects, and from the copies that `find` has met. */
  unmark(): void {
    for (const { object } of [...this.#marked, ...this.#copies]) {
      if (object) Reflect.deleteProperty(object, this.#symbol);
    }
  }
}

function hidesPart({ kind, dropped = [], stored }: JsonNode): boolean {
  return kind === "object" && (dropped.length > 0 || stored?.children.values().some(isRounded) === true);
}
