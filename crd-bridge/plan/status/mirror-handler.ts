import { ApplicationFailure } from '@temporalio/common';
import { isObject } from '../../../api/core/json.js';
import type { MirrorEnvelope } from '../../../workflows/core/contract.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { buildRunEnvelope } from '../../../workflows/plan/contract/updates.js';
import type { FinishUpdate, MirrorUpdate } from '../../../workflows/plan/contract/updates.js';
import type { MirrorHandler } from '../../core/status/mirror-endpoint.js';
import type { CallerVerifier } from '../start/caller-verifier.js';
import type { PlanMirror } from './mirror.js';

const KIND = 'DRPlanExecution';
const STAGE = /^s(\d+)$/;

/** Creates the handler that receives mirror updates from plan runs. */
export function createPlanMirrorHandler(options: {
  mirror: PlanMirror;
  verifier: CallerVerifier;
}): Omit<MirrorHandler, 'noteUpdate'> {
  const { mirror, verifier } = options;
  return {
    kind: KIND,
    fromLegacy(envelope) {
      const { run, stages, from, sequence } = envelope as Partial<MirrorUpdate>;
      if (!isObject(run) || !Array.isArray(stages)) return undefined;
      return buildRunEnvelope(run, from ?? 'run', sequence ?? 0, envelope);
    },
    async verify(envelope) {
      const { run } = readPayload(envelope);
      const { namespace, name, uid } = envelope.object;
      if (run.uid !== uid || run.name !== name || run.namespace !== namespace)
        throw ApplicationFailure.nonRetryable(`the update for ${name} was sent by another run`, 'NotSealed');
      const from = parseSource(envelope.speaker);
      await verifier.run(run, from === 'run' ? undefined : from);
    },
    mirror: (envelope) => mirror.mirror(unwrapMirrorUpdate(envelope)),
    async finish(envelope) {
      if (parseSource(envelope.speaker) !== 'run')
        throw ApplicationFailure.nonRetryable(
          `the final update for ${envelope.object.name} was sent by one of its stages`,
          'NotSealed',
        );
      return mirror.finish(unwrapFinishUpdate(envelope));
    },
  };
}

/** Extracts the progress update from an envelope. */
export const unwrapMirrorUpdate = (envelope: MirrorEnvelope): MirrorUpdate => ({
  ...readPayload<MirrorUpdate>(envelope),
  from: parseSource(envelope.speaker),
  sequence: envelope.sequence,
});

/** Extracts the final update from an envelope. */
export const unwrapFinishUpdate = (envelope: MirrorEnvelope): FinishUpdate => ({
  ...readPayload<FinishUpdate>(envelope),
  sequence: envelope.sequence,
});

/** @throws ApplicationFailure if the payload is not an update from a plan run */
function readPayload<U extends { run: RunIdentity }>({ update }: MirrorEnvelope): U {
  if (isObject(update) && isObject(update.run)) return update as unknown as U;
  throw ApplicationFailure.nonRetryable('the update does not identify its run', 'NotSealed');
}

function parseSource(source: string): 'run' | number {
  const stage = STAGE.exec(source)?.[1];
  return stage === undefined ? 'run' : Number(stage);
}
