/**
 * Passes samples on in batches. Between the requests of a lone client, the series leave the processor's cache, and
 * loading them costs far more than their update.
 */
import type { MetricLabel } from "../../lib/metrics.ts";

const lengthMax = 256;

export interface BufferedSample {
  readonly name: string;
  readonly labels: readonly MetricLabel[];
  readonly value: number;
  readonly nowMs: number;
}

export class SampleBuffer {
  readonly #record: (sample: BufferedSample) => void;
  #samples: BufferedSample[] = [];

  constructor(record: (sample: BufferedSample) => void) {
    this.#record = record;
  }

  add(sample: BufferedSample): void {
    if (this.#samples.push(sample) >= lengthMax) this.flush();
  }

  flush(): void {
    const samples = this.#samples;
    if (samples.length === 0) return;
    this.#samples = [];
    for (const sample of samples) this.#record(sample);
  }
}
