/**
 * Counts the work of compiling a discovery chain, without compiling it.
 *
 * The count is an upper bound. It holds whichever version of each entry applies, and also if any entries are missing,
 * so neither a deletion nor a protocol override can increase it.
 */
import { localName, namespacePart, qualify } from "../../domain/qualified-name.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { sizeLimits } from "../../domain/size-limits.ts";
import type { Branch, ChainEntry, Outline } from "./outline.ts";

/** Returns the versions of an entry. Ignores case. */
export type FindOutlines = (kind: ChainEntry["Kind"], name: string) => readonly Outline[];

/** The figures of a chain, by the names of their limits. `Infinity` stands for a count that was abandoned. */
export type ChainSize = Readonly<
  Record<"chainDepth" | "chainBranches" | "chainTargets" | "chainHeaders" | "chainText", number>
>;

/** The cost of a destination. */
interface Cost {
  /** Steps that an entry pays once, however often it refers to the destination. */
  readonly once: number;
  /** Steps of each reference: redirects, or flattened splits. */
  readonly each: number;
  readonly splits: number;
  /** Targets behind the destination, of which each has its own failover targets. */
  readonly targets: number;
  /** Header changes in the flattened splits, which each reference copies. */
  readonly headers: number;
  readonly headerText: number;
  /** Header changes that were copied to build these splits and the nested ones. */
  readonly copied: number;
  readonly copiedText: number;
  readonly repeatedText: number;
  readonly depth: number;
}

const free: Cost = {
  once: 0,
  each: 0,
  splits: 0,
  targets: 0,
  headers: 0,
  headerText: 0,
  copied: 0,
  copiedText: 0,
  repeatedText: 0,
  depth: 0,
};
const plainTarget: Cost = { ...free, each: 1, splits: 1, targets: 1 };
const catchAll: Branch = {
  service: "",
  hasSubset: false,
  isPeered: false,
  count: 1,
  headers: 0,
  headerText: 0,
};

/** Cycles and spellings make the count revisit branches. A chain within the limits needs far fewer revisits. */
const revisitsMax = 4 * sizeLimits.chainBranches.max;

const nameLengthPerStep = 256;

/** Shares results between chains, so the entries must not change during its life. */
export class ChainCounter {
  readonly #find: FindOutlines;
  readonly #known = new Map<string, Cost>();
  readonly #path = new Set<string>();
  readonly #visited = new Set<readonly Branch[]>();
  /** The present chain's namespace, whose resolvers validation applies to the services of peers. */
  #namespace = "";
  /** Number of results that depend on the path to them, and therefore cannot be shared. */
  #cuts = 0;
  #revisits = 0;

  constructor(find: FindOutlines) {
    this.#find = find;
  }

  sizeOf(service: string): ChainSize {
    this.#namespace = namespacePart(service);
    this.#visited.clear();
    this.#revisits = 0;

    const routers = this.#find("service-router", service);
    const cost = [[], ...routers.map(({ branches }) => branches)]
      .map((routes) =>
        this.#fanOut([...routes, catchAll], ({ service: name, hasSubset }) =>
          hasSubset ? this.#resolver(name || service) : this.#next(name || service),
        ),
      )
      .reduce(larger);
    const repeatedText = Math.max(
      cost.repeatedText,
      mostText(routers),
      mostText(this.#find("proxy-defaults", "global")),
    );

    // An overflow times zero is NaN.
    const figure = (count: number): number =>
      this.#revisits > revisitsMax || Number.isNaN(count) ? Infinity : count;
    return {
      chainDepth: cost.depth,
      chainBranches: figure(cost.once),
      chainTargets: figure(cost.targets),
      chainHeaders: figure(cost.copied),
      chainText: figure(cost.once * repeatedText + cost.copiedText),
    };
  }

  #next(service: string): Cost {
    return larger(this.#resolver(service), this.#splitter(service));
  }

  /** The compiler expands a splitter once for each spelling of its name. */
  #splitter(service: string): Cost {
    const versions = this.#find("service-splitter", service);
    if (versions.length === 0) return free;
    const costOf = ({ service: name, hasSubset }: Branch): Cost =>
      name === "" || name === service || hasSubset ? this.#resolver(name || service) : this.#next(name);

