/** Tests Drover's assumptions about Clusternet against a real installation, one at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { KubeError } from '../../../../kube/error.js';
import type { ClusternetCheckMember, ClusternetCheckFixture, FeedState } from './fixture.js';

export interface ClusternetCheckResult {
  /** The expected behavior. */
  check: string;
  result: 'held' | 'failed' | 'skipped';
  detail: string;
  /** Duration in milliseconds. */
  ms: number;
}

export interface ClusternetCheckTimeouts {
  /** Maximum time to wait for an expected change. */
  timeoutMs: number;
  /** How long to observe when no change is expected. */
  quietMs: number;
}

interface CheckContext {
  scratch: ClusternetCheckFixture;
  first: ClusternetCheckMember;
  second: ClusternetCheckMember | undefined;
  times: ClusternetCheckTimeouts;
  signal: AbortSignal;
}

class CheckFailedError extends Error {}

interface Check {
  check: string;
  /** If this check fails, the remaining checks are skipped. */
  essential?: boolean;
  /** Returns a reason if the check cannot run on this installation. */
  skip?: (context: CheckContext) => string | undefined;
  /** Returns the detail text of the result. */
  run: (context: CheckContext) => Promise<string>;
}

const needsChild =
  (of: (context: CheckContext) => ClusternetCheckMember | undefined) =>
  (context: CheckContext): string | undefined => {
    const member = of(context);
    return member === undefined || member.child.ok ? undefined : `${member.binding}: ${member.child.why}`;
  };
const needsSecond = ({ second }: CheckContext): string | undefined =>
  second === undefined ? 'needs a second cluster that is Ready' : undefined;

const merge = (mode: string): { type: string; value: string } => ({
  type: 'MergePatch',
  value: JSON.stringify({ data: { mode } }),
});

/** The order matters: each check starts from the state that the previous one left. */
const CHECKS: readonly Check[] = [
  {
    check: 'a Subscription delivers its feed to the selected cluster',
    essential: true,
    async run(context) {
      const { scratch, first } = context;
      await scratch.makeFeed();
      await scratch.subscribe([first]);
      await waitForState(context, first, (state) => state.phase === 'Success' && state.wanted === 'plain');
      return `the Description in ${first.namespace} reports Success`;
    },
  },
  {
    check: 'the child cluster is readable and has the feed',
    skip: needsChild(({ first }) => first),
    async run(context) {
      await waitForState(context, context.first, (state) => state.value === 'plain');
      return `${context.first.binding} has the ConfigMap`;
    },
  },
  {
    check: 'a Localization with ApplyNow takes effect immediately',
    async run(context) {
      const { scratch, first } = context;
      await scratch.localize(first, 'high', { priority: 600, overridePolicy: 'ApplyNow', ...merge('high') });
      await waitForState(context, first, (state) => state.value === 'high');
      return 'the value changed';
    },
  },
  {
    check: 'a Localization with a lower priority does not override it',
    async run(context) {
      const { scratch, first } = context;
      await scratch.localize(first, 'low', { priority: 400, overridePolicy: 'ApplyNow', ...merge('low') });
      await expectUnchanged(context, first, 'high');
      return 'the value did not change';
    },
  },
  {
    check: 'a JSONPatch whose path does not exist is silently ignored',
    async run(context) {
      const { scratch, first } = context;
      const value = JSON.stringify([
        { op: 'replace', path: '/data/mode', value: 'half' },
        { op: 'remove', path: '/data/no-such-key' },
      ]);
      await scratch.localize(first, 'missing', {
        priority: 700,
        overridePolicy: 'ApplyNow',
        type: 'JSONPatch',
        value,
      });
      const { phase } = await expectUnchanged(context, first, 'high');
      return `the value did not change, and the Description reports ${phase ?? 'nothing'}`;
    },
  },
  {
    check: 'a Localization with ApplyLater changes nothing by itself',
    async run(context) {
      const { scratch, first } = context;
      await scratch.localize(first, 'later', {
        priority: 800,
        overridePolicy: 'ApplyLater',
        ...merge('later'),
      });
      await expectUnchanged(context, first, 'high');
      return 'the value did not change';
    },
  },
  {
    check: 'deleting Localizations reverts their overrides',
    async run(context) {
      await context.scratch.unlocalize();
      await waitForState(context, context.first, (state) => state.value === 'plain');
      return 'the value matches the feed again';
    },
  },
  {
    check: 'changing the clusterAffinity moves the feed to the other cluster',
    skip: needsSecond,
    async run(context) {
      const { scratch, first, second = first } = context;
      await scratch.bind([second.id]);
      await waitForState(context, second, (state) => state.phase === 'Success' && state.value === 'plain');
      await waitForState(context, first, isGone);
      return `${second.binding} has the feed, ${first.binding} does not`;
    },
  },
  {
    check: 'a clusterAffinity that matches nothing removes the feed everywhere',
    async run(context) {
      const { scratch, first, second = first } = context;
      await scratch.bind(['00000000-0000-0000-0000-000000000000']);
      await waitForState(context, second, isGone);
      return 'it was removed: Drover refuses to send such a Subscription';
    },
  },
  {
    check: 'deleting the Subscription removes the feed',
    async run(context) {
      const { scratch, first } = context;
      await scratch.bind([first.id]);
      await waitForState(context, first, (state) => state.phase === 'Success' && state.value === 'plain');
      await scratch.unsubscribe();
      await poll(
        context,
        async () => (await scratch.bindings()) === undefined || 'the Subscription still exists',
      );
      // Clusternet releases the Subscription before it has removed the feed.
      const isEarly = !isGone(await scratch.readState(first));
      await waitForState(context, first, isGone);
      if (isEarly) return 'nothing is left; the Subscription was deleted before its feed';
      return 'nothing is left';
    },
  },
];

