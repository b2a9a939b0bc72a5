/** Tests Drover's assumptions about Clusternet against a real installation, one at a time. */
import { KubeError } from '../../../../kube/error.js';
import type { Member, Scratch, Sight } from './installation.js';

export interface CheckResult {
  /** The expected behavior. */
  check: string;
  result: 'held' | 'failed' | 'skipped';
  detail: string;
  /** Duration in milliseconds. */
  ms: number;
}

export interface CheckTimes {
  /** Maximum time to wait for an expected change. */
  timeoutMs: number;
  /** How long to observe when no change is expected. */
  quietMs: number;
}

interface Work {
  scratch: Scratch;
  first: Member;
  second: Member | undefined;
  times: CheckTimes;
  signal: AbortSignal;
}

class NotHeld extends Error {}

interface Check {
  check: string;
  /** If this check fails, the remaining checks are skipped. */
  essential?: boolean;
  /** Returns a reason if the check cannot run on this installation. */
  skip?: (work: Work) => string | undefined;
  /** Returns the detail text of the result. */
  run: (work: Work) => Promise<string>;
}

const needsChild =
  (of: (work: Work) => Member | undefined) =>
  (work: Work): string | undefined => {
    const member = of(work);
    return member === undefined || member.child.ok ? undefined : `${member.binding}: ${member.child.why}`;
  };
const needsSecond = ({ second }: Work): string | undefined =>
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
    async run(work) {
      const { scratch, first } = work;
      await scratch.makeFeed();
      await scratch.subscribe([first]);
      await until(work, first, (sight) => sight.phase === 'Success' && sight.wanted === 'plain');
      return `the Description in ${first.namespace} reports Success`;
    },
  },
  {
    check: 'the child cluster is readable and has the feed',
    skip: needsChild(({ first }) => first),
    async run(work) {
      await until(work, work.first, (sight) => sight.value === 'plain');
      return `${work.first.binding} has the ConfigMap`;
    },
  },
  {
    check: 'a Localization with ApplyNow takes effect immediately',
    async run(work) {
      const { scratch, first } = work;
      await scratch.localize(first, 'high', { priority: 600, overridePolicy: 'ApplyNow', ...merge('high') });
      await until(work, first, (sight) => sight.value === 'high');
      return 'the value changed';
    },
  },
  {
    check: 'a Localization with a lower priority does not override it',
    async run(work) {
      const { scratch, first } = work;
      await scratch.localize(first, 'low', { priority: 400, overridePolicy: 'ApplyNow', ...merge('low') });
      await staysSo(work, first, 'high');
      return 'the value did not change';
    },
  },
  {
    check: 'a JSONPatch whose path does not exist is silently ignored',
    async run(work) {
      const { scratch, first } = work;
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
      const { phase } = await staysSo(work, first, 'high');
      return `the value did not change, and the Description reports ${phase ?? 'nothing'}`;
    },
  },
  {
    check: 'a Localization with ApplyLater changes nothing by itself',
    async run(work) {
      const { scratch, first } = work;
      await scratch.localize(first, 'later', {
        priority: 800,
        overridePolicy: 'ApplyLater',
        ...merge('later'),
      });
      await staysSo(work, first, 'high');
      return 'the value did not change';
    },
  },
  {
    check: 'deleting Localizations reverts their overrides',
    async run(work) {
      await work.scratch.unlocalize();
      await until(work, work.first, (sight) => sight.value === 'plain');
      return 'the value matches the feed again';
    },
  },
  {
    check: 'changing the clusterAffinity moves the feed to the other cluster',
    skip: needsSecond,
    async run(work) {
      const { scratch, first, second = first } = work;
      await scratch.bind([second.id]);
      await until(work, second, (sight) => sight.phase === 'Success' && sight.value === 'plain');
      await until(work, first, isGone);
      return `${second.binding} has the feed, ${first.binding} does not`;
    },
  },
  {
    check: 'a clusterAffinity that matches nothing removes the feed everywhere',
    async run(work) {
      const { scratch, first, second = first } = work;
      await scratch.bind(['00000000-0000-0000-0000-000000000000']);
      await until(work, second, isGone);
      return 'it was removed: Drover refuses to send such a Subscription';
    },
  },
  {
    check: 'deleting the Subscription removes the feed',
    async run(work) {
      const { scratch, first } = work;
      await scratch.bind([first.id]);
      await until(work, first, (sight) => sight.phase === 'Success' && sight.value === 'plain');
      await scratch.unsubscribe();
      await poll(
        work,
        async () => (await scratch.bindings()) === undefined || 'the Subscription still exists',
      );
      // Clusternet releases the Subscription before it has removed the feed.
      const isEarly = !isGone(await scratch.look(first));
      await until(work, first, isGone);
      if (isEarly) return 'nothing is left; the Subscription was deleted before its feed';
      return 'nothing is left';
    },
  },
];

/** Runs all checks in order and reports each result as soon as it is known. */
export async function runChecks(work: Work, onResult: (result: CheckResult) => void): Promise<CheckResult[]> {
  const results: CheckResult[] = [];
  let stopped: string | undefined;
  for (const { check, essential, skip, run } of CHECKS) {
    if (work.signal.aborted) break;
    const started = Date.now();
    const end = (result: CheckResult['result'], detail: string): void => {
      const one = { check, result, detail, ms: Date.now() - started };
      results.push(one);
      onResult(one);
    };
    const why = stopped ?? skip?.(work);
    if (why !== undefined) {
      end('skipped', why);
      continue;
    }
    try {
      end('held', await run(work));
    } catch (error) {
      if (work.signal.aborted) break;
      if (!(error instanceof NotHeld) && !(error instanceof KubeError)) throw error;
      end('failed', error.message);
      if (essential === true) stopped = 'depends on a check that failed';
    }
  }
  return results;
}

const isGone = ({ phase, wanted, value }: Sight): boolean =>
  phase === undefined && wanted === undefined && value === undefined;

function tell({ phase, wanted, value }: Sight): string {
  const shown = (text: string | undefined): string => (text === undefined ? 'nothing' : `"${text}"`);
  return `the Description reports ${shown(phase)} and contains ${shown(wanted)}, and the cluster has ${shown(value)}`;
}

async function until(work: Work, member: Member, reached: (sight: Sight) => boolean): Promise<void> {
  await poll(work, async () => {
    const sight = await work.scratch.look(member);
    return reached(sight) || `in ${member.binding}, ${tell(sight)}`;
  });
}

/** Verifies that the value stays the same for the quiet period, and returns the last observed state. */
async function staysSo(work: Work, member: Member, value: string): Promise<Sight> {
  const end = Date.now() + work.times.quietMs;
  for (;;) {
    const sight = await work.scratch.look(member);
    if (sight.value !== value) throw new NotHeld(`in ${member.binding}, ${tell(sight)}`);
    if (Date.now() >= end) return sight;
    await pause(work.signal);
  }
}

/** Polls until the probe returns true. Otherwise the probe returns a description of what it found. */
async function poll(work: Work, look: () => Promise<true | string>): Promise<void> {
  const end = Date.now() + work.times.timeoutMs;
  for (;;) {
    const found = await look();
    if (found === true) return;
    if (Date.now() >= end) throw new NotHeld(`timed out after ${work.times.timeoutMs / 1000} s: ${found}`);
    await pause(work.signal);
  }
}

async function pause(signal: AbortSignal): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, 250));
  if (signal.aborted) throw new NotHeld('interrupted');
}
