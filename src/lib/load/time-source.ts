/** The readings of a clock, without its timers. `Clock` itself depends on this folder, through its slicer. */
export interface TimeSource {
  monotonicMs(): number;
  wallMs(): number;
  cpuMs?(): number;
}