/** Runs all checks in order and reports each result as soon as it is known. */
export async function runClusternetChecks(
  context: CheckContext,
  onResult: (result: ClusternetCheckResult) => void,
): Promise<ClusternetCheckResult[]> {
  const results: ClusternetCheckResult[] = [];
  let stopped: string | undefined;
  for (const { check, essential, skip, run } of CHECKS) {
    if (context.signal.aborted) break;
    const started = Date.now();
    const end = (result: ClusternetCheckResult['result'], detail: string): void => {
      const one = { check, result, detail, ms: Date.now() - started };
      results.push(one);
      onResult(one);
    };
    const why = stopped ?? skip?.(context);
    if (why !== undefined) {
      end('skipped', why);
      continue;
    }
    try {
      end('held', await run(context));
    } catch (error) {
      if (context.signal.aborted) break;
      if (!(error instanceof CheckFailedError) && !(error instanceof KubeError)) throw error;
      end('failed', error.message);
      if (essential === true) stopped = 'depends on a check that failed';
    }
  }
  return results;
}

const isGone = ({ phase, wanted, value }: FeedState): boolean =>
  phase === undefined && wanted === undefined && value === undefined;

function describeState({ phase, wanted, value }: FeedState): string {
  const quote = (text: string | undefined): string => (text === undefined ? 'nothing' : `"${text}"`);
  return `the Description reports ${quote(phase)} and contains ${quote(wanted)}, and the cluster has ${quote(value)}`;
}

async function waitForState(
  context: CheckContext,
  member: ClusternetCheckMember,
  reached: (state: FeedState) => boolean,
): Promise<void> {
  await poll(context, async () => {
    const state = await context.scratch.readState(member);
    return reached(state) || `in ${member.binding}, ${describeState(state)}`;
  });
}

/** Verifies that the value stays the same for the quiet period, and returns the last observed state. */
async function expectUnchanged(
  context: CheckContext,
  member: ClusternetCheckMember,
  value: string,
): Promise<FeedState> {
  const end = Date.now() + context.times.quietMs;
  for (;;) {
    const state = await context.scratch.readState(member);
    if (state.value !== value) throw new CheckFailedError(`in ${member.binding}, ${describeState(state)}`);
    if (Date.now() >= end) return state;
    await pause(context.signal);
  }
}

/** Polls until the probe returns true. Otherwise the probe returns a description of what it found. */
async function poll(context: CheckContext, probe: () => Promise<true | string>): Promise<void> {
  const end = Date.now() + context.times.timeoutMs;
  for (;;) {
    const found = await probe();
    if (found === true) return;
    if (Date.now() >= end)
      throw new CheckFailedError(`timed out after ${context.times.timeoutMs / 1000} s: ${found}`);
    await pause(context.signal);
  }
}

async function pause(signal: AbortSignal): Promise<void> {
  await sleep(250);
  if (signal.aborted) throw new CheckFailedError('interrupted');
}
