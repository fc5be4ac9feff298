import type { JSX } from "preact";
import { intentions } from "../../data/sources/mesh.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";

/** Warns if the entry that a new intention would join is managed elsewhere. Its intentions carry its metadata. */
export function DestinationWarning({ destination }: { readonly destination: string }): JSX.Element {
  const sibling = useLive(intentions).value.value?.find((row) => row.DestinationName === destination);
  return <ManagedWarning meta={sibling?.Meta} />;
}
