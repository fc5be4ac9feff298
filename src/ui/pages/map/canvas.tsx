/** Drawing of the call graph: links for services, above an SVG of the calls. It is one Tab stop with arrow keys. */
import type { JSX, TargetedKeyboardEvent } from "preact";
import { useMemo, useState } from "preact/hooks";
import { isDenied, healthOf, type Call, type Graph, type MapService } from "../../model/map/graph.ts";
import { layOut, nextInDirection, type Cell, type Layout } from "../../model/map/layout.ts";
import { compareNames } from "../../model/names.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useDescriber } from "./describe.ts";
import { text } from "./text.ts";
import { useViewport, type Point, type Viewport } from "./use-viewport.ts";
import { foldGroups } from "../../model/map/groups.ts";

/** Geometry in pixels at scale 1. */
const box = { width: 156, height: 28 } as const;
const marginPx = 20;
const zoomStep = 1.3;

/** Distances between cells. Small graphs get more room. */
const tight: Point = { x: 200, y: 37 };
const roomy: Point = { x: 280, y: 48 };

const directions: Readonly<Record<string, Cell>> = {
  ArrowLeft: { column: -1, row: 0 },
  ArrowRight: { column: 1, row: 0 },
  ArrowUp: { column: 0, row: -1 },
  ArrowDown: { column: 0, row: 1 },
};

interface CanvasProps {
  readonly graph: Graph;
  /** Selects the services that were searched for or are in focus. */
  readonly isMarked: (service: MapService) => boolean;
  readonly hasRates: boolean;
}

/** Keeps the open groups in the URL, as `open`. */
export function Canvas({
  graph,
  isGrouped,
  ...rest
}: CanvasProps & { readonly isGrouped: boolean }): JSX.Element {
  const open = useUi().router.query.value.get("open") ?? "";
  const shown = useMemo(
    () => (isGrouped ? foldGroups(graph, new Set(open.split(","))) : graph),
    [graph, isGrouped, open],
  );
  return <Drawing graph={shown} {...rest} />;
}

function Drawing({ graph, isMarked, hasRates }: CanvasProps): JSX.Element {
  const words = useText(text);

  const ids = [...graph.services.keys()].toSorted();
  // Health and rates change often, and must not move anything.
  const shape = JSON.stringify([ids, graph.calls.map(({ from, to }) => `${from} ${to}`).toSorted()]);
  const layout = useMemo(() => layOut(ids, graph.calls), [shape]);
  const pitch = layout.columnCount <= 4 && layout.rowCount <= 14 ? roomy : tight;
  const size = {
    x: (layout.columnCount - 1) * pitch.x + box.width + 2 * marginPx,
    y: (layout.rowCount - 1) * pitch.y + box.height + 2 * marginPx,
  };

  const viewport = useViewport(size, useUi().router.query.value.toString());
  const { scale, zoom, fit } = viewport;
  const [pointed, setPointed] = useState<string>();
  const lit = pointed !== undefined && layout.cells.has(pointed) ? pointed : undefined;

  return (
    <div class="map-frame">
      <div
        {...viewport.box}
        class="map-view"
        role="group"
        aria-label={words.canvas}
        onKeyDown={(event) => handleKey(event, layout, viewport)}
      >
        <div class="map-extent" style={{ width: `${size.x * scale}px`, height: `${size.y * scale}px` }}>
          <div
            class={lit === undefined ? "map-content" : "map-content has-lit"}
            style={{ scale: String(scale) }}
          >
            <svg width={size.x} height={size.y} aria-hidden="true">
              {graph.calls.map((call) => (
                <Arrow
                  key={`${call.from}\u0000${call.to}`}
                  call={call}
                  layout={layout}
                  pitch={pitch}
                  isLit={call.from === lit || call.to === lit}
                />
              ))}
            </svg>
            <Boxes
              graph={graph}
              layout={layout}
              pitch={pitch}
              isMarked={isMarked}
              lit={lit}
              onPoint={setPointed}
            />
          </div>
        </div>
      </div>
      <div class="map-foot">
        <Legend hasRates={hasRates} />
        <button type="button" aria-label={words.zoomOut} onClick={() => zoom(1 / zoomStep)}>
          −
        </button>
        <button type="button" aria-label={words.zoomIn} onClick={() => zoom(zoomStep)}>
          +
        </button>
        <button type="button" onClick={fit}>
          {words.fit}
        </button>
      </div>
    </div>
  );
}

function handleKey(event: TargetedKeyboardEvent<HTMLElement>, layout: Layout, { zoom, fit }: Viewport): void {
  const { key, target, currentTarget } = event;
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const direction = directions[key];
  if (direction !== undefined) {
    const next = nextInDirection(
      layout,
      (target instanceof HTMLElement && target.dataset["id"]) || "",
      direction,
    );
    currentTarget.querySelector<HTMLElement>(`[data-id="${CSS.escape(next ?? "")}"]`)?.focus();
  } else if (key === "+" || key === "=") zoom(zoomStep);
  else if (key === "-") zoom(1 / zoomStep);
  else if (key === "0") fit();
  else return;
  event.preventDefault();
}

const cornerOf = ({ column, row }: Cell, pitch: Point): Point => ({
  x: marginPx + column * pitch.x,
  y: marginPx + row * pitch.y,
});

