/** Resolves an agent's hostname for `node:net`, so that a lookup that outlasts its request serves the next one. */
import { LookupMeter, SharedLookups } from "../../lib/async/lookups.ts";
import { backgroundClock, builtinModule } from "../runtime.ts";

/** The arguments after the error: a list of addresses, or one address and its family. */
type Answer = readonly unknown[];
type Lookup = (host: string, options: object, done: (error: unknown, ...answer: Answer) => void) => void;

export class HostLookup {
  readonly #shared = new SharedLookups<Answer>(backgroundClock);
  readonly #meter = new LookupMeter(backgroundClock);
  readonly lookupMs: () => number = this.#meter.totalMs;

  /** Has the signature of `dns.lookup`. */
  readonly lookup: Lookup = (host, options, done) => {
    const found = this.#shared.resolve(JSON.stringify([host, options]), () => lookUp(host, options));
    void this.#meter.track(found).then((answer) => done(null, ...answer), done);
  };
}

function lookUp(host: string, options: object): Promise<Answer> {
  return new Promise((resolve, reject) => {
    // Read at each call, since applications replace it with a cache or a tracer.
    const dns = builtinModule("node:dns", "a hostname") as { readonly lookup: Lookup };
    dns.lookup(host, options, (error, ...answer) => (error ? reject(error) : resolve(answer)));
  });
}
