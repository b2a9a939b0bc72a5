/**
 * Generated histories of two sites on MinIO. In each round, the active site is lost in the middle of its runs, the other
 * one takes over and deals with them, and the first one boots. The oracle sees only what the target has received.
 */
import fc from 'fast-check';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startMinioBucket } from '../../scripts/minio.js';
import { actionsOf } from '../support/action-statuses.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startDurableSite, type DurableSite } from './support/boot.js';
import {
  continuing,
  createFolder,
  destroySites,
  post,
  reverting,
  revertPastDoubts,
  takeOver,
} from './support/sites.js';

const { DROVER_MODEL_CASES = 4, DROVER_MODEL_SEED = 1 } = process.env;
const STEPS = [0, 1, 2];

const anyRound = fc.record({
  mode: fc.constantFrom('BestEffort', 'Required'),
  /** Where the bucket does not answer. */
  outages: fc.subarray(['before the loss', 'at the takeover', 'at the boot']),
  runs: fc.array(
    fc.record({
      lostAt: fc.constantFrom(...STEPS),
      /** Whether the lost request is that of the step's undo. */
      isReverting: fc.boolean(),
      answer: fc.constantFrom('continue', 'revert', 'continue and revert', 'leave'),
    }),
    { minLength: 4, maxLength: 6 },
  ),
});
type Round = typeof anyRound extends fc.Arbitrary<infer T> ? T : never;
type Run = Round['runs'][number] & { id: string };

const rounds = fc.sample(anyRound, {
  numRuns: Number(DROVER_MODEL_CASES),
  seed: Number(DROVER_MODEL_SEED),
  unbiased: true,
});
let recorder: Recorder;
let sites: DurableSite[];

beforeAll(async () => {
  const bucket = await startMinioBucket(await createFolder());
  recorder = await startRecorder();
  sites = [await startDurableSite(bucket), await startDurableSite(bucket, { DROVER_STANDBY: 'true' })];
}, 600_000);
afterAll(() =>
  Promise.all([destroySites(), recorder.close()]).then(() => sites.map(({ gate }) => gate.close())),
);

const lostPathOf = ({ id, lostAt, isReverting }: Run) => `/${id}/${isReverting ? 'undo-' : ''}s${lostAt}`;

async function begin(site: DurableSite, run: Run): Promise<void> {
  const { id, lostAt, isReverting } = run;
  const actions = STEPS.map((index) => {
    const action = post(`${recorder.url}/${id}`, `s${index}`, index === lostAt && !isReverting ? 'held' : '');
    if (index === lostAt && isReverting) action.rollback.http.url += '?held';
    return action;
  });
  await site.plan(id, [actions]);
  await site.start(id, {}, id);
  if (isReverting && (await site.ended(id))) await site.start(id, reverting(id), `${id}-lost`);
  await poll(() => recorder.of(lostPathOf(run)).length > 0);
}

/** As an operator would: what is in doubt is skipped if the target has received it, and repeated otherwise. */
async function answer(site: DurableSite, { id, isReverting, answer: choice }: Run): Promise<void> {
  let newest = id;
  if (choice.includes('continue') && !isReverting) {
    const doubts = actionsOf(await site.get(id))
      .filter(({ effect }) => effect === 'Unknown')
      .map(({ name }) => name);
    const skipActions = doubts.filter((name) => recorder.of(`/${id}/${name}`).length > 0);
    const repeatActions = doubts.filter((name) => !skipActions.includes(name));
    const run = await site.run(id, { ...continuing(id), skipActions, repeatActions });
    expect(run.status.phase, run.status.message).toBe('Succeeded');
    for (const step of STEPS) expect(recorder.effects(`/${id}/s${step}`), id).toBe(1);
    newest = run.metadata.name;
  }
  if (!choice.includes('revert')) return;
  const { revert, accepted } = await revertPastDoubts(site, id, newest);
  expect(accepted.flatMap((name) => recorder.of(`/${id}/${name}`))).toEqual([]);
  expect(revert.status.phase, revert.status.message).toBe('Succeeded');
}

function listViolations({ id }: Run): string[] {
  const paths = recorder.requests.map(({ path }) => path).filter((path) => path.startsWith(`/${id}/`));
  const firstUndo = paths.findIndex((path) => path.includes('/undo-'));
  return [
    ...[...new Set(paths)].filter((path) => recorder.effects(path) > 1).map((path) => `${path} was repeated`),
    ...(firstUndo < 0 ? [] : paths.slice(firstUndo))
      .filter((path) => !path.includes('/undo-'))
      .map((path) => `${path} came after an undo`),
  ];
}

const hasCaughtUp = (site: DurableSite) => {
  const since = Date.now() + 2000;
  return poll(
    site.state,
    ({ report }) => Date.parse(report.time) > since && report.lagSeconds === 0 && !report.problem,
  );
};

it.each(rounds.map((round, index) => [index, round] as const))(
  'round %i repeats no effect, and sends none after its undo: %j [S10.4] [S10.12] [S10.13]',
  { timeout: 400_000 },
  async (index, { mode, outages, runs: generated }) => {
    const [old, next] = [sites[index % 2], sites[(index + 1) % 2]];
    const runs = generated.map((run, number) => ({ ...run, id: `r${index}-${number}` }));
    await old.boot({ DROVER_JOURNAL_MODE: mode });
    await Promise.all(runs.map((run) => begin(old, run)));
    await hasCaughtUp(old);
    if (outages.includes('before the loss')) {
      old.loseBucket();
      await poll(old.state, ({ report }) => report.problem);
    }
    await old.kill();
    for (const run of runs) recorder.release(lostPathOf(run));

    if (outages.includes('at the takeover')) {
      next.loseBucket();
      await poll(next.state, ({ report }) => report.problem);
      await takeOver(next, '--without-journal', '--reason', 'the bucket is down');
      next.gate.restore();
    }
    await takeOver(next);
    await Promise.all(runs.map((run) => answer(next, run)));

    const received = recorder.requests.length;
    if (outages.includes('at the boot')) old.loseBucket();
    else old.gate.restore();
    await old.boot();
    // The worker gets the lost attempts again after their heartbeat timeout.
    if (outages.includes('at the boot')) await sleep(10_000);
    old.gate.restore();
    for (const { id, isReverting } of runs)
      expect((await old.ended(isReverting ? `${id}-lost` : id)).status.reason).toBe('TakenOver');
    expect(recorder.requests.slice(received).map(({ path }) => path)).toEqual([]);
    expect(runs.flatMap(listViolations)).toEqual([]);
  },
);
