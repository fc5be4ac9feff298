/** Command palette: searches pages, services, nodes, addresses, keys and ACL objects. Loaded lazily. */
import type { JSX } from "preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { nodes, services } from "../data/sources/health.ts";
import { importedServices } from "../data/sources/peers.ts";
import type { Route } from "../model/address.ts";
import { bestMatches, isAddress } from "../model/palette.ts";
import type { Query } from "../parts/router.ts";
import { useLive } from "../parts/hooks/use-live.ts";
import { useText, useUi } from "../parts/ui.ts";
import { itemNames, items } from "./navigation-items.ts";
import { aclNames, useKeyNames, useServicesAt } from "./palette-sources.ts";
import { overlayText } from "./overlay-text.ts";
import { text } from "./text.ts";
import { usePageStyle } from "../parts/page-style.ts";
import style from "../style/overlays.css" with { type: "text" };

// Shares the texts and styles of the palette. As a second entry, it would move them into the main bundle.
export { HelpDialog } from "./help-dialog.tsx";

interface Target {
  readonly kind: "page" | "service" | "node" | "key" | keyof typeof aclTabs;
  readonly name: string;
  readonly route: Route;
  readonly query?: Query;
}

/** Further search terms of pages, in both languages. */
const keywords: Partial<Record<Route["page"], string>> = {
  backups: "backups snapshots restore 备份 快照 恢复",
  callers: "top callers load clients 负载最高的调用方",
  slow: "slow requests latency 慢请求 延迟",
};
const searchText = ({ name, route }: Target): string =>
  route.page in keywords ? `${name} ${keywords[route.page]}` : name;

const shownMax = 12;
const aclTabs = { policy: "policies", role: "roles", token: "tokens" } as const;

/** Follows the ARIA combobox pattern: focus stays in the input, and arrow keys select a result. */
export function Palette({ onClose }: { readonly onClose: () => void }): JSX.Element {
  usePageStyle(style);
  const { router } = useUi();
  const words = { ...useText(text), ...useText(overlayText) };
  const dialog = useRef<HTMLDialogElement>(null);
  const listId = useId();
  const [typed, setTyped] = useState("");
  const [chosen, setChosen] = useState(0);
  useEffect(() => dialog.current?.showModal(), []);
  const targets = useTargets(typed);
  const index = Math.min(chosen, targets.length - 1);

  const open = (target: Target | undefined): void => {
    if (target === undefined) return;
    dialog.current?.close();
    router.go(target.route, target.query);
  };

  const press = (event: KeyboardEvent): void => {
    const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    if (event.key === "Enter") open(targets[index]);
    if (step === 0 || targets.length === 0) return;
    event.preventDefault();
    setChosen((index + step + targets.length) % targets.length);
  };

  return (
    <dialog ref={dialog} class="palette" aria-label={words.find} onClose={onClose}>
      <input
        type="text"
        role="combobox"
        aria-label={words.find}
        aria-expanded="true"
        aria-controls={listId}
        aria-activedescendant={targets.length === 0 ? undefined : `${listId}-${index}`}
        placeholder={words.findHint}
        autocomplete="off"
        spellcheck={false}
        value={typed}
        onInput={(event) => {
          setTyped(event.currentTarget.value);
          setChosen(0);
        }}
        onKeyDown={press}
      />
      <ul id={listId} role="listbox" aria-label={words.find}>
        {targets.map((target, at) => (
          <li
            key={at}
            id={`${listId}-${at}`}
            role="option"
            aria-selected={at === index}
            onClick={() => open(target)}
          >
            <span>{target.name}</span>
            <span class="quiet">{words[target.kind]}</span>
          </li>
        ))}
      </ul>
      {targets.length === 0 ? <p class="quiet">{words.nothing}</p> : null}
    </dialog>
  );
}

/** Returns the matching targets, best match first. */
function useTargets(typed: string): readonly Target[] {
  const words = { ...useText(text), ...useText(overlayText) };
  const serviceRows = useLive(services).value.value ?? [];
  const imported = useLive(importedServices("")).value.value ?? [];
  const nodeRows = useLive(nodes).value.value ?? [];
  const keyNames = useKeyNames(typed);
  const isOn = useUi().config.aclsEnabled;
  const aclObjects = useLive(aclNames(isOn)).value.value ?? [];
  const atAddress = useServicesAt(typed.trim());
  const host = typed.trim().replace(/:\d*$/u, "");
  const hidden = useUi().hiddenSections.value;

  const pages = [
    ...itemNames
      .filter((name) => !hidden.includes(name))
      .map((name) => [words[name], items[name].route] as const),
    ...(hidden.includes("keys") ? [] : [[words.newKey, { page: "newKey", prefix: "" }] as const]),
  ];
  const all: readonly Target[] = [
    ...pages.map(([name, route]) => ({ kind: "page", name, route }) as const),
    ...serviceRows.map(({ Name }) => toTarget("service", Name, { page: "service", service: Name })),
    ...imported.map(({ Name, PeerName: peer }) => ({
      ...toTarget("service", `${Name} (${peer})`, { page: "service", service: Name }),
      query: { peer },
    })),
    ...nodeRows.map(({ Node }) => toTarget("node", Node, { page: "node", node: Node })),
    ...aclObjects.map(({ kind, name, id }) =>
      toTarget(kind, name, { page: "accessItem", tab: aclTabs[kind], id }),
    ),
    ...keyNames.map((key) => toTarget("key", key, keyRoute(key))),
  ];

  const byAddress: readonly Target[] = [
    ...atAddress.map((service) => ({
      ...toTarget("service", service, { page: "service", service }),
      query: { q: `address:${typed.trim()}` },
    })),
    ...nodeRows
      .filter(({ Address }) => isAddress(typed.trim()) && Address.startsWith(host))
      .map(({ Node, Address }) => toTarget("node", `${Node} (${Address})`, { page: "node", node: Node })),
  ];

  return [...byAddress, ...bestMatches(typed, all, { nameOf: searchText, countMax: shownMax })].slice(
    0,
    shownMax,
  );
}

function toTarget(kind: Target["kind"], name: string, route: Route): Target {
  return { kind, name, route };
}

function keyRoute(key: string): Route {
  return key.endsWith("/") ? { page: "folder", prefix: key } : { page: "key", key };
}