function Boxes({
  graph: { services, calls },
  layout,
  pitch,
  isMarked,
  lit,
  onPoint,
}: Omit<CanvasProps, "hasRates"> & {
  readonly layout: Layout;
  readonly pitch: Point;
  /** The service under the pointer or with the keyboard focus. */
  readonly lit: string | undefined;
  readonly onPoint: (id: string | undefined) => void;
}): JSX.Element {
  const words = useText(text);
  const { state, boxHref } = useDescriber();
  const [visited, setVisited] = useState("");
  const tabStop = layout.cells.has(visited) ? visited : layout.cells.keys().next().value;
  const [outgoing, incoming] = [Map.groupBy(calls, ({ from }) => from), Map.groupBy(calls, ({ to }) => to)];

  const boxOf = (service: MapService, cell: Cell): JSX.Element => {
    const { id, rejectedRate } = service;
    const [called, callers] = [outgoing.get(id) ?? [], incoming.get(id) ?? []];
    const own = [...called, ...callers];
    const label = `${id}: ${state(service)}; ${words.neighbours(callers.length, called.length, own.filter(isDenied).length)}`;
    const flags = {
      "is-group": service.members !== undefined,
      "is-marked": isMarked(service),
      "is-absent": (service.row?.total ?? 0) === 0,
      "is-down": service.row?.isDown === true,
      "is-lit": id === lit || own.some(({ from, to }) => from === lit || to === lit),
    };
    const set = Object.entries(flags).flatMap(([name, isSet]) => (isSet ? name : []));
    const { x, y } = cornerOf(cell, pitch);

    return (
      <a
        key={id}
        class={`map-node is-${healthOf(service)} ${set.join(" ")}`}
        style={{ left: `${x}px`, top: `${y}px`, width: `${box.width}px`, height: `${box.height}px` }}
        href={boxHref(service)}
        data-id={id}
        title={label}
        aria-label={label}
        tabIndex={id === tabStop ? 0 : -1}
        onPointerEnter={() => onPoint(id)}
        onPointerLeave={() => onPoint(undefined)}
        onFocus={() => {
          setVisited(id);
          onPoint(id);
        }}
        onBlur={() => onPoint(undefined)}
      >
        <span class={`state state-${healthOf(service)}`} />
        <span class="map-name">{id}</span>
        {service.members === undefined ? null : <span class="map-count">{service.members.length}</span>}
        {rejectedRate > 0 ? <span class="map-rejects" /> : null}
      </a>
    );
  };

  // The order of the elements is independent of the layout, because moving an element would take its focus.
  return (
    <>
      {[...services.values()]
        .toSorted((one, other) => compareNames(one.id, other.id))
        .map((service) => {
          const cell = layout.cells.get(service.id);
          return cell === undefined ? null : boxOf(service, cell);
        })}
    </>
  );
}

const arrowPx = 7;

/** Returns the path command for an S-curve with horizontal ends. */
function curve(from: Point, to: Point): string {
  const bend = (from.x + to.x) / 2;
  return `C${bend} ${from.y} ${bend} ${to.y} ${to.x} ${to.y}`;
}

function Arrow({
  call,
  layout,
  pitch,
  isLit,
}: {
  readonly call: Call;
  readonly layout: Layout;
  readonly pitch: Point;
  readonly isLit: boolean;
}): JSX.Element | null {
  const [source, target] = [layout.cells.get(call.from), layout.cells.get(call.to)];
  if (source === undefined || target === undefined || source === target) return null;

  const [from, to] = [cornerOf(source, pitch), cornerOf(target, pitch)];
  const sign = Math.sign(to.x - from.x);
  // A call against the flow runs lower, so that it does not cover the call in the other direction.
  const middle = box.height / 2 + (sign < 0 ? 8 : 0);
  const [x1, y1] = [from.x + (sign > 0 ? box.width : 0), from.y + middle];
  const [tip, y2] = [to.x + (sign > 0 ? 0 : box.width), to.y + middle];
  const x2 = tip - sign * arrowPx;

  // A call that skips columns runs between two rows, so that it cannot seem to end at a service on its way.
  const lane = to.y + (box.height + (from.y > to.y ? pitch.y : -pitch.y)) / 2;
  const gap = sign * (pitch.x - box.width);
  const way =
    Math.abs(source.column - target.column) === 1
      ? curve({ x: x1, y: y1 }, { x: x2, y: y2 })
      : `${curve({ x: x1, y: y1 }, { x: x1 + gap, y: lane })}H${tip - gap}${curve({ x: tip - gap, y: lane }, { x: x2, y: y2 })}`;

  return (
    <g
      class={`map-call is-${isDenied(call) && call.outcome !== "deny" ? "forbidden" : call.outcome}${isLit ? " is-lit" : ""}`}
    >
      <path d={`M${x1} ${y1}${way}`} style={{ "--width": Math.min(4.5, 1 + Math.log10(1 + call.rate)) }} />
      <polygon points={`${tip},${y2} ${x2},${y2 - 4} ${x2},${y2 + 4}`} />
    </g>
  );
}

function Legend({ hasRates }: { readonly hasRates: boolean }): JSX.Element {
  const words = useText(text);
  const kinds = [
    ["allow", words.allow],
    ["requests", words.requests],
    ["deny", words.deny],
    ...(hasRates ? [["forbidden", words.forbiddenLegend]] : []),
    ["unknown", words.unknown],
  ];

  return (
    <ul class="map-legend">
      <li class="map-node is-critical">{words.failing}</li>
      <li class="map-node is-critical is-down">{words.down}</li>
      {kinds.map(([kind, title]) => (
        <li key={kind}>
          <svg class={`map-call is-${kind}`} width="26" height="8" aria-hidden="true">
            <path d="M0 4H26" />
          </svg>
          {title}
        </li>
      ))}
      {hasRates ? (
        <>
          <li>
            <span class="map-rejects" />
            {words.rejectsLegend}
          </li>
          <li>{words.legendRates}</li>
        </>
      ) : null}
    </ul>
  );
}
