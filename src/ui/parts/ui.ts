/** Application context: data, router, language and time. Created once in main.tsx. */
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { ReadonlySignal, Signal } from "@preact/signals";
import type { Problem } from "../../client/http/problem.ts";
import { assert } from "../../lib/assert.ts";
import type { UiPageConfig } from "../../domain/ui/page-config.ts";
import type { LiveData } from "../data/live.ts";
import type { TokenStore } from "../data/token.ts";
import type { Language, Messages } from "../text/language.ts";
import type { Notices } from "./notices.ts";
import type { Router } from "./router.ts";
import type { Dialogs } from "./dialogs.ts";
import type { Drafts } from "./drafts.ts";

export interface Ui {
  readonly config: UiPageConfig;
  readonly live: LiveData;
  /** The user's ACL token. */
  readonly access: TokenStore;
  /** True while the frame shows the login form. */
  readonly isLoginShown: Signal<boolean>;
  /** Names of the sections that the token cannot use, to which menus do not link. */
  readonly hiddenSections: Signal<readonly string[]>;
  /** Failed reads that the page explains in place. The frame reports the others. */
  readonly explainedProblems: Signal<readonly Problem[]>;
  readonly router: Router;
  /** Language of the loaded bundle. Message tables contain no other. */
  readonly language: ReadonlySignal<Language>;
  /** Browser time, updated every second to drive relative times. */
  readonly nowMs: ReadonlySignal<number>;
  readonly notices: Notices;
  readonly dialogs: Dialogs;
  readonly drafts: Drafts;
}

export const UiContext = createContext<Ui | undefined>(undefined);

export function useUi(): Ui {
  const ui = useContext(UiContext);
  assert(ui !== undefined, "useUi must be called inside UiContext");
  return ui;
}

/** Reports if the agent has stopped responding, so that nothing on the page is known to be current. */
export function useIsDisconnected(): boolean {
  const { problem } = useUi().live.connection.value;
  return problem !== undefined && problem.kind !== "leaderless";
}

/** Returns the peer cluster from `?peer=`; "" for the local cluster. */
export function usePeer(): string {
  return useUi().router.query.value.get("peer") ?? "";
}

/** Returns a message table in the user's language. */
export function useText<Table>(table: Messages<Table>): Messages<Table>[Language] {
  return table[useUi().language.value];
}
