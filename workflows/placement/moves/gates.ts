/** What must be true before a step writes (P4.2). Pure. */
import type { PlacementCheck } from './checks.js';
import {
  clusterForRole,
  OK,
  failedCheck,
  showsLastWrite,
  findReplicationIds,
  isMetro,
  oldIsFenced,
  isSkipped,
} from './checks.js';
import { lastVrgOf } from '../contract/observation.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  isVrgPrimary,
  isVrgReady,
  isSecondaryProven,
  describeClusterAnswer,
  vrgWorkOf,
} from '../facts.js';
import { checkStoredClaims } from '../claims.js';
import { describeMissingDestinations } from '../volsync.js';
import { leavesWholeCopy } from '../../../api/placement/recorded-copy.js';
import { checkClaimsAreSpare, checkWholeCopyIsSpare } from './old-primary.js';

export const GATES = {
  identifiersKnown: {
    description: 'the storage of the volumes on {home} is known',
    reads: ['home'],
    freshReads: [],
    evaluate: (context) =>
      isMetro(context) || isSkipped(context, 'F3') || findReplicationIds(context) !== undefined
        ? OK
        : {
            ok: false,
            reason: 'StorageIdentifiersUnknown',
            cluster: context.plan.record.home,
            needsStore: true,
            seen:
              context.store?.kind === 'Unknown'
                ? context.store.message
                : 'neither the view nor an S3 store has reported it',
          },
  },
  stillFenced: {
    description: 'Metro: {old} is still fenced',
    reads: [],
    freshReads: [],
    evaluate: (context) => (isMetro(context) ? oldIsFenced(context) : OK),
  },
  wholeCopyIsSpare: {
    description: 'the loss is accepted, if {target} started from an incomplete or old copy (P29.3)',
    reads: ['old'],
    freshReads: [],
    appliesTo: ({ record }) => leavesWholeCopy(record),
    evaluate: checkWholeCopyIsSpare,
  },
  targetStillReady: {
    description: '{old} has applied the secondary manifest and {target} is still Ready (I4)',
    reads: ['old'],
    freshReads: ['target'],
    evaluate: (context) => {
      if (!showsLastWrite(context, clusterForRole(context.plan, 'old')))
        return failedCheck(context, 'old', 'WorkNotApplied');
      const target = clusterAnswerOf(context.obs, context.plan.record.target);
      // F6 has proven the restore. A claim that is new since then gets its address only after this step (P19.6).
      const without = lastVrgOf(target)?.volSync?.needsAddresses === true ? 'DataReady' : undefined;
      return isVrgReady(target, without) && isVrgPrimary(target)
        ? checkClaimsAreSpare(context)
        : failedCheck(context, 'target', 'RestorePending');
    },
  },
  bothStillThere: {
    description: '{home} is still prepared for the final sync and {target} is still Secondary (P9.2)',
    reads: [],
    freshReads: ['home', 'target'],
    listsStoredClaims: 'ifBothRespond',
    evaluate: (context) => {
      const { home, target } = context.plan.record;
      if (!isSecondaryProven(clusterAnswerOf(context.obs, target)))
        return failedCheck(context, 'target', 'TargetNotSecondary');
      const missing = describeMissingDestinations(context, home, target);
      if (missing !== undefined) return failedCheck(context, 'target', 'TargetNotSecondary', missing);
      const isPrepared =
        showsLastWrite(context, home) &&
        foundVrgOf(context.obs, home)?.vrg.prepareForFinalSyncComplete === true;
      if (!isPrepared) return failedCheck(context, 'home', 'FinalSyncPending');
      const atRisk = checkStoredClaims(context, context.plan.record.generation);
      return atRisk === undefined ? OK : { ok: false, reason: 'ClaimsNotStored', cluster: home, ...atRisk };
    },
  },
  oldSaysSecondary: {
    description: 'the manifest of {old} is secondary (I2)',
    reads: ['old'],
    freshReads: [],
    evaluate: (context) => {
      const old = clusterForRole(context.plan, 'old');
      const work = vrgWorkOf(context.obs, old);
      const isSecondary =
        work === undefined || (work.replicationState === 'secondary' && work.malformed !== true);
      if (isSecondary && !isVrgPrimary(clusterAnswerOf(context.obs, old))) return OK;
      return {
        ok: false,
        reason: 'TwoPrimaries',
        cluster: old,
        seen: describeClusterAnswer(clusterAnswerOf(context.obs, old)),
      };
    },
  },
  onePrimary: {
    description: 'fresh reads show that {target} is primary and {old} is not',
    reads: [],
    freshReads: ['target', 'old'],
    evaluate: (context) => {
      const { target } = context.plan.record;
      if (!isVrgPrimary(clusterAnswerOf(context.obs, target)))
        return failedCheck(context, 'target', 'TargetNotSecondary');
      const old = clusterAnswerOf(context.obs, clusterForRole(context.plan, 'old'));
      if (old.kind === 'Unknown') return failedCheck(context, 'old', 'ClusterUnreachable');
      return isVrgPrimary(old) ? failedCheck(context, 'old', 'TwoPrimaries') : OK;
    },
  },
} as const satisfies Record<string, PlacementCheck>;

export type GateName = keyof typeof GATES;
/** Looks up a check, widened to the common type. */
export const gateOf = (name: GateName): PlacementCheck => GATES[name];
