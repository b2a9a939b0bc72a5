/**
 * Preloaded into a bridge or worker to make its clock jump. The file named by DROVER_FAULTS_CLOCK holds the offset in
 * milliseconds. Timers and the monotonic clock are unaffected, as in a real clock step.
 */
import { readFileSync } from 'node:fs';

const file = process.env.DROVER_FAULTS_CLOCK;
const RealDate = Date;
let aheadMs = 0;

function readOffset(): void {
  try {
    aheadMs = Number(readFileSync(file ?? '', 'utf8')) || 0;
  } catch {
    aheadMs = 0;
  }
}

if (file !== undefined) {
  readOffset();
  setInterval(readOffset, 200).unref();
  class SteppedDate extends RealDate {
    constructor(...args: [] | [number | string | Date]) {
      if (args.length === 0) super(RealDate.now() + aheadMs);
      else super(...(args as [number]));
    }
    static override now(): number {
      return RealDate.now() + aheadMs;
    }
  }
  globalThis.Date = SteppedDate as DateConstructor;
}