    return this.#shared(`splitter/${service}`, () => {
      let most = free;
      for (const { branches, repeatedText } of versions) {
        const cost = this.#fanOut(branches, costOf);
        most = larger(most, larger(cost, { ...free, repeatedText, depth: cost.depth + 1 }));
      }
      return most;
    });
  }

  /** Adds up routes or splits. Each repeats the flattened splits of its destination. */
  #fanOut(branches: readonly Branch[], costOf: (branch: Branch) => Cost): Cost {
    const sum = { ...free };
    for (const branch of this.#visit(branches)) {
      const inner = costOf(branch);
      sum.once += inner.once + branch.count * inner.each;
      sum.splits += branch.count * inner.splits;
      sum.targets += inner.targets;
      sum.headers += branch.count * inner.headers + branch.headers * inner.splits;
      sum.headerText += branch.count * inner.headerText + branch.headerText * inner.splits;
      sum.copied += inner.copied;
      sum.copiedText += inner.copiedText;
      sum.repeatedText = Math.max(sum.repeatedText, inner.repeatedText);
      sum.depth = Math.max(sum.depth, inner.depth);
    }
    return {
      ...sum,
      each: sum.splits,
      copied: sum.copied + sum.headers,
      copiedText: sum.copiedText + sum.headerText,
    };
  }

  #target(service: string): Cost {
    return { ...plainTarget, repeatedText: mostText(this.#find("service-defaults", service)) };
  }

  /** Returns the cost of a target with its failover. */
  #resolver(service: string): Cost {
    const versions = this.#find("service-resolver", service);
    if (versions.length === 0) return this.#target(service);

    return this.#shared(`resolver/${lowerName(service)}`, () => {
      let most = free;
      for (const { branches, failovers } of versions) {
        for (const targets of failovers) most = larger(most, this.#failover(service, targets));
        for (const redirect of this.#visit(branches)) {
          most = larger(most, this.#failoverBehind(service, redirect));
        }
      }
      return larger(most, this.#redirects(service));
    });
  }

  #failover(service: string, targets: readonly Branch[]): Cost {
    const cost = this.#fanOut(targets, (target) => this.#resolution(service, target));
    const { once, repeatedText, depth } = cost;
    return {
      ...free,
      once,
      repeatedText,
      depth,
      targets: targets.reduce((sum, { count }) => sum + count, 1),
    };
  }

  #failoverBehind(service: string, redirect: Branch): Cost {
    const [first, second] = this.#resolversOf(service, redirect).map((name) =>
      name === lowerName(service) ? free : this.#resolver(name),
    );
    if (first === undefined || second === undefined) return first ?? free;
    // The first resolver's failover targets may lead through the second.
    return { ...larger(first, second), once: Math.max(first.once * second.each, first.once, second.once) };
  }

  /** Returns the cost of following a service's redirects. Failover targets have no failover themselves. */
  #redirects(service: string): Cost {
    const versions = this.#find("service-resolver", service);
    if (versions.length === 0) return this.#target(service);

    return this.#shared(`redirects/${lowerName(service)}`, () => {
      let most = this.#target(service);
      for (const { branches, hasDefaultSubset, repeatedText } of versions) {
        let cost = { ...plainTarget, each: hasDefaultSubset ? 2 : 1, repeatedText };
        for (const name of this.#visit(branches).flatMap((redirect) =>
          this.#resolversOf(service, redirect),
        )) {
          cost = inSequence(cost, name === lowerName(service) ? plainTarget : this.#redirects(name));
        }
        most = larger(most, { ...cost, depth: cost.depth + branches.length });
      }
      return most;
    });
  }

  #resolution(service: string, target: Branch): Cost {
    return this.#resolversOf(service, target)
      .map((name) => this.#redirects(name))
      .reduce(inSequence);
  }

  /** Returns the lower-case names of the resolvers that may apply to a redirect or failover target. */
  #resolversOf(owner: string, { service, isPeered }: Branch): readonly string[] {
    if (!isPeered) return [lowerName(service || owner)];
    const name = service || qualify("", localName(owner));
    return [...new Set([qualify(this.#namespace, localName(name)), name].map(lowerName))];
  }

  #visit(branches: readonly Branch[]): readonly Branch[] {
    if (!this.#visited.has(branches)) this.#visited.add(branches);
    else for (const { service } of branches) this.#revisits += 1 + service.length / nameLengthPerStep;
    return branches;
  }

  /** Computes a cost once. On a cycle it follows each path, since other versions of the entries may break the cycle. */
  #shared(name: string, compute: () => Cost): Cost {
    const key = `${this.#namespace}/${name}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;

    const isTooDeep = this.#path.size > sizeLimits.chainDepth.max + 2;
    if (isTooDeep || this.#path.has(key) || this.#revisits > revisitsMax) {
      this.#cuts += 1;
      return isTooDeep ? { ...free, depth: Infinity } : free;
    }

    const cuts = this.#cuts;
    this.#path.add(key);
    const cost = compute();
    this.#path.delete(key);
    if (this.#cuts === cuts) this.#known.set(key, cost);
    else this.#revisits += 1;
    return cost;
  }
}

const mostText = (versions: readonly Outline[]): number =>
  versions.reduce((most, { repeatedText }) => Math.max(most, repeatedText), 0);

function larger(a: Cost, b: Cost): Cost {
  const { max } = Math;
  return {
    once: max(a.once, b.once),
    each: max(a.each, b.each),
    splits: max(a.splits, b.splits),
    targets: max(a.targets, b.targets),
    headers: max(a.headers, b.headers),
    headerText: max(a.headerText, b.headerText),
    copied: max(a.copied, b.copied),
    copiedText: max(a.copiedText, b.copiedText),
    repeatedText: max(a.repeatedText, b.repeatedText),
    depth: max(a.depth, b.depth),
  };
}

function inSequence(a: Cost, b: Cost): Cost {
  return { ...larger(a, b), each: a.each + b.each };
}
