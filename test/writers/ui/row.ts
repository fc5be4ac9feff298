/** Describes how an operator uses one writer of the UI. `rules.ts` runs each rule against it. */
import type { Locator, Page } from "playwright-core";
import type { Federation, Json, Scope } from "../federation.ts";

export interface RowContext {
  /** Unique to this run of the row, and valid as the name of any object. */
  readonly name: string;
  readonly scope: Scope;
  readonly federation: Federation;
  /** Sends a request in the row's scope. */
  readonly call: (request: string, body?: unknown) => Promise<Json>;
  /** Sends a request in both datacenters and both namespaces, to create namesakes. Returns the scope's response. */
  readonly callEverywhere: (request: string, body?: unknown) => Promise<Json>;
  /** As `callEverywhere`, but only in the primary datacenter, for replicated objects. */
  readonly callInNamespaces: (request: string, body?: unknown) => Promise<Json>;
  /** Result of `seed`. */
  readonly seeded: Json;
}

export type Changes = Record<string, unknown>;

export interface UiRow {
  /** Export of `src/ui/writers`. A resource has `NAME.create`, `NAME.update` and `NAME.delete`. */
  readonly writer: string;
  readonly title: string;
  /** Scope of the page, which the client agent of dc1 serves. Defaults to dc2 and `team`. */
  readonly scope?: Scope;
  /** Creates the target with every field set, and its namesakes. */
  readonly seed: (context: RowContext) => Promise<unknown>;
  /** Address below the datacenter. */
  readonly path: (context: RowContext) => string;
  /** Does everything but the last click. */
  readonly prepare: (page: Page, context: RowContext) => Promise<void>;
  /** Name of the button that writes. Defaults to the open dialog's last one. */
  readonly button?: string | RegExp;
  /** Scope that the dialog names. Required if one is open. */
  readonly scopeLabel?: string;
  /** Text that appears after the write. Defaults to any toast. */
  readonly success?: string | RegExp;
  /** All that the write changes, as `changesBetween` lists it. */
  readonly changes: (context: RowContext) => Changes;
  /** Writes of someone else between `prepare` and the last click. */
  readonly races: readonly Race[];
  /** Field that `prepare` fills, if the page keeps a draft in memory. */
  readonly draft?: (page: Page) => Locator;
  /** For an action of the serving agent: its button, and a text that shows that the page of dc2 has loaded. */
  readonly notOfferedElsewhere?: { readonly button: string | RegExp; readonly loaded: string | RegExp };
}

export interface Race {
  readonly title: string;
  /** Makes the other write. May wait until the page has received it. */
  readonly act: (context: RowContext, page: Page) => Promise<unknown>;
  /** Text that appears after the click. */
  readonly message: string | RegExp;
  /** All that the click changes. Defaults to nothing. */
  readonly changes?: (context: RowContext) => Changes;
  /** True if "Keep mine" and a second click must make exactly the row's changes. */
  readonly keepsMine?: true;
}

export const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole("button", { name, exact: true }).first();

export const dialog = (page: Page): Locator => page.locator("dialog[open]");

export const whenGone = (act: Race["act"]): Race => ({
  title: "reports a target that is gone",
  act,
  message: "Already gone",
});

export const whenTaken = (act: Race["act"]): Race => ({
  title: "refuses a taken name",
  act,
  message: "already exists",
});

/** For a dialog whose target someone changes. */
export const whenChanged = (act: Race["act"]): Race => ({
  title: "refuses a changed target",
  act,
  message: "Nothing was written",
});

/** For a form, of which someone changes another field. */
export const whenEdited = (act: Race["act"]): Race => ({
  title: "shows and keeps a concurrent change",
  act,
  message: "Not saved",
  keepsMine: true,
});
