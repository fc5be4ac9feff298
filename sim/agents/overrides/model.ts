/** Reference model: the catalog as a function of the registrations and the overrides. It imports no product code. */
import type { Values } from "../registry/history.ts";

export const retentionMs = 72 * 3_600_000;
/** Time that the leader may take to end an override that is due. */
const graceMs = 300;

/** A whole node has neither `id` nor `name`. */
export interface Target {
  readonly node: string;
  readonly id: string;
  readonly name: string;
}

export interface Instance extends Target {
  readonly passing: number;
  readonly warning: number;
  /** The instance behind a sidecar. */
  readonly destination?: Omit<Target, "node"> | undefined;
}

export interface Change {
  readonly kind: "drain" | "weight";
  readonly target: Target;
  /** The weight, or the reason of a drain. `undefined` ends the override. */
  readonly value: number | undefined;
  readonly endMs: number;
  readonly isForced: boolean;
}

const keyOf = (kind: string, { node, id, name }: Target): string => `${kind} of ${node}/${id}/${name}`;

/** Instances and their owners' maintenance mode. */
export class Registrations {
  readonly #instances = new Map<string, Instance>();
  readonly #maintenance = new Set<string>();

  all(): readonly Instance[] {
    return [...this.#instances.values()];
  }

  has({ node, id, name }: Target): boolean {
    return id === "" || this.#instances.get(`${node}/${id}`)?.name === name;
  }

  register(instance: Instance): void {
    this.#instances.set(`${instance.node}/${instance.id}`, instance);
  }

  deregister(node: string, id: string): void {
    this.#instances.delete(`${node}/${id}`);
    this.setMaintenance(node, id, false);
  }

  setMaintenance(node: string, id: string, isOn: boolean): void {
    if (isOn && this.#instances.has(`${node}/${id}`)) this.#maintenance.add(`${node}/${id}`);
    else this.#maintenance.delete(`${node}/${id}`);
  }

  isInMaintenance({ node, id }: Target): boolean {
    return this.#maintenance.has(`${node}/${id}`);
  }
}

export class Model {
  /** The registrations that the leader has acknowledged. */
  readonly acknowledged = new Registrations();
  #overrides = new Map<string, Change>();
  #uncertainUntilMs = 0;
  expiredCount = 0;

  /** Ends the overrides that are due. Returns false while the leader may still have one of them. */
  advance(nowMs: number): boolean {
    for (const [key, { endMs }] of this.#overrides) {
      if (endMs > nowMs) continue;
      this.#overrides.delete(key);
      this.#uncertainUntilMs = Math.max(this.#uncertainUntilMs, endMs + graceMs);
      this.expiredCount += 1;
    }
    return nowMs >= this.#uncertainUntilMs;
  }

  /** Returns the HTTP status that a change must get. */
  statusOf(change: Change): number {
    const { target, value, isForced } = change;
    if (value === undefined) return 200;
    if (!this.acknowledged.has(target)) return 404;
    if (change.kind === "weight") return this.#skewsSidecar(target) ? 400 : 200;
    const [before, saved] = [this.#passing(), new Map(this.#overrides)];
    this.apply(change);
    const after = this.#passing();
    this.#overrides = saved;
    // A sidecar counts only if it is the target.
    const lost = before.filter(
      ({ name, destination }) =>
        !after.some((one) => one.name === name) && (destination === undefined || name === target.name),
    );
    return lost.length > 0 && !isForced ? 409 : 200;
  }

  apply(change: Change): void {
    const key = keyOf(change.kind, change.target);
    if (change.value === undefined) this.#overrides.delete(key);
    else this.#overrides.set(key, change);
  }

  /** Ends the overrides without an instance, and returns their number. */
  dropAbsent(): number {
    const absent = [...this.#overrides].filter(([, { target }]) => !this.acknowledged.has(target));
    for (const [key] of absent) this.#overrides.delete(key);
    return absent.length;
  }

  /** Returns the expected catalog and list of overrides. */
  values(registrations: Registrations): Values {
    const values: Record<string, string> = {};
    for (const [key, { value }] of this.#overrides) values[key] = String(value);
    for (const instance of registrations.all()) {
      const { node, id, name, passing, warning } = instance;
      const [weight, reason] = [this.#effective("weight", instance), this.#effective("drain", instance)];
      values[`name of ${node}/${id}`] = name;
      values[`weights of ${node}/${id}`] = `${weight ?? passing},${Math.min(warning, weight ?? warning)}`;
      if (reason !== undefined) values[`drain check of ${node}/${id}`] = `critical ${reason}`;
      if (registrations.isInMaintenance(instance))
        values[`maintenance check of ${node}/${id}`] = "critical own";
    }
    return values;
  }

  #effective(kind: Change["kind"], instance: Instance): number | undefined {
    return [instance, { ...instance, ...instance.destination }, { ...instance, id: "", name: "" }]
      .map((target) => this.#overrides.get(keyOf(kind, target))?.value)
      .find((value) => value !== undefined);
  }

  /** Tests if a reweighted instance and its sidecar differ in weight, while another sidecar of the service stays. */
  #skewsSidecar(target: Target): boolean {
    const all = this.acknowledged.all();
    const hasOwn = (one: Target): boolean => this.#overrides.has(keyOf("weight", one));
    const weightOf = (one: Instance): number => this.#effective("weight", one) ?? one.passing;
    const pairs = all.flatMap((sidecar) => {
      const { id, name } = sidecar.destination ?? {};
      const instance = all.find((one) => one.node === sidecar.node && one.id === id && one.name === name);
      if (instance === undefined) return [];
      const isSelected =
        instance.node === target.node && (target.id === "" ? !hasOwn(instance) : id === target.id);
      return { isSelected, differs: !hasOwn(sidecar) && weightOf(sidecar) !== weightOf(instance) };
    });
    return pairs.some((one) => one.isSelected && one.differs) && pairs.some((one) => !one.isSelected);
  }

  #passing(): readonly Instance[] {
    return this.acknowledged
      .all()
      .filter(
        (one) => !this.acknowledged.isInMaintenance(one) && this.#effective("drain", one) === undefined,
      );
  }
}
