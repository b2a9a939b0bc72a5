/** Output of `placement watch`. Prints each step once, and its later messages only if it takes long. */
import { lacksData } from '../../../../api/placement/peer-copy.js';
import type { CopyRisk } from '../../../../api/placement/copy-risk.js';

/** Steps up to this long are normal, so their messages would only be noise. */
const QUIET_MS = 5000;

/** Receives a placement's status messages as they arrive. */
export interface PlacementProgressPrinter {
  /** @param warn if set, the message is printed immediately in this style */
  show(step: string, message: string, warn?: (text: string) => string): void;
  stop(): void;
}

/** Starts a timer that runs until `stop` is called. */
export function startPlacementProgressPrinter(
  print: (text: string) => void,
  now: () => number,
): PlacementProgressPrinter {
  const shown = new Set<string>();
  let current: { step: string; message: string; isWarning: boolean; since: number } | undefined;
  const once = (message: string, text = message): void => {
    if (!shown.has(message)) print(text);
    shown.add(message);
  };
  const timer = setInterval(() => {
    if (current?.isWarning === false && now() - current.since >= QUIET_MS) once(current.message);
  }, 1000);
  return {
    show(step, message, warn) {
      const isWarning = warn !== undefined;
      if (step !== current?.step || isWarning !== current.isWarning) once(message, warn?.(message));
      current = { step, message, isWarning, since: step === current?.step ? current.since : now() };
    },
    stop: () => clearInterval(timer),
  };
}

export interface LossFlags {
  /** Undefined without `--strict` and `--no-strict`. */
  strict?: boolean | undefined;
  acceptLoss?: boolean | undefined;
}

/** The command's own acceptance counts at once, although the workflow records it a moment later. */
export const isLossHeld = (risk: CopyRisk | undefined, { acceptLoss }: LossFlags): boolean =>
  risk?.isHeld === true && acceptLoss !== true;

export const failsForMissingData = (risk: CopyRisk | undefined, flags: LossFlags): boolean =>
  flags.strict === undefined ? isLossHeld(risk, flags) : flags.strict && lacksData(risk);
