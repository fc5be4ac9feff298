/** The icon set: outlines on a grid of 16 units, drawn in the text color. */
import type { JSX } from "preact";

const paths = {
  overview: "M2 2h5v7H2zM2 11.5h5V14H2zM9.5 2H14v3H9.5zM9.5 7.5H14V14H9.5z",
  activity: "M1 8h3l2-5.5 4 11L12 8h3",
  services: "M8 1.5l6 3v7l-6 3-6-3v-7zM2 4.5l6 3 6-3M8 7.5v7",
  nodes: "M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.8h.5M4.5 11.3h.5",
  keys: "M7.5 8.5L14 2M11.5 4.5l2 2M8 11a3 3 0 1 0-6 0 3 3 0 0 0 6 0",
  sessions: "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2M8 10v1",
  intentions: "M2 5h11M10.5 2l3 3-3 3M14 11H3M5.5 8l-3 3 3 3",
  policies: "M8 1.5l5.5 2V8c0 3-2.5 5.5-5.5 6.5C5 13.5 2.5 11 2.5 8V3.5zM6 8l1.5 1.5 3-3",
  map: "M6 1.5h4v4H6zM1.5 10.5h4v4h-4zM10.5 10.5h4v4h-4zM8 5.5V8M3.5 10.5V8h9v2.5",
  queries: "M2 3h12L9.5 8.5V13l-3 1V8.5z",
  config: "M5 4L1.5 8 5 12M11 4l3.5 4L11 12",
  peers: "M6 10l4-4M7 4l1-1a3.5 3.5 0 0 1 5 5l-1 1M9 12l-1 1a3.5 3.5 0 0 1-5-5l1-1",
  tokens: "M1.5 4h13v8h-13zM4 7h3M4 9.5h6",
  roles: "M9 5a2.5 2.5 0 1 0-5 0 2.5 2.5 0 0 0 5 0M1.5 13c1-4 9-4 10 0M11 3c2 0 2 4 0 4M13 10l1.5 3",
  namespaces: "M5 2H2v12h3M11 2h3v12h-3M6 8h4",
  methods: "M9 2h5v12H9M2 8h8M7 5l3 3-3 3",
  cluster: "M8 2l6.5 3L8 8 1.5 5zM1.5 8L8 11l6.5-3M1.5 11L8 14l6.5-3",
  backups: "M8 2v8M5 7l3 3 3-3M2 11v3h12v-3",
  callers: "M2 4h12M2 8h8M2 12h4",
  slow: "M4 2h8L4 14h8z",
  events: "M9 1.5L3 9h5l-1 5.5L13 7H8z",
  logs: "M2.5 4l4 4-4 4M8 12h5.5",
  metrics: "M2 2v12h12M5 10l3-4 2 2 4-4",
  watch: "M1 8c4-6 10-6 14 0-4 6-10 6-14 0M8 7v2",
  more: "M2.5 4h11M2.5 8h11M2.5 12h11",
  datacenter: "M14 8A6 6 0 1 0 2 8a6 6 0 0 0 12 0H2M8 2c-3 3-3 9 0 12 3-3 3-9 0-12",
  search: "M11.5 7a4.5 4.5 0 1 0-9 0 4.5 4.5 0 0 0 9 0M10.5 10.5L14 14",
  settings: "M2 4.5h7M12 4.5h2M2 11.5h2M7 11.5h7M9 2.5h3v4H9zM4 9.5h3v4H4z",
  help: "M14.5 8a6.5 6.5 0 1 0-13 0 6.5 6.5 0 0 0 13 0M6.2 6.3C6.5 4 10 4.3 9.8 6.5 9.7 7.7 8 7.8 8 9M8 11.3v.1",
  user: "M11 5a3 3 0 1 0-6 0 3 3 0 0 0 6 0M2.5 14c1-4.5 10-4.5 11 0",
  alert: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.1",
  check: "M3 8.5L6.5 12 13 4.5",
  close: "M4 4l8 8M12 4l-8 8",
  plus: "M8 3v10M3 8h10",
  copy: "M6 6h8v8H6zM10 3.5V2H2v8h1.5",
  edit: "M2.5 13.5l.5-3L11 2.5 13.5 5l-8 8z",
  delete: "M2.5 4h11M6 4V2h4v2M4 4l.5 10h7L12 4",
  history: "M2 8a6 6 0 1 0 2-4.5L2 5.5M2 2.5v3h3M8 5v3l2 1.5",
  dots: "M3 8h.1M8 8h.1M13 8h.1",
  folder: "M1.5 3h4.5l1.5 2h7v8h-13z",
  file: "M3.5 1.5H9L12.5 5v9.5h-9zM9 1.5V5h3.5",
} as const;

export type IconName = keyof typeof paths;

/** Hidden from screen readers: the control that contains it needs a label. */
export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
